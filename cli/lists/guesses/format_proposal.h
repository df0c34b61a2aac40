// Proposes the format of a new series from the numbers in an export.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/options/list_options.h"

namespace ticketd::cli {

/// Returns a format that prints most numbers of the list exactly as it has them. Returns nullopt if
/// the column of the numbers, or the meaning of their digits, is not clear.
std::optional<std::string> format_of_list(std::string_view text, const ListOptions& options);

/// Like format_of_list(), for a file. "-" means standard input. Fails if the file cannot be read
/// as text.
Result<std::optional<std::string>> propose_format(const std::string& path,
                                                  const ListOptions& options);

}  // namespace ticketd::cli
