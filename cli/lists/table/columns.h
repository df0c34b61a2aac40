// Finds the columns of an application's list by the names in its header.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/lists/table/table_line.h"
#include "cli/options/list_options.h"

namespace ticketd::cli {

/// The separators of lists. Earlier ones are less likely to be part of a cell.
inline constexpr std::string_view kListSeparators[] = {"\t", "\u2502", "|", ";", ",", " "};

/// Maximum number of different cells of a column that are remembered, and shown.
inline constexpr std::size_t kValuesMax = 20;

/// Number of bytes within which take_any_record() must find the end of a quoted cell.
inline constexpr std::size_t kLookaheadBytes = 64 << 10;

constexpr std::array<ColumnRole, kColumnRoles.size()> all_roles() {
  std::array<ColumnRole, kColumnRoles.size()> roles{};
  for (std::size_t i = 0; i < roles.size(); ++i) roles.at(i) = static_cast<ColumnRole>(i);
  return roles;
}
inline std::string name_of(ColumnRole role) {
  return std::string(kColumnRoles.at(static_cast<std::size_t>(role)));
}
/// Ignores the case of ASCII letters.
bool is_among(std::string_view word, const std::vector<std::string>& words);

/// Like ListColumns::take_record(), while the separator is unknown. Joins lines only if the result
/// is a valid record, so an unclosed quote in a title does not hide the header.
std::string_view take_any_record(std::string_view& text);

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
  /// Takes the cells of any line as titles, and gives them no meaning.
  static std::optional<ListColumns> with_titles(std::string_view line, std::string_view separator);
  /// Returns nullopt unless the line has all titles of the options. Without any, it must have
  /// `number`, and either `reference` or only default titles.
  static std::optional<ListColumns> of_header(std::string_view line, const ListOptions& options);
  /// Like of_header(), for a further part of a list. It may have the default titles instead.
  static std::optional<ListColumns> of_further_header(std::string_view line,
                                                      const ListOptions& options);
  /// Like of_header(), for a file of takes, which needs only a reference. Roles that the options do
  /// not name keep their default titles.
  static std::optional<ListColumns> of_takes_header(std::string_view line,
                                                    const ListOptions& options);

  /// Removes the next line from `text`. A quoted cell may continue it on further lines.
  std::string_view take_record(std::string_view& text) const;
  /// Splits a line. Removes the borders of a table, and empty columns around a pair.
  Result<std::vector<Cell>> split(std::string_view line) const;
  /// Returns nullopt if the number of cells is not size().
  std::optional<ListRow> pick(const std::vector<Cell>& cells) const;

  /// Returns true if the line has enough separators for a row, whatever its quotes mean.
  bool has_all_cells(std::string_view line) const;
  /// Returns true if the line begins with a row that has a number, whatever follows that.
  bool begins_with_row(std::string_view line) const;

  /// Says which columns are used, and which are ignored.
  std::vector<std::string> description() const;

  /// Empty without a header. Equal titles are numbered, as in Date#1 and Date#2.
  const std::vector<std::string>& titles() const { return titles_; }
  std::optional<std::size_t> position(ColumnRole role) const {
    return positions_.at(static_cast<std::size_t>(role));
  }
  bool has(ColumnRole role) const { return position(role).has_value(); }
  std::optional<std::size_t> find(std::string_view title) const;
  bool uses_all() const;
  std::string_view separator() const { return separator_; }
  std::size_t size() const { return size_; }
  /// Returns true if the list has only a reference and a number, in this order.
  bool is_plain() const {
    return size_ == 2 && position(ColumnRole::kReference) == 0U &&
           position(ColumnRole::kNumber) == 1U;
  }
  /// Returns true for the CSV of `ticketd series list`, which marks cells with an apostrophe.
  bool is_register() const { return is_register_; }
  bool is_drawn() const { return separator_ == "|" || separator_ == "\u2502"; }
  /// Returns true if two columns have the name `date`, or two the name `fingerprint`.
  bool has_details_twice() const { return has_details_twice_; }

 private:
  /// Returns false if the titles are not a header.
  bool assign_roles(const ListOptions& options);
  bool assign_roles_of_takes(const ListOptions& options);
  bool has_borders(std::string_view line) const;

  std::string_view separator_;
  std::size_t size_ = 2;
  std::vector<std::string> titles_;
  /// Indexed by ColumnRole.
  std::array<std::optional<std::size_t>, kColumnRoles.size()> positions_{1U, 0U};
  bool has_details_twice_ = false;
  bool is_register_ = false;
  // A pair shows these on each line. With more columns, only the header is beyond doubt.
  bool has_borders_ = false;
  bool is_padded_ = false;
  bool has_single_quotes_ = true;
};

}  // namespace ticketd::cli
