// Series and their registers as text, JSON and CSV. The command line prints the same.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "services/series/request.h"

namespace ticketd::http {

/// Numbers of a series are strings, because JavaScript rounds large integers.
nlohmann::ordered_json json_for(const series::Document& document);
nlohmann::ordered_json json_for(const series::Period& period);
nlohmann::ordered_json json_for(const series::Summary& summary);
/// Returns the series of a Show, with its periods.
nlohmann::ordered_json shown_json(const series::Outcome& shown);
std::string dumped(const nlohmann::ordered_json& json);

/// Each of the next four functions returns plain text that ends with a newline.
std::string line_for(const series::Document& document);
std::string line_for(const series::Summary& summary);
std::string definition_line(const series::Summary& summary);
std::string shown_text(const series::Outcome& shown);
/// Explains why a Find of `reference` has found nothing. Has no newline.
std::string without_number(const std::string& reference, const series::Summary& summary);

/// Writes the register for a spreadsheet: in UTF-8 with a byte order mark, and so that no cell is
/// taken for a formula, or loses digits.
struct RegisterCsv {
  std::string header() const;
  std::string row(const series::Document& document) const;

  char separator = ',';
};

}  // namespace ticketd::http
