// Checks the resource limits of this process that matter for a database.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace ticketd::store {

/// Fails if a resource limit prevents this process from creating a file as large as the map, or
/// from mapping it. Without this check, a file size limit would go unnoticed until the file reached
/// it, and would then look like a disk failure.
Status check_limits(std::uint64_t map_bytes);

}  // namespace ticketd::store
