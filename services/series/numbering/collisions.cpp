// Once the lengths of the number and the period are chosen, a format fixes the meaning of each byte
// of a text. So two formats are compared byte by byte, for all lengths that add up to the same sum.
#include "services/series/numbering/collisions.h"

#include <algorithm>
#include <limits>
#include <string>
#include <vector>

namespace ticketd::series {

namespace {

/// A byte of a label that may be anything. No real label has it.
constexpr char kAnyByte = '\0';

/// The range of bytes that a format can print at one position.
struct Position {
  char lowest = '0';
  char highest = '9';
  /// The part of a Place that the byte shows, or kText.
  Format::Part shows = Format::Part::kText;
};
using Pattern = std::vector<Position>;

Position for_byte(char byte, Format::Part shows) {
  if (byte != kAnyByte) return {byte, byte, shows};
  return {std::numeric_limits<char>::min(), std::numeric_limits<char>::max(), shows};
}

bool is_in_period(Format::Part part, Restart restart) {
  return restart >= (part == Format::Part::kDay     ? Restart::kDaily
                     : part == Format::Part::kMonth ? Restart::kMonthly
                                                    : Restart::kYearly);
}

Pattern pattern_of(const Format& format, Restart restart, std::string_view label,
                   std::size_t digits) {
  using enum Format::Part;
  Pattern pattern;
  for (const auto& [part, text] : format.pieces()) {
    for (const char byte : part == kPeriod ? label : text) pattern.push_back(for_byte(byte, part));
    if (part == kNumber) {
      pattern.push_back({digits > format.width() ? '1' : '0', '9', kNumber});
      pattern.insert(pattern.end(), digits - 1, {.shows = kNumber});
    }
    pattern.insert(pattern.end(), digits_of(part),
                   {.shows = is_in_period(part, restart) ? part : kText});
  }
  return pattern;
}

/// Returns the lowest number of `issued` in a text that both patterns print, but for different
/// places. Requires that they have the same length.
std::optional<std::uint64_t> lowest_in_common(const Pattern& issued, const Pattern& wanted) {
  std::uint64_t number = 0;
  bool differs = false;
  for (std::size_t at = 0; at < issued.size(); ++at) {
    const char lowest = std::max(issued[at].lowest, wanted[at].lowest);
    if (lowest > std::min(issued[at].highest, wanted[at].highest)) return std::nullopt;
    differs = differs || issued[at].shows != wanted[at].shows;
    if (issued[at].shows == Format::Part::kNumber) {
      number = 10 * number + static_cast<std::uint64_t>(lowest - '0');
    }
  }
  return differs ? std::optional(number) : std::nullopt;
}

/// Returns the most digits that the format prints for a number up to `last`.
std::size_t digits_up_to(std::uint64_t last, const Format& format) {
  return std::max(format.width(), std::to_string(std::min(last, format.highest_max())).size());
}

/// Returns a number up to `last` in the format `issued` whose text `wanted` could print too.
std::optional<std::uint64_t> colliding_number(const Format& issued, const Format& wanted,
                                              Restart restart, std::string_view label,
                                              std::uint64_t last) {
  const std::size_t fixed_bytes = pattern_of(wanted, restart, "", 1).size() - 1;
  const std::size_t wanted_digits_max = digits_up_to(kNumberMax, wanted);
  for (std::size_t digits = issued.width(); digits <= digits_up_to(last, issued); ++digits) {
    const Pattern old_text = pattern_of(issued, restart, label, digits);
    for (std::size_t new_digits = wanted.width();
         new_digits <= wanted_digits_max && fixed_bytes + new_digits <= old_text.size();
         ++new_digits) {
      const std::string new_label(old_text.size() - fixed_bytes - new_digits, kAnyByte);
      if (new_label.empty() == wanted.has_period()) continue;
      const auto number =
          lowest_in_common(old_text, pattern_of(wanted, restart, new_label, new_digits));
      if (number && *number <= last) return number;
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<PrintedNumber> find_collision(const Numbering& numbering,
                                            std::span<const Place> lasts, const Format& wanted) {
  for (std::size_t index = 0; index < numbering.formats().size(); ++index) {
    for (const auto& [period, last] : lasts) {
      const std::size_t tries = wanted.has_period() && period.empty() ? kPeriodBytesMax : 1;
      for (std::size_t length = 1; length <= tries; ++length) {
        const auto number =
            colliding_number(numbering.formats()[index], wanted, numbering.definition().restart,
                             period.empty() ? std::string(length, kAnyByte) : period, last);
        if (number) return PrintedNumber{{period, *number}, {.format = index}};
      }
    }
  }
  return std::nullopt;
}

}  // namespace ticketd::series
