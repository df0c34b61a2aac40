// Reads text files that people edit.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd {

/// Default size limit, which is ample for files that are edited by hand.
inline constexpr std::size_t kTextBytesMax = 1 << 20;

/// Reads the whole file, which may be a pipe. Fails if it is larger than `bytes_max`.
Result<std::string> read_text_file(const std::string& path, std::size_t bytes_max = kTextBytesMax);

/// Normalizes text from any editor: removes a byte order mark, and replaces CR LF and CR with "\n".
/// Fails for UTF-16.
Result<std::string> plain_text(std::string_view saved);

}  // namespace ticketd
