// Finds the names of parameters in text that a route does not read.
#pragma once

#include <optional>
#include <span>
#include <string_view>

namespace ticketd::http {

using Names = std::span<const std::string_view>;

/// Returns one of `names` that is the whole text, or the name of a field in it. The notation does
/// not matter: `a=1;ttl_ms=2`, `'{ttl_ms:2}'`, `<ttl_ms>2`, or a multipart form. Only the letters
/// and digits of a name count, in either case, so `ttlMs` and `TTL-MS` match as well.
///
/// The result is only a reason to refuse a request. No value is ever taken from such text.
std::optional<std::string_view> find_mention(std::string_view text, Names names);

}  // namespace ticketd::http
