// Recognizes the numbers of a series in the cells of a list.
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "cli/lists/document_list.h"
#include "cli/lists/table/columns.h"

namespace ticketd::cli {

/// Reads the numbers of one series.
class NumberReader {
 public:
  /// `numbering` must outlive this object.
  NumberReader(const series::Numbering& numbering, std::string_view format_advice)
      : numbering_(numbering), format_advice_(format_advice) {}

  const std::string& format() const { return numbering_.definition().format; }
  /// `period` is the period of bare digits. It may be empty.
  bool is_number(std::string_view cell, std::string_view period) const;
  /// Returns true if the cell is a whole number in a format of the series.
  bool is_text(std::string_view cell) const { return as_text(cell).has_value(); }
  /// Returns true if the cell begins with other letters than the format, as a credit note may.
  bool has_other_prefix(std::string_view cell) const;
  /// Returns false if the cell is a number that prints another date, or is in another period.
  bool allows_date(std::string_view cell, std::string_view period, series::Date date) const;
  /// Returns a line that has only its number. Fails if the cell is not a number, or if the cells so
  /// far make it ambiguous.
  Result<Listed> read(std::string_view cell, std::string_view period);

 private:
  std::optional<series::PrintedNumber> as_text(std::string_view cell) const;
  std::optional<series::Place> as_digits(std::string_view cell, std::string_view period) const;
  Error not_a_number(std::string_view cell) const;

  const series::Numbering& numbering_;
  std::string_view format_advice_;
  bool has_two_meanings_ = false;
  bool has_bare_digits_ = false;
};

/// Checks that an import changes the text of no number. One object serves one column.
class ExactNumbers {
 public:
  /// Fails if the column mixes printed numbers with bare counters, or if the cell has other leading
  /// zeros than the format. `listed` is what the cell was read as.
  Status check(std::string_view cell, const Listed& listed, const series::Numbering& numbering);
  /// Says how counters are printed. Empty if the column has none.
  const std::string& note() const { return note_; }

 private:
  std::string first_printed_, first_counter_, note_;
};

/// Recognizes the numbers of all series that a list is read for.
class ListNumbers {
 public:
  ListNumbers() = default;
  /// `rules` must outlive this object.
  explicit ListNumbers(const ListRules& rules);

  bool empty() const { return !is_for_all_ && readers_.empty(); }
  bool is_for_all() const { return is_for_all_; }
  /// Returns null if the row belongs to another series.
  const NumberReader* of(const ListRow& row) const;
  /// Returns the period that bare digits have in this row.
  std::string_view period_of(const ListRow& row) const;
  /// Returns true if the row has a valid number.
  bool has_number(const ListRow& row) const;
  /// Returns true if there is only one series, and the cell is a number of it.
  bool is_number(const Cell& cell) const;
  /// Returns true if a format of any series prints this text.
  bool is_text(std::string_view text) const;
  /// Returns false if the date contradicts the row's number, or is_far_ahead().
  bool allows_date(const ListRow& row, series::Date date) const;

 private:
  std::map<std::string_view, NumberReader> readers_;
  std::string_view period_;
  std::uint64_t now_s_ = 0;
  bool is_for_all_ = false;
};

}  // namespace ticketd::cli
