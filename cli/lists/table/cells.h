// Reads the cells of an application's list. A misread cell could give a document a second number,
// so these functions refuse whatever an export may have added or changed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/lists/document_list.h"
#include "cli/lists/table/columns.h"
#include "cli/lists/table/dates.h"
#include "services/series/numbering/numbering.h"
#include "services/series/request.h"

namespace ticketd::cli {

/// The word for --void that matches every date, as in a column "Canceled at".
inline constexpr std::string_view kAnyDate = "any-date";

/// Returns an empty string if the row has no reference. Decodes \xHH.
Result<std::string> reference_in(const ListRow& row, bool is_register);
/// Returns text that fits into a void, or a default. Counts the reasons that it had to cut.
std::string reason_in(const ListRow& row, bool is_register, std::size_t& cut);
/// Returns true if the cell matches this word of --void.
bool is_state(const Cell& cell, std::string_view word);
/// Returns nullopt for a draft. With options about states, any other word means issued.
Result<std::optional<series::State>> state_in(const ListRow& row, const ListOptions& options);
/// Sets the date and the fingerprint, if the row has these columns.
Status read_details(const ListRow& row, const ListColumns& columns, DateColumn& dates,
                    const DateTest& is_allowed, Listed& listed);
/// Returns true for text such as 4711.0 and 1.2E+17, which a program has made of a whole number.
bool is_converted_number(std::string_view text);
/// Returns the cell without padding.
std::string_view content_of(const Cell& cell);
/// Like content_of(), but also undoes the marks and escapes of the register's CSV.
std::string text_in(const Cell& cell, bool is_register);

}  // namespace ticketd::cli
