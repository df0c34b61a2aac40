// Once the lengths of the number and the period are chosen, a format fixes the meaning of each byte
// of a text. So two formats are compared byte by byte, for all lengths that add up to the same sum.
#include "services/series/numbering/collisions.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string>
#include <vector>

namespace ticketd::series {

namespace {

/// The range of bytes that a format can print at one position.
struct Position {
  char lowest = '0';
  char highest = '9';
  /// The part of a Place that the byte shows, or kText.
  Format::Part shows = Format::Part::kText;
};
using Pattern = std::vector<Position>;

/// The range of a byte that may be anything.
constexpr char kLowestByte = std::numeric_limits<char>::min(),
               kHighestByte = std::numeric_limits<char>::max();

/// A range that a label must have at one position, so that its text collides.
struct Condition {
  std::size_t at = 0;
  char lowest = 0;
  char highest = 0;

  auto operator<=>(const Condition&) const = default;
};
/// For each way to collide, the lowest number that does. Its period is empty.
using Collisions = std::map<std::vector<Condition>, PrintedNumber>;

bool is_in_period(Format::Part part, Restart restart) {
  return restart >= (part == Format::Part::kDay     ? Restart::kDaily
                     : part == Format::Part::kMonth ? Restart::kMonthly
                                                    : Restart::kYearly);
}

Pattern pattern_of(const Format& format, Restart restart, std::size_t label_bytes,
                   std::size_t digits) {
  using enum Format::Part;
  Pattern pattern;
  for (const auto& [part, text] : format.pieces()) {
    for (const char byte : text) pattern.push_back({byte, byte, part});
    if (part == kPeriod)
      pattern.insert(pattern.end(), label_bytes, {kLowestByte, kHighestByte, part});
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

std::vector<Condition> conditions_for(const Pattern& issued, const Pattern& wanted) {
  std::vector<Condition> conditions;
  for (std::size_t at = 0, in_label = 0; at < issued.size(); ++at) {
    if (issued[at].shows != Format::Part::kPeriod) continue;
    if (wanted[at].shows != Format::Part::kPeriod)
      conditions.push_back({in_label, wanted[at].lowest, wanted[at].highest});
    ++in_label;
  }
  // Most labels fail at a fixed byte, so try these first.
  std::ranges::stable_partition(conditions,
                                [](const Condition& each) { return each.lowest == each.highest; });
  return conditions;
}

/// Returns the most digits that the format prints for a number up to `last`.
std::size_t digits_up_to(std::uint64_t last, const Format& format) {
  return std::max(format.width(), std::to_string(std::min(last, format.highest_max())).size());
}

/// Compares the formats once for each length of a label, however many periods there are.
class Comparison {
 public:
  Comparison(std::span<const Format> issued, const Format& wanted, Restart restart,
             std::uint64_t highest)
      : issued_(issued), wanted_(wanted), restart_(restart), highest_(highest) {}

  const Collisions& for_labels_of(std::size_t bytes) {
    const auto [at, is_new] = by_label_bytes_.try_emplace(bytes);
    for (std::size_t index = 0; is_new && index < issued_.size(); ++index) {
      const Format& format = issued_[index];
      for (std::size_t digits = format.width(); digits <= digits_up_to(highest_, format);
           ++digits) {
        add(pattern_of(format, restart_, bytes, digits), index, at->second);
      }
    }
    return at->second;
  }

 private:
  void add(const Pattern& old_text, std::size_t format, Collisions& all) {
    for (const Pattern& new_text : new_texts_of(old_text.size())) {
      const std::optional<std::uint64_t> number = lowest_in_common(old_text, new_text);
      if (!number) continue;
      const PrintedNumber found{{"", *number}, {.format = format}};
      PrintedNumber& lowest =
          all.try_emplace(conditions_for(old_text, new_text), found).first->second;
      if (*number < lowest.place.number) lowest = found;
    }
  }

  const std::vector<Pattern>& new_texts_of(std::size_t bytes) {
    const auto [at, is_new] = new_texts_.try_emplace(bytes);
    if (!is_new) return at->second;
    const std::size_t fixed_bytes = pattern_of(wanted_, restart_, 0, 1).size() - 1;
    const std::size_t digits_max = digits_up_to(kNumberMax, wanted_);
    for (std::size_t digits = wanted_.width();
         digits <= digits_max && fixed_bytes + digits <= bytes; ++digits) {
      const std::size_t label_bytes = bytes - fixed_bytes - digits;
      if ((label_bytes > 0) != wanted_.has_period()) continue;
      at->second.push_back(pattern_of(wanted_, restart_, label_bytes, digits));
    }
    return at->second;
  }

  const std::span<const Format> issued_;
  const Format& wanted_;
  const Restart restart_;
  const std::uint64_t highest_;
  std::map<std::size_t, Collisions> by_label_bytes_;
  std::map<std::size_t, std::vector<Pattern>> new_texts_;
};

bool meets(std::string_view label, const std::vector<Condition>& conditions) {
  return label.empty() || std::ranges::all_of(conditions, [label](const Condition& each) {
           return label[each.at] >= each.lowest && label[each.at] <= each.highest;
         });
}

}  // namespace

std::optional<PrintedNumber> find_collision(const Numbering& numbering,
                                            std::span<const Place> lasts, const Format& wanted) {
  if (lasts.empty()) return std::nullopt;
  Comparison comparison(numbering.formats(), wanted, numbering.definition().restart,
                        std::ranges::max_element(lasts, {}, &Place::number)->number);
  for (const auto& [period, last] : lasts) {
    const std::size_t tries = wanted.has_period() && period.empty() ? kPeriodBytesMax : 1;
    for (std::size_t bytes = 1; bytes <= tries; ++bytes) {
      for (const auto& [conditions, lowest] :
           comparison.for_labels_of(std::max(bytes, period.size()))) {
        if (lowest.place.number > last || !meets(period, conditions)) continue;
        return PrintedNumber{{period, lowest.place.number}, lowest.imprint};
      }
    }
  }
  return std::nullopt;
}

}  // namespace ticketd::series
