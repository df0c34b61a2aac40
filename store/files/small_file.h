// Files that are read and replaced as a whole: a checksum of 8 bytes, and the content.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd::store {

/// Returns the content, or an empty string if the file is missing or damaged.
std::string read_small_file(const std::string& directory, std::string_view name);

/// Replaces the file atomically and durably. Writes it as `unfinished_name` first.
Status write_small_file(const std::string& directory, std::string_view name,
                        std::string_view unfinished_name, std::string_view content);

}  // namespace ticketd::store
