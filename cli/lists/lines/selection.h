// The lines that --where selects.
#pragma once

#include <cstddef>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "cli/lists/table/columns.h"

namespace ticketd::cli {

/// A row is selected if each named column has one of the values that were given for it. The case of
/// ASCII letters does not matter. Without a header, all rows are selected.
class LineSelection {
 public:
  LineSelection() = default;
  explicit LineSelection(const std::vector<LineCondition>& conditions);

  /// Fails, and selects all rows, if the header lacks a title.
  Status use_header(const ListColumns& header);
  bool selects(const std::vector<Cell>& row) const;
  /// Returns the positions of the cells that selects() reads.
  auto columns() const { return std::views::keys(by_column_); }
  /// Call this with each row, whether it is selected or not.
  void count(const std::vector<Cell>& row);

  /// Fails if there were rows, and none was selected.
  Status check() const;
  /// Returns a message if there were rows, and none had one of the values. Otherwise returns "".
  std::string unmatched() const;
  /// Says how many rows were left out, if any.
  void describe(std::vector<std::string>& notes) const;

 private:
  struct Condition {
    LineCondition given;
    bool has_matched = false;
    /// The first different cells of its column.
    std::set<std::string> seen{};
  };

  std::vector<Condition> conditions_;
  /// The positions in conditions_, by the position of their column.
  std::map<std::size_t, std::vector<std::size_t>> by_column_;
  std::size_t selected_ = 0, left_out_ = 0;
};

}  // namespace ticketd::cli
