// Tells what is on the disk from what the kernel has cached.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/result.h"
#include "store/files/file.h"

namespace ticketd::store {

/// Drops the pages of a file from the cache, unless they are mapped or not written yet. Errors are
/// harmless, and ignored.
void evict_from_cache(const std::string& path);

/// Reads the beginning of the file into the cache. Fails if a part is unreadable.
Status read_into_cache(const File& file, std::uint64_t bytes);

/// Fails if a part of the file is unreadable, or differs from its cached copy. Requires multiples
/// of 4096, and that nothing writes the file. Some file systems always answer from the cache.
Status compare_disk_with_cache(const File& file, std::uint64_t offset, std::size_t bytes);

/// Replaces this process's mapping of the file with a copy in memory at the same address, so that
/// the disk can no longer change it. No thread may use the mapping meanwhile. Without /proc, the
/// mapping stays as it is.
void detach_mapping(const std::string& path);

}  // namespace ticketd::store
