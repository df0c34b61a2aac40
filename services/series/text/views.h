// Series and their registers as text, JSON and CSV. HTTP and the command line share them.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/text/json.h"
#include "services/series/request.h"

namespace ticketd::series {

/// Returns what an auditor must know about the number. May be empty. It is part of the CSV.
std::string explanation(const Document& document);

/// Numbers of a series are strings, because JavaScript rounds large integers.
Json json_for(const Document& document);
Json json_for(const Period& period);
Json json_for(const Summary& summary);
/// Returns the series of a Show, with its periods.
Json shown_json(const Outcome& shown);

/// Each of the next five functions returns plain text that ends with a newline.
std::string line_for(const Document& document);
std::string line_for(const Period& period);
std::string line_for(const Summary& summary);
std::string definition_line(const Summary& summary);
std::string shown_text(const Outcome& shown);
/// Returns text such as "invoices 2026 is closed: 4,698 issued, 13 void". `period` is null for the
/// whole series.
std::string closing_text(const Summary& summary, const Period* period);
/// Explains why a Find of `reference` has found nothing. Has no newline.
std::string without_number(const std::string& reference, const Summary& summary);

/// Writes the register for a spreadsheet: in UTF-8 with a byte order mark, and so that no cell is
/// taken for a formula, or loses digits.
///
/// Auditors keep the SHA-256 of a closed period's file, so no release may change a byte of it.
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
