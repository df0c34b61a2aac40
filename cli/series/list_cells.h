// Reads the cells of an application's list. A misread cell could give a document a second number,
// so these functions refuse whatever an export may have added or changed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/series/list_columns.h"
#include "services/series/format.h"
#include "services/series/request.h"

namespace ticketd::cli {

/// Returns an empty string if the row has no reference. Decodes \xHH.
Result<std::string> reference_in(const ListRow& row, bool is_register);
/// Returns a default if the row has no reason.
Result<std::string> reason_in(const ListRow& row, bool is_register);
/// Returns nullopt for a draft.
Result<std::optional<series::State>> state_in(const ListRow& row);
/// Returns the cell without padding.
std::string_view content_of(const Cell& cell);
/// Like content_of(), but also undoes the marks and escapes of the register's CSV.
std::string text_in(const Cell& cell, bool is_register);

/// Reads the numbers of one series.
class NumberReader {
 public:
  /// `definition` must outlive this object.
  explicit NumberReader(const series::Definition& definition);

  /// `period` is the period of bare digits. It may be empty.
  bool is_number(std::string_view cell, std::string_view period) const;
  /// Fails if the cell is not a number, or if the cells so far make it ambiguous.
  Result<series::Place> read(std::string_view cell, std::string_view period);

 private:
  std::optional<series::Place> as_text(std::string_view cell) const;
  std::optional<series::Place> as_digits(std::string_view cell, std::string_view period) const;
  Error not_a_number(std::string_view cell) const;

  const series::Definition& definition_;
  const series::Format format_;
  bool has_two_meanings_ = false;
  bool has_bare_digits_ = false;
};

}  // namespace ticketd::cli
