// Escapes names for terminals, line-based files and shells.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd {

/// Encodes any bytes as unambiguous printable UTF-8. Control characters, backslashes and invalid
/// UTF-8 become \xHH.
std::string escaped(std::string_view bytes);

/// Returns true if the text has control characters, or is not UTF-8.
bool has_raw_bytes(std::string_view text);

/// Returns the text as one shell word, with quotes if necessary.
std::string shell_quoted(const std::string& text);

/// Reverses escaped(). Fails if a backslash is not followed by "x" and two hexadecimal digits.
Result<std::string> unescaped(std::string_view text);

}  // namespace ticketd
