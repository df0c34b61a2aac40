#include "tests/sim/series/number_texts.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

namespace ticketd::sim {

namespace {

/// Returns 0, which stands for an unknown part of a date, unless the text has only digits.
template <class Value = unsigned>
Value value_of_digits(const std::string& text) {
  const bool is_number = !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
  return is_number ? static_cast<Value>(std::stoull(text)) : 0;
}

std::string zero_padded(std::uint64_t number, std::size_t width) {
  const std::string digits = std::to_string(number);
  return std::string(width - std::min(width, digits.size()), '0') + digits;
}

/// Replaces the placeholder that begins with `name`, if the format has it.
std::string with_value(std::string format, std::string_view name, const std::string& value) {
  const std::size_t at = format.find(name);
  if (at != std::string::npos) format.replace(at, format.find('}', at) + 1 - at, value);
  return format;
}

std::string filled(std::string format, const std::string& period, const std::string& digits,
                   series::Date date) {
  const auto fill = [&format](std::string_view name, unsigned part, std::size_t width) {
    const std::string text = part == 0 ? "????" : zero_padded(part, 4);
    format = with_value(format, name, text.substr(4 - width));
  };
  fill("{year}", date.year(), 4);
  fill("{yy}", date.year(), 2);
  fill("{month}", date.month(), 2);
  fill("{day}", date.day(), 2);
  return with_value(with_value(format, "{number", digits), "{period}", period);
}

}  // namespace

std::string NumberText::print() const {
  constexpr std::string_view kPadded = "{number:";
  const std::size_t at = format.find(kPadded);
  const std::size_t width =
      at == std::string::npos ? 1 : std::stoul(format.substr(at + kPadded.size()));
  return filled(format, period, zero_padded(number, width), date);
}

std::optional<NumberText> NumberText::read(const std::string& format, const std::string& text) {
  constexpr std::size_t kDigitsMax = 18;
  const std::size_t fixed = filled(format, "", "", {}).size();
  for (std::string digits = "0"; digits.size() <= kDigitsMax; digits += '0') {
    if (fixed + digits.size() > text.size()) break;
    const std::string period(text.size() - fixed - digits.size(), ' ');
    const auto cut = [&](std::string_view name, std::size_t length) {
      const std::size_t at = format.find(name);
      if (at == std::string::npos) return std::string();
      return text.substr(filled(format.substr(0, at), period, digits, {}).size(), length);
    };
    const std::string short_year = cut("{yy}", 2);
    const unsigned year =
        value_of_digits(short_year.empty() ? cut("{year}", 4) : "20" + short_year);
    const unsigned month = value_of_digits(cut("{month}", 2));
    const unsigned day = value_of_digits(cut("{day}", 2));
    if ((year != 0 && year < 1900) || month > 12 || day > 31) continue;
    NumberText values{format, cut("{period}", period.size()),
                      value_of_digits<std::uint64_t>(cut("{number", digits.size())),
                      series::Date::of(year, month, day)};
    if (values.print() == text) return values;
  }
  return std::nullopt;
}

std::string label_of(series::Date date, series::Restart restart) {
  constexpr std::array kFormats{"", "{year}", "{year}-{month}", "{year}-{month}-{day}"};
  return filled(kFormats.at(static_cast<std::size_t>(restart)), "", "", date);
}

series::Date date_of_label(const std::string& label) {
  const std::string whole = label + std::string(10, '?');
  return series::Date::of(value_of_digits(whole.substr(0, 4)), value_of_digits(whole.substr(5, 2)),
                          value_of_digits(whole.substr(8, 2)));
}

bool is_harmless_change(const std::string& format, const std::string& other) {
  const std::size_t shorter_prefix = std::min(format.find('{'), other.find('{'));
  return format.substr(0, shorter_prefix) != other.substr(0, shorter_prefix) ||
         with_value(format, "{number", "#") == with_value(other, "{number", "#");
}

}  // namespace ticketd::sim
