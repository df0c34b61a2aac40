// Detects and adapts to the file system of the data directory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"

namespace ticketd::store {

/// Fails if the directory is mounted so that two machines could both lock it, or so that a flush
/// does not reach the file server's disk.
Status check_mount(const std::string& path);

/// Returns true if the directory is on a tmpfs or ramfs, or would be if it were created.
bool is_in_memory(const std::string& path);

/// Returns a warning if the directory is on a network file system, in memory, or on an overlay that
/// may lose its contents.
std::optional<std::string> file_system_warning(const std::string& path);

/// Creates `file` and allocates `bytes` of disk space for it, as a reserve. Does nothing if the
/// file exists, or if less than 4 * `bytes` are free.
void keep_reserve(const std::string& file, std::uint64_t bytes);

/// Disables copy-on-write for new files in the directory, if the file system supports that. With
/// copy-on-write, overwriting an existing page can fail for lack of space.
void avoid_copies_on_write(const std::string& path);

}  // namespace ticketd::store
