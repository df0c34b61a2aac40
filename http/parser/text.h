// Helpers for parsing header fields.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/text/ascii.h"

namespace ticketd::http {

/// Returns the contents of a quoted string (RFC 8941, 3.3.3). Returns nullopt if `text` is not
/// exactly one such string.
std::optional<std::string> unquoted(std::string_view text);
/// Removes the first element from `list`, and returns it trimmed. Ignores separators inside quotes.
std::string_view take_element(std::string_view& list, char separator);

}  // namespace ticketd::http
