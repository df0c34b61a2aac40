#include "http/parser/accept.h"

#include <algorithm>
#include <optional>

#include "http/parser/text.h"

namespace ticketd::http {

namespace {

/// Parses a weight from "0" to "1" with at most three decimals. Returns thousandths.
std::optional<int> weight(std::string_view text) {
  if (text.empty() || text.size() > 5 || (text[0] != '0' && text[0] != '1') ||
      (text.size() > 1 && text[1] != '.')) {
    return std::nullopt;
  }
  int thousandths = 0;
  for (std::size_t place = 0; place < 5; ++place) {
    if (place == 1) {
      continue;
    }
    const char digit = place < text.size() ? text[place] : '0';
    if (digit < '0' || digit > '9') {
      return std::nullopt;
    }
    thousandths = 10 * thousandths + (digit - '0');
  }
  return thousandths <= 1000 ? std::optional(thousandths) : std::nullopt;
}

}  // namespace

void Accept::add(std::string_view value) {
  // Java's HttpURLConnection sends this unless the program sets the header. It is not a browser,
  // and would take the status page for a number.
  if (value.starts_with("text/html, image/gif, image/jpeg, *")) return;
  while (!value.empty()) {
    add_range(take_element(value, ','));
  }
}

/// If several media ranges name the same type, the highest weight counts.
void Accept::add_range(std::string_view range) {
  const std::string_view type = take_element(range, ';');
  int weighs = 1000;
  while (!range.empty()) {
    const std::string_view parameter = take_element(range, ';');
    if (parameter.size() >= 2 && equals_ignoring_case(parameter.substr(0, 2), "q=")) {
      const std::optional<int> given = weight(parameter.substr(2));
      if (!given) {
        return;
      }
      weighs = *given;
      break;
    }
  }
  const auto note = [&](Media media, Match match) {
    Range& known = ranges_[static_cast<std::size_t>(media)];
    if (match > known.match || (match == known.match && weighs > known.thousandths)) {
      known = {match, static_cast<std::uint16_t>(weighs)};
    }
  };
  const auto is = [type](std::string_view name) { return equals_ignoring_case(type, name); };
  if (is("*/*")) {
    for (const Media media : {Media::kText, Media::kCsv, Media::kHtml, Media::kJson}) {
      note(media, Match::kAnyType);
    }
  }
  if (is("text/*")) {
    for (const Media media : {Media::kText, Media::kCsv, Media::kHtml}) {
      note(media, Match::kAnySubtype);
    }
  }
  if (is("application/*")) note(Media::kJson, Match::kAnySubtype);
  if (is("application/json")) note(Media::kJson, Match::kExact);
  if (is("application/problem+json") && weighs > 0) wants_problem_ = true;
  if (is("application/xhtml+xml") && weighs > 0) names_xhtml_ = true;
  if (is("text/plain")) note(Media::kText, Match::kExact);
  if (is("text/csv")) note(Media::kCsv, Match::kExact);
  if (is("text/html")) note(Media::kHtml, Match::kExact);
}

bool Accept::prefers(Media other, Media usual) const {
  const Range& wanted = ranges_[static_cast<std::size_t>(other)];
  const Range& rival = ranges_[static_cast<std::size_t>(usual)];
  if (wanted.thousandths != rival.thousandths) return wanted.thousandths > rival.thousandths;
  return wanted.thousandths > 0 && (wanted.match == Match::kExact || wanted.match > rival.match);
}

}  // namespace ticketd::http
