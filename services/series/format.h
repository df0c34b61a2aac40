// How the numbers of a series are printed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd::series {

/// The place of a number in a series.
struct Place {
  std::string period;
  std::uint64_t number = 0;

  bool operator==(const Place&) const = default;
};

/// A text with {number} or {number:WIDTH}, and optionally {period}, as in INV-{period}-{number:5}.
class Format {
 public:
  /// Log entries depend on this function, so it must keep accepting what it accepts now.
  static Result<Format> parse(std::string_view format);

  bool has_period() const { return order_ != Order::kNoPeriod; }
  /// Returns true if no two places with numbers up to `max` have the same text.
  bool is_unambiguous(std::uint64_t max) const;
  std::string text(std::string_view period, std::uint64_t number) const;
  /// Reverses text(), for a number up to `max`. Requires is_unambiguous(max).
  std::optional<Place> place_of(std::string_view text, std::uint64_t max) const;

 private:
  enum class Order : std::uint8_t { kNoPeriod, kPeriodFirst, kNumberFirst };

  std::string padded(std::uint64_t number) const;

  std::string prefix_;
  /// The text between the two placeholders.
  std::string middle_;
  std::string suffix_;
  std::size_t width_ = 1;
  Order order_ = Order::kNoPeriod;
};

}  // namespace ticketd::series
