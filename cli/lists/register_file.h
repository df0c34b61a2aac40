// Reads the CSV of one period back, with all that series::RegisterCsv has written.
#pragma once

#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/series/register.h"

namespace ticketd::cli {

/// Fails, and names the line, unless writing the documents again gives exactly these bytes. So the
/// file must not have been changed, or saved by a spreadsheet.
Result<std::vector<series::Document>> parse_register(std::string_view file);

}  // namespace ticketd::cli
