// Helpers for parsing header fields.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ticketd::http {

/// Removes spaces and tabs at both ends.
std::string_view trimmed(std::string_view text);
/// Compares ASCII letters without regard to case. `lower_case` must be in lower case.
bool equals_ignoring_case(std::string_view text, std::string_view lower_case);
/// Returns the contents of a quoted string (RFC 8941, 3.3.3). Returns nullopt if `text` is not
/// exactly one such string.
std::optional<std::string> unquoted(std::string_view text);
/// Removes the first element from `list`, and returns it trimmed. Ignores separators inside quotes.
std::string_view take_element(std::string_view& list, char separator);

}  // namespace ticketd::http
