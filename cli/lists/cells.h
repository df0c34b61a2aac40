// Reads the cells of an application's list. A misread cell could give a document a second number,
// so these functions refuse whatever an export may have added or changed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/lists/columns.h"
#include "cli/lists/dates.h"
#include "cli/lists/document_list.h"
#include "services/series/numbering/numbering.h"
#include "services/series/request.h"

namespace ticketd::cli {

/// Returns an empty string if the row has no reference. Decodes \xHH.
Result<std::string> reference_in(const ListRow& row, bool is_register);
/// Returns UTF-8 that fits into a void, or a default. Counts the reasons that it had to change.
std::string reason_in(const ListRow& row, bool is_register, std::size_t& changed);
/// Returns nullopt for a draft. With options about states, any other word means issued.
Result<std::optional<series::State>> state_in(const ListRow& row, const ListOptions& options);
/// Sets the date and the fingerprint, if the row has these columns.
Status read_details(const ListRow& row, const ListColumns& columns, DateColumn& dates,
                    Listed& listed);
/// Returns true if the first cell that is not empty says "Total", or the like.
bool begins_with_sum(const std::vector<Cell>& cells);
/// Returns the cell without padding.
std::string_view content_of(const Cell& cell);
/// Like content_of(), but also undoes the marks and escapes of the register's CSV.
std::string text_in(const Cell& cell, bool is_register);

/// Reads the numbers of one series.
class NumberReader {
 public:
  /// `numbering` must outlive this object.
  NumberReader(const series::Numbering& numbering, std::string_view format_advice)
      : numbering_(numbering), format_advice_(format_advice) {}

  /// `period` is the period of bare digits. It may be empty.
  bool is_number(std::string_view cell, std::string_view period) const;
  /// Returns true if the cell is a whole number in a format of the series.
  bool is_text(std::string_view cell) const { return as_text(cell).has_value(); }
  /// Returns true if the cell begins with other letters than the format, as a credit note may.
  bool has_other_prefix(std::string_view cell) const;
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

}  // namespace ticketd::cli
