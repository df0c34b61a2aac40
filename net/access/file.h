// Parses the access file (--access). docs/operating/security.md describes its format.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "net/access/rules.h"

namespace ticketd::access {

/// Fails if any line is invalid. The error names `file`, line and column, but never quotes the
/// text, which may be a token.
Result<Rules> parse_rules(std::string_view content, const std::string& file);

/// Returns an access file line for a new user with the permissions "take" and "read".
std::string line_for(const std::string& name, std::string_view token);
/// Returns the reason why a user name is invalid, or an empty string if it is valid.
std::string user_name_error(std::string_view name);

}  // namespace ticketd::access
