#include "services/series/format.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "base/escaped.h"

namespace ticketd::series {

namespace {

/// The number of digits of kNumberMax.
constexpr std::size_t kWidthMax = 19;

std::optional<std::uint64_t> whole_number(std::string_view digits) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return number;
}

/// Returns the width of "number" or "number:5", or nullopt for any other placeholder.
std::optional<std::uint64_t> width_of(std::string_view placeholder) {
  constexpr std::string_view kPadded = "number:";
  if (placeholder == "number") return 1;
  if (!placeholder.starts_with(kPadded)) return std::nullopt;
  const auto width = whole_number(placeholder.substr(kPadded.size()));
  return width >= 1U && width <= kWidthMax ? width : std::nullopt;
}

}  // namespace

Result<Format> Format::parse(std::string_view format) {
  Format parsed;
  std::vector<std::string_view> texts;
  bool has_number = false;
  while (true) {
    const std::size_t open = format.find_first_of("{}");
    texts.push_back(format.substr(0, open));
    if (open == std::string_view::npos) break;
    const std::size_t close = format.find_first_of("{}", open + 1);
    if (format[open] != '{' || close == std::string_view::npos || format[close] != '}') {
      return Error{"the format has a brace that is not part of {number} or {period}"};
    }
    const std::string_view name = format.substr(open + 1, close - open - 1);
    const auto width = width_of(name);
    if (!width && name != "period") {
      return Error{"the format has the unknown placeholder {" + escaped(name) +
                   "}: use {number}, {number:5} with a width from 1 to " +
                   std::to_string(kWidthMax) + ", or {period}"};
    }
    if (width ? has_number : parsed.has_period()) {
      return Error{"the format may have {number} and {period} only once each"};
    }
    if (!width) parsed.order_ = has_number ? Order::kNumberFirst : Order::kPeriodFirst;
    parsed.width_ = width.value_or(parsed.width_);
    has_number = has_number || width;
    format.remove_prefix(close + 1);
  }
  if (!has_number) return Error{"the format must contain {number}, as in INV-{number:5}"};
  parsed.prefix_ = texts.front();
  if (parsed.has_period()) parsed.middle_ = texts[1];
  parsed.suffix_ = texts.back();
  return parsed;
}

/// A period may have any characters. So the end of the number must be recognizable: by a
/// non-digit, or because all numbers have the same length.
bool Format::is_unambiguous(std::uint64_t max) const {
  return !has_period() || middle_.find_first_not_of("0123456789") != std::string::npos ||
         padded(max).size() == width_;
}

std::string Format::padded(std::uint64_t number) const {
  std::string digits = std::to_string(number);
  return digits.insert(0, width_ - std::min(width_, digits.size()), '0');
}

std::string Format::text(std::string_view period, std::uint64_t number) const {
  std::string text = prefix_;
  if (order_ == Order::kPeriodFirst) text.append(period).append(middle_);
  text += padded(number);
  if (order_ == Order::kNumberFirst) text.append(middle_).append(period);
  return text += suffix_;
}

std::optional<Place> Format::place_of(std::string_view text, std::uint64_t max) const {
  const std::size_t fixed = prefix_.size() + middle_.size() + suffix_.size();
  const std::size_t period_min = has_period() ? 1 : 0;
  // Try each length of the number. At most one of them prints as `text`.
  for (std::size_t digits = width_;
       digits <= kWidthMax && fixed + digits + period_min <= text.size(); ++digits) {
    const std::size_t period_bytes = has_period() ? text.size() - fixed - digits : 0;
    const bool is_last = order_ == Order::kPeriodFirst;
    const std::size_t number_at = prefix_.size() + (is_last ? period_bytes + middle_.size() : 0);
    const std::size_t period_at = prefix_.size() + (is_last ? 0 : digits + middle_.size());
    const std::optional<std::uint64_t> number = whole_number(text.substr(number_at, digits));
    if (!number) break;
    const std::string_view period = text.substr(period_at, period_bytes);
    if (*number <= max && this->text(period, *number) == text) {
      return Place{std::string(period), *number};
    }
  }
  return std::nullopt;
}

}  // namespace ticketd::series
