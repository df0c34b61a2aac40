// Checks the resource limits of this process that matter for a database.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace ticketd::store {

/// Fails if a resource limit prevents this process from creating a file as large as the map, or
/// from mapping it. Without this check, a file size limit would go unnoticed until the file reached
/// it, and would then look like a disk failure.
Status check_limits(std::uint64_t map_bytes);

/// Returns the size to which LMDB's file may grow if log and state are limited to `map_bytes`.
///
/// A transaction copies each page that it changes, and the old page is reusable only two
/// transactions later. Writes that add no data, such as renewals of locks, can change every page.
/// So checkpoints need room for two more copies of the database. The file grows only if no free
/// page is left in it.
std::uint64_t file_bytes_max(std::uint64_t map_bytes);

}  // namespace ticketd::store
