// Finds the columns of an application's list by the names in its header.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/commands/table_line.h"

namespace ticketd::cli {

/// The separators of lists. Earlier ones are less likely to be part of a cell.
inline constexpr std::string_view kListSeparators[] = {"\t", "\u2502", "|", ";", ",", " "};

/// The cells of a line that matter. A column that the list lacks is empty.
struct ListRow {
  Cell reference;
  Cell number;
  Cell state{};
  Cell reason{};
  Cell series{};
  Cell period{};
  std::optional<Cell> date{};
  std::optional<Cell> fingerprint{};
  /// True if the spaces around the cells only align them.
  bool is_padded = false;
};

/// The layout of the lines below a header. Without a header, a line has a reference and a number.
class ListColumns {
 public:
  explicit ListColumns(std::string_view separator) : separator_(separator) {}
  /// Returns nullopt unless the line has the names `reference` and `number`. Fails if it has the
  /// name of a column that matters twice.
  static Result<std::optional<ListColumns>> of_header(std::string_view line);

  /// Removes the next line from `text`. A quoted cell may continue it on further lines.
  std::string_view take_record(std::string_view& text) const;
  /// Splits a line. Removes the borders of a table, and empty columns around a pair.
  Result<std::vector<Cell>> split(std::string_view line) const;
  /// Returns nullopt if the number of cells is not size().
  std::optional<ListRow> pick(std::vector<Cell> cells) const;

  /// Returns true if the line has enough separators for a row, whatever its quotes mean.
  bool has_all_cells(std::string_view line) const;
  /// Returns true if the line begins with a row that has a number, whatever follows that.
  bool begins_with_row(std::string_view line) const;

  std::size_t size() const { return size_; }
  /// Returns true if the list has only a reference and a number, in this order.
  bool is_plain() const { return size_ == 2 && reference_ == 0; }
  /// Returns true for the CSV of `ticketd series list`, which marks cells with an apostrophe.
  bool is_register() const { return is_register_; }
  bool is_drawn() const { return separator_ == "|" || separator_ == "\u2502"; }
  bool has_state() const { return state_.has_value(); }
  bool has_series() const { return series_.has_value(); }
  /// Returns true if two columns have the name `date`, or two the name `fingerprint`.
  bool has_details_twice() const { return has_details_twice_; }

 private:
  bool has_borders(std::string_view line) const;

  std::string_view separator_;
  std::size_t size_ = 2;
  std::size_t reference_ = 0;
  std::size_t number_ = 1;
  std::optional<std::size_t> state_, reason_, series_, period_, date_, fingerprint_;
  bool has_details_twice_ = false;
  bool is_register_ = false;
  // A pair shows these on each line. With more columns, only the header is beyond doubt.
  bool has_borders_ = false;
  bool is_padded_ = false;
  bool has_single_quotes_ = true;
};

}  // namespace ticketd::cli
