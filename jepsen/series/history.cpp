#include "jepsen/series/history.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <iterator>
#include <system_error>

namespace ticketd::jepsen::series {

namespace {

constexpr std::string_view kNumberPrefix = "INV-";
// In the order of the enumerators. The register has the same words.
constexpr std::string_view kStateNames[] = {"issued", "void", "lost"};

}  // namespace

std::string text_of(const Place& place) {
  return std::string(kNumberPrefix) + std::to_string(place.period) + "-" +
         std::to_string(place.number);
}

std::optional<Place> find_place(std::string_view text) {
  const std::size_t begin = text.find(kNumberPrefix);
  if (begin == std::string_view::npos) return std::nullopt;
  const char* const end = text.data() + text.size();
  Place place;
  const auto [dash, error] =
      std::from_chars(text.data() + begin + kNumberPrefix.size(), end, place.period);
  if (error != std::errc() || dash == end || *dash != '-') return std::nullopt;
  if (std::from_chars(dash + 1, end, place.number).ec != std::errc()) return std::nullopt;
  return place;
}

std::string text_of(const Document& document) {
  return std::string(kStateNames[static_cast<std::size_t>(document.state)]) + " " +
         (document.place ? text_of(*document.place) : "-") + " " + document.reference;
}

std::optional<Document> parse_document(std::string_view text) {
  const std::size_t first = text.find(' '), last = text.rfind(' ');
  const auto* const name = std::ranges::find(kStateNames, text.substr(0, first));
  if (first == last || name == std::end(kStateNames)) return std::nullopt;
  Document document{static_cast<Document::State>(name - std::begin(kStateNames)),
                    find_place(text.substr(0, last)), std::string(text.substr(last + 1))};
  const bool is_valid = text_of(document) == text &&
                        (document.place || document.state == Document::State::kVoided) &&
                        document.reference.empty() == (document.state == Document::State::kLost);
  if (!is_valid) return std::nullopt;
  return document;
}

}  // namespace ticketd::jepsen::series
