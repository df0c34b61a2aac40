// Percent-encoding, as used in URLs.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd {

/// How to decode '+': literally (in a path), or as a space (in a query or form).
enum class Plus { kPlus, kSpace };

/// Decodes %XX. Fails if the result is not valid UTF-8. Error messages are fragments such as "is
/// not UTF-8", so the caller must prepend what was being decoded.
Result<std::string> percent_decoded(std::string_view text, Plus plus);

/// Encodes all ASCII characters as %XX, except letters, digits and -._~/.
std::string percent_encoded(std::string_view text);
/// Like percent_encoded(), but also encodes the bytes outside ASCII, as the query of a URL needs.
std::string query_encoded(std::string_view text);
/// Like query_encoded(), but also encodes '/', so that the result fits into any part of a URL.
std::string component_encoded(std::string_view text);

}  // namespace ticketd
