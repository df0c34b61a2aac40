// The date of a document. It comes from the client, and has no time zone.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd::series {

/// A part that is 0 is unknown, as is the day of a document that was recovered from the text
/// 2018-02-026. The default value stands for no date.
struct Date {
  /// Earlier years are typing errors, or a program's zero value.
  static constexpr unsigned kYearMin = 1900;
  static constexpr unsigned kYearMax = 9999;

  static constexpr Date of(unsigned year, unsigned month, unsigned day) {
    return {year << 9 | month << 5 | day};
  }
  /// Accepts only a complete date, written as YYYY-MM-DD.
  static Result<Date> parse(std::string_view text);
  /// Returns the date in UTC.
  static Date at(std::uint64_t unix_s);

  unsigned year() const { return static_cast<unsigned>(packed >> 9); }
  unsigned month() const { return packed >> 5 & 15; }
  unsigned day() const { return packed & 31; }

  bool is_set() const { return packed != 0; }
  bool is_complete() const { return year() != 0 && month() != 0 && day() != 0; }
  /// Returns true if the calendar has a day with the known parts.
  bool exists() const;
  /// Returns false if either date is not set.
  bool is_up_to(Date last) const { return is_set() && packed <= last.packed; }
  /// Requires a complete date.
  Date next_day() const;
  /// Takes the unknown parts from `other`.
  Date completed_by(Date other) const;
  /// Returns true if the parts that both know are equal.
  bool agrees_with(Date other) const { return completed_by(other) == other.completed_by(*this); }
  /// Returns YYYY-MM-DD, with question marks for the unknown parts.
  std::string text() const;

  auto operator<=>(const Date&) const = default;

  /// Takes three bytes as a varint.
  std::uint64_t packed = 0;
};

}  // namespace ticketd::series
