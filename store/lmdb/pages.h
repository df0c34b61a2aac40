// Verifies the pages of an LMDB file. LMDB itself trusts its file, so a damaged page could make it
// crash or overwrite data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"
#include "store/files/file.h"

namespace ticketd::store {

/// Checks the structure of a database file that no process is writing:
///
///  - both meta pages
///  - all pages of the trees: in the file, of the right type, used only once, with sorted records
///  - the counters of the tables
///  - the list of free pages: no duplicates, none in use
///
/// Supports the format of LMDB 0.9 (MDB_DATA_VERSION 1) on little-endian 64-bit machines. The error
/// message is worded to follow "the database ... is damaged: ". `on_progress` is called
/// periodically with the number of pages read and the total.
Status verify_pages(const File& file,
                    const std::function<void(std::uint64_t, std::uint64_t)>& on_progress);

/// Like verify_pages(), but of the log's leaves it checks only what drop_applied_log() needs.
Status verify_pages_except_log(const File& file);
/// Like verify_pages(), but skips the named tables other than the log.
Status verify_log_pages(const File& file);

/// Returns the length of the database, if both meta pages are sound and fit the file. LMDB's own
/// figure is unchecked, and the file may be far longer than the database.
Result<std::uint64_t> verified_length(const File& file);

/// The position of verify_some_pages(): a table, and a key in it.
struct PagesRead {
  std::size_t tables = 0;
  std::string key;
};

/// Like verify_pages(), but reads about `pages` pages from `read` on, and advances it. The file may
/// change between calls, so a table's counters are checked only if one call reads all of it.
/// Returns true after the last page.
Result<bool> verify_some_pages(const File& file, PagesRead& read, std::uint64_t pages);

}  // namespace ticketd::store
