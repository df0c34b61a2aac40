// Finds the header and the separator of a list in its first lines.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "cli/lists/table/columns.h"

namespace ticketd::cli {

/// Number of lines that decide the layout of a list.
inline constexpr int kLayoutLines = 200;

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
  /// The number of the line with the header of `columns`, or 0.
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
