// Prints and reads the texts of numbers for the model of series, as docs/invoices/rules.md
// describes them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "services/series/register.h"

namespace ticketd::sim {

/// A format with its values. Requires that a non-digit separates {period} from {number}.
struct NumberText {
  /// Returns the values with which the format prints this text, if there are any.
  static std::optional<NumberText> read(const std::string& format, const std::string& text);
  /// Prints question marks for the unknown parts of the date.
  std::string print() const;

  std::string format;
  std::string period{};
  std::uint64_t number = 0;
  series::Date date{};
};

inline bool prints(const series::Definition& definition, std::string_view placeholder) {
  return definition.format.contains(placeholder);
}
inline bool has_period(const series::Definition& definition) {
  return prints(definition, "{period}");
}
inline bool has_year(const series::Definition& definition) {
  return prints(definition, "{year}") || prints(definition, "{yy}");
}
inline bool has_month_or_day(const series::Definition& definition) {
  return prints(definition, "{month}") || prints(definition, "{day}");
}
inline bool has_date(const series::Definition& definition) {
  return has_year(definition) || has_month_or_day(definition);
}

/// Returns the period of a date in a series that restarts, such as 2026-03.
std::string label_of(series::Date date, series::Restart restart);
/// Reverses label_of(). The other parts of the date are unknown.
series::Date date_of_label(const std::string& label);
/// Returns true if the formats have different prefixes, or differ only in the width of the number.
bool is_harmless_change(const std::string& format, const std::string& other);

}  // namespace ticketd::sim
