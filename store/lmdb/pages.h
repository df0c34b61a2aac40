// Verifies the pages of an LMDB file. LMDB itself trusts its file, so a damaged page could make it
// crash or overwrite data.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"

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
Status verify_pages(const std::string& path,
                    const std::function<void(std::uint64_t, std::uint64_t)>& on_progress);

}  // namespace ticketd::store
