// The options that tell `series take`, `import`, `check` and `resume` how to read a list.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::cli {

/// The meaning of a column.
enum class ColumnRole : std::uint8_t {
  kNumber,
  kReference,
  kDate,
  kState,
  kReason,
  kFingerprint,
  kSeries,
  kPeriod
};
/// Indexed by ColumnRole. These are also the default titles.
inline constexpr std::array<std::string_view, 8> kColumnRoles{
    "number", "reference", "date", "state", "reason", "fingerprint", "series", "period"};

enum class DateOrder : std::uint8_t { kDayFirst, kMonthFirst, kYearFirst };
/// Indexed by DateOrder.
inline constexpr std::array<std::string_view, 3> kDateOrderWords{"dmy", "mdy", "ymd"};

/// One --where TITLE=VALUE. The value may be empty.
struct LineCondition {
  std::string title{}, value{};
};

struct ListOptions {
  /// If empty, the columns have their default titles.
  std::map<ColumnRole, std::string> titles{};
  std::vector<std::string> void_words{}, draft_words{};
  std::optional<DateOrder> date_order{};
  /// The user's command for a shell, before and after the place of the options above.
  std::string command_head{}, command_tail{};
  std::vector<LineCondition> where{};
  /// As the user typed it. Empty without --encoding.
  std::string encoding{};
  /// If true, no line that may be a document is skipped or merged.
  bool is_strict = false;
  /// Only for `take`: true if the user says that every line is one reference.
  bool has_no_header = false;

  /// Returns true if the list was not written for ticketd.
  bool describes_export() const {
    return !titles.empty() || !void_words.empty() || !draft_words.empty();
  }
};

}  // namespace ticketd::cli
