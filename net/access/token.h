// Tokens that authenticate clients. They are random and long, so a fast hash is enough to store
// them safely in the access file.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ticketd::access {

/// Returns a new token: "tkt_" and 32 random bytes, encoded in 43 characters.
std::string new_token();

/// Returns the SHA-256 of the token, or nullopt if the text does not have the format of
/// new_token().
std::optional<std::string> digest_of(std::string_view token);

}  // namespace ticketd::access
