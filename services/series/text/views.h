// Series and their registers as text and JSON. HTTP and the command line share them.
#pragma once

#include <string>

#include "base/text/json.h"
#include "services/series/request.h"

namespace ticketd::series {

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

}  // namespace ticketd::series
