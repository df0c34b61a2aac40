#include "services/series/numbering/format.h"

#include <algorithm>
#include <array>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "services/series/register.h"

namespace ticketd::series {

namespace {

using Part = Format::Part;

/// Indexed by Part.
constexpr std::array<std::string_view, 7> kPlaceholders{"",   "number", "period", "year",
                                                        "yy", "month",  "day"};
/// Where Date::text() has each part of a date. Indexed by Part.
constexpr std::array<std::size_t, 7> kPositionsInDate{0, 0, 0, 0, 2, 5, 8};

/// Returns the width of "number:5", or nullopt for any other placeholder.
std::optional<std::uint64_t> width_of(std::string_view placeholder) {
  constexpr std::string_view kPadded = "number:";
  if (!placeholder.starts_with(kPadded)) return std::nullopt;
  const auto width = whole_number(placeholder.substr(kPadded.size()));
  return width >= 1U && width <= Format::kWidthMax ? width : std::nullopt;
}

/// Much faster than find_first_of(). Every log entry parses the formats of its series.
std::size_t find_brace(std::string_view text, std::size_t from) {
  return std::min(text.find('{', from), text.find('}', from));
}

}  // namespace

[[gnu::flatten]] Result<Format> Format::parse(std::string_view format) {
  Format parsed;
  parsed.pieces_.reserve(kPlaceholders.size());
  while (true) {
    const std::size_t open = find_brace(format, 0);
    if (const std::string_view text = format.substr(0, open); !text.empty()) {
      parsed.pieces_.emplace_back().text.append(text);
      parsed.fixed_bytes_ += text.size();
    }
    if (open == std::string_view::npos) break;
    const std::size_t close = find_brace(format, open + 1);
    if (format[open] != '{' || close == std::string_view::npos || format[close] != '}') {
      return Error{"the format has a brace that is not part of {number} or {period}"};
    }
    const std::string_view name = format.substr(open + 1, close - open - 1);
    const auto width = width_of(name);
    const auto* known =
        std::find(kPlaceholders.begin() + 1, kPlaceholders.end(), width ? "number" : name);
    if (known == kPlaceholders.end()) {
      return Error{"the format has the unknown placeholder {" + escaped(name) +
                   "}: use {number}, {number:5} with a width from 1 to " +
                   std::to_string(kWidthMax) +
                   ", or {period}. For the date, use {year}, {yy}, {month} and {day}"};
    }
    const auto part = static_cast<Part>(known - kPlaceholders.begin());
    if (parsed.has(part)) {
      return Error{digits_of(part) == 0
                       ? "the format may have {number} and {period} only once each"
                       : "the format may have {" + std::string(name) + "} only once"};
    }
    parsed.pieces_.emplace_back().part = part;
    parsed.parts_ |= 1U << static_cast<unsigned>(part);
    parsed.fixed_bytes_ += digits_of(part);
    parsed.width_ = width.value_or(parsed.width_);
    format.remove_prefix(close + 1);
  }
  if (!parsed.has(Part::kNumber)) {
    return Error{"the format must contain {number}, as in INV-{number:5}"};
  }
  return parsed;
}

/// A period may have any characters. So the end of the number must be recognizable: by a non-digit
/// between the two, or because all numbers have the same length.
std::uint64_t Format::highest_max() const {
  if (!has_period() || width_ == kWidthMax) return kNumberMax;
  bool is_between = false;
  for (const auto& [part, text] : pieces_) {
    if (part == Part::kNumber || part == Part::kPeriod) is_between = !is_between;
    if (is_between && text.find_first_not_of("0123456789") != std::string::npos) return kNumberMax;
  }
  return whole_number(std::string(width_, '9')).value();
}

std::string Format::text(std::string_view period, std::uint64_t number, Date date) const {
  const std::string whole_date = has_date() ? date.text() : "";
  std::string text;
  for (const Piece& piece : pieces_) {
    if (piece.part == Part::kText) {
      text += piece.text;
    } else if (piece.part == Part::kPeriod) {
      text += period;
    } else if (piece.part == Part::kNumber) {
      const std::string digits = std::to_string(number);
      text.append(width_ - std::min(width_, digits.size()), '0').append(digits);
    } else {
      text.append(whole_date, kPositionsInDate[static_cast<std::size_t>(piece.part)],
                  digits_of(piece.part));
    }
  }
  return text;
}

std::optional<Format::Values> Format::read(std::string_view text) const {
  // Try each length of the number. At most one of them prints as `text`.
  for (std::size_t digits = width_; digits <= kWidthMax && fixed_bytes_ + digits <= text.size();
       ++digits) {
    const std::size_t period_bytes = text.size() - fixed_bytes_ - digits;
    if ((period_bytes > 0) != has_period() || period_bytes > kPeriodBytesMax) continue;
    std::optional<Values> values = values_in(text, digits, period_bytes);
    if (!values || values->number > highest_max()) continue;
    const bool has_two_years = has(Part::kYear) && has(Part::kShortYear);
    if (!has_two_years || this->text(values->period, values->number, values->date) == text)
      return values;
  }
  return std::nullopt;
}

std::optional<Format::Values> Format::values_in(std::string_view text, std::size_t digits,
                                                std::size_t period_bytes) const {
  Values values;
  unsigned year = 0, month = 0, day = 0;
  for (const auto& [part, fixed] : pieces_) {
    const std::string_view cut =
        text.substr(0, part == Part::kNumber   ? digits
                       : part == Part::kPeriod ? period_bytes
                                               : fixed.size() + digits_of(part));
    text.remove_prefix(cut.size());
    if (part == Part::kText && cut != fixed) return std::nullopt;
    if (part == Part::kPeriod) values.period = cut;
    if (part == Part::kText || part == Part::kPeriod) continue;
    const std::optional<std::uint64_t> number = whole_number(cut);
    if (!number && part != Part::kNumber && (cut == "??" || cut == "????")) continue;
    const bool has_wrong_zero = part == Part::kNumber ? digits > width_ && cut.front() == '0'
                                                      : number == 0U && part != Part::kShortYear;
    if (!number || has_wrong_zero) return std::nullopt;
    if (part == Part::kNumber) values.number = *number;
    if (part == Part::kYear) year = static_cast<unsigned>(*number);
    if (part == Part::kShortYear) year = kCentury + static_cast<unsigned>(*number);
    if (part == Part::kMonth) month = static_cast<unsigned>(*number);
    if (part == Part::kDay) day = static_cast<unsigned>(*number);
  }
  values.date = Date::of(year, month, day);
  if (month > 12 || day > 31 || !values.date.exists()) return std::nullopt;
  return values;
}

}  // namespace ticketd::series
