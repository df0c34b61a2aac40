#include "jepsen/series/history.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <iterator>
#include <sstream>
#include <system_error>

#include "base/text/format.h"

namespace ticketd::jepsen::series {

namespace {

constexpr std::string_view kPlainPrefix = "INV-", kDatedPrefix = "CN-", kNewPrefix = "RE-";
// In the order of the enumerators. The register has the same words.
constexpr std::string_view kStateNames[] = {"issued", "void", "lost"};

std::optional<Place> find_place(std::string_view text, std::string_view prefix) {
  const std::size_t begin = text.find(prefix);
  if (begin == std::string_view::npos) return std::nullopt;
  const char* const end = text.data() + text.size();
  Place place;
  const auto [dash, error] =
      std::from_chars(text.data() + begin + prefix.size(), end, place.period);
  if (error != std::errc() || dash == end || *dash != '-') return std::nullopt;
  if (std::from_chars(dash + 1, end, place.number).ec != std::errc()) return std::nullopt;
  return place;
}

}  // namespace

std::string date_of(std::int64_t month, std::int64_t day) {
  return std::to_string(month * 100 + day).insert(6, "-").insert(4, "-");
}

std::string refusal_in(std::string_view message) {
  if (message.contains("is paused")) return std::string(kPaused);
  return std::string(message.contains("fenced: ") ? kFenced : message);
}

Step take_in(const Step& batch, const BatchTake& take) {
  Step step = batch;
  step.function = kTake;
  step.takes = std::vector<BatchTake>();
  step.names = std::vector<std::string>();
  step.path = take.path;
  step.data = take.data;
  step.day = take.day;
  step.fingerprint = take.fingerprint;
  if (take.data != batch.data) step.expected = kMissing;
  return step;
}

std::vector<Step> split(const Step& step) {
  if (step.function != kBatch) return {step};
  std::vector<Step> steps;
  for (const BatchTake& take : step.takes) {
    if (step.error == kHasDocument && take.path != step.path) continue;
    const std::size_t index = steps.size();
    steps.push_back(take_in(step, take));
    if (index < step.names.size()) steps.back().names = {step.names[index]};
    if (step.type == EventType::kFail) break;
  }
  return steps;
}

std::string text_of(const Place& place, bool has_new_format) {
  const std::string_view dated_prefix = has_new_format ? kNewPrefix : kDatedPrefix;
  return formatted("{}{}-{}", is_dated(place.period) ? dated_prefix : kPlainPrefix, place.period,
                   place.number);
}

Document document_in(std::string_view text, Document::State state, const std::string& reference) {
  for (const std::string_view prefix : {kPlainPrefix, kDatedPrefix, kNewPrefix}) {
    const std::optional<Place> place = find_place(text, prefix);
    if (place) return {state, place, reference, prefix == kNewPrefix};
  }
  return {state, std::nullopt, reference};
}

std::string text_of(const Document& document) {
  return std::string(kStateNames[static_cast<std::size_t>(document.state)]) + " " +
         (document.place ? text_of(*document.place, document.has_new_format) : "-") + " " +
         document.reference +
         (document.date.empty() ? "" : " " + document.date + " " + document.fingerprint);
}

std::optional<Document> parse_document(std::string_view text) {
  std::istringstream words{std::string(text)};
  std::string state, number, reference;
  words >> state >> number >> reference;
  const auto* const name = std::ranges::find(kStateNames, state);
  if (name == std::end(kStateNames)) return std::nullopt;
  Document document =
      document_in(number, static_cast<Document::State>(name - std::begin(kStateNames)), reference);
  words >> document.date >> document.fingerprint;
  const bool is_valid = text_of(document) == text &&
                        (document.place || document.state == Document::State::kVoided) &&
                        document.reference.empty() == (document.state == Document::State::kLost);
  if (!is_valid) return std::nullopt;
  return document;
}

}  // namespace ticketd::jepsen::series
