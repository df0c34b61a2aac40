// Converts lists that are not Unicode.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd::cli {

inline constexpr std::string_view kAssumedEncoding =
    "the file is not UTF-8, so it is read as Latin-1. To name another encoding, add an option such "
    "as --encoding windows-1250";

/// Converts a whole file to UTF-8, from any encoding that `iconv --list` shows. A file that is
/// UTF-8 or UTF-16 stays as it is, so that one option can serve several files.
Result<std::string> decoded(std::string_view saved, const std::string& encoding);

}  // namespace ticketd::cli
