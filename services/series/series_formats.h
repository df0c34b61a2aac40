// Series and their registers as text, JSON and CSV. HTTP and the command line share them.
#pragma once

#include <string>

#include "base/json.h"
#include "services/series/request.h"

namespace ticketd::series {

/// Numbers of a series are strings, because JavaScript rounds large integers.
Json json_for(const Document& document);
Json json_for(const Period& period);
Json json_for(const Summary& summary);
/// Returns the series of a Show, with its periods.
Json shown_json(const Outcome& shown);

/// Each of the next four functions returns plain text that ends with a newline.
std::string line_for(const Document& document);
std::string line_for(const Summary& summary);
std::string definition_line(const Summary& summary);
std::string shown_text(const Outcome& shown);
/// Explains why a Find of `reference` has found nothing. Has no newline.
std::string without_number(const std::string& reference, const Summary& summary);

/// Writes the register for a spreadsheet: in UTF-8 with a byte order mark, and so that no cell is
/// taken for a formula, or loses digits.
struct RegisterCsv {
  std::string header() const;
  std::string row(const Document& document) const;

  char separator = ',';
};

}  // namespace ticketd::series
