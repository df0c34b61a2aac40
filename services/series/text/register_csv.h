// The register as CSV. Auditors keep the SHA-256 of a closed period's file, so no release may
// change a byte of it.
#pragma once

#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

#include "services/series/register.h"

namespace ticketd::series {

/// Returns a line without its end, with the marks and quotes of the register.
std::string csv_row(std::initializer_list<std::string_view> cells, char separator);

/// Returns what an auditor must know about the number. May be empty. It is part of the CSV.
std::string explanation(const Document& document);

/// Writes the register for a spreadsheet: in UTF-8 with a byte order mark, and so that no cell is
/// taken for a formula, or loses digits.
class RegisterCsv {
 public:
  /// The periods decide whether there are columns for dates and fingerprints, and for imports.
  explicit RegisterCsv(std::span<const Period> periods, char separator = ',');

  /// Returns false if the lines of these periods need a column that this file lacks.
  bool has_columns_for(std::span<const Period> periods) const;
  std::string header() const;
  std::string row(const Document& document) const;

 private:
  std::string end_of_row(const std::string& date, std::string_view fingerprint,
                         std::string_view imported) const;

  char separator_;
  bool has_details_ = false;
  bool has_imports_ = false;
};

}  // namespace ticketd::series
