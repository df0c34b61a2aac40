// Finds the header and the separator of a list in its first records.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/lists/table/columns.h"

namespace ticketd::cli {

/// Number of records that decide the layout of a list.
inline constexpr std::size_t kLayoutRecords = 200;

/// A line of the file, or several if a quoted cell has line breaks.
struct ListRecord {
  std::string_view text;
  /// The number of its first line.
  std::size_t line = 0;
};

/// Returns up to kLayoutRecords records.
std::vector<ListRecord> first_records(std::string_view text);

struct ListLayout {
  enum class Kind : std::uint8_t {
    /// A header has the default titles, or the titles that --column names.
    kNamed,
    /// Each line has a reference and a number.
    kPairs,
    /// The list cannot be read until the user names its columns.
    kUnknown
  };

  Kind kind = Kind::kPairs;
  /// The columns of the first lines. A later header may replace them.
  ListColumns columns{","};
  /// The number of the line on which the header of `columns` begins, or 0.
  std::size_t header_line = 0;
  /// A header with the default titles. Pairs may come before it.
  std::optional<ListColumns> later_header{};
};

Result<ListLayout> find_layout(std::string_view text, const ListOptions& options,
                               const std::function<bool(const Cell&)>& is_number);

/// Returns true if the file has the default titles, and --column seems to be meant for another one.
bool has_default_titles(std::string_view text, const ListOptions& options,
                        const std::function<bool(const Cell&)>& is_number);

}  // namespace ticketd::cli
