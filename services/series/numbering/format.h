// How the numbers of a series are printed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/series/numbering/date.h"

namespace ticketd::series {

/// A text with {number} or {number:WIDTH}, and optionally {period} and parts of a date, as in
/// INV-{year}-{number:5}.
class Format {
 public:
  enum class Part : std::uint8_t { kText, kNumber, kPeriod, kYear, kShortYear, kMonth, kDay };
  struct Piece {
    Part part = Part::kText;
    /// Set only for Part::kText.
    std::string text{};
  };
  /// What a text shows. The parts of the date that the format lacks are unknown.
  struct Values {
    std::string period;
    std::uint64_t number = 0;
    Date date{};

    bool operator==(const Values&) const = default;
  };

  /// The number of digits of kNumberMax.
  static constexpr std::size_t kWidthMax = 19;
  /// {yy} stands for the hundred years from this one on.
  static constexpr unsigned kCentury = 2000;

  /// Log entries depend on this function, so it must keep accepting what it accepts now.
  static Result<Format> parse(std::string_view format);

  const std::vector<Piece>& pieces() const { return pieces_; }
  std::size_t width() const { return width_; }
  bool has(Part part) const { return (parts_ >> static_cast<unsigned>(part) & 1) != 0; }
  bool has_period() const { return has(Part::kPeriod); }
  bool has_year() const { return has(Part::kYear) || has(Part::kShortYear); }
  bool has_month_or_day() const { return has(Part::kMonth) || has(Part::kDay); }
  bool has_date() const { return has_year() || has_month_or_day(); }
  /// Returns the highest max for which a text shows where its number ends and its period begins.
  std::uint64_t highest_max() const;

  /// Prints question marks for the unknown parts of the date.
  std::string text(std::string_view period, std::uint64_t number, Date date = {}) const;
  /// Reverses text(), for a number up to highest_max().
  std::optional<Values> read(std::string_view text) const;

 private:
  /// Reads a text whose number and period have these lengths.
  std::optional<Values> values_in(std::string_view text, std::size_t digits,
                                  std::size_t period_bytes) const;

  std::vector<Piece> pieces_;
  std::size_t width_ = 1;
  /// The length of all but the number and the period.
  std::size_t fixed_bytes_ = 0;
  /// A bit for each Part.
  unsigned parts_ = 0;
};

/// Returns the number of digits of a part of a date, or 0 for any other part.
constexpr std::size_t digits_of(Format::Part part) {
  return part == Format::Part::kYear ? 4 : part > Format::Part::kYear ? 2 : 0;
}

/// The position of the counter in the texts of a format.
struct CounterPosition {
  explicit CounterPosition(const Format& format) {
    bool is_after = false;
    for (const auto& [part, fixed] : format.pieces()) {
      is_after = is_after || part == Format::Part::kNumber;
      if (part == Format::Part::kPeriod) precedes_period = is_after;
      (is_after ? bytes_after : bytes_before) += fixed.size() + digits_of(part);
    }
  }

  /// Neither includes the period.
  std::size_t bytes_before = 0, bytes_after = 0;
  bool precedes_period = false;
};

}  // namespace ticketd::series
