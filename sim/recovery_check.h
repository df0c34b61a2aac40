// Checks what `ticketd recover` would make of a simulated disk.
#pragma once

#include "sim/durable_state.h"
#include "sim/reference_log.h"

namespace ticketd::sim {

/// Plans a new cluster from this disk alone. Throws a Violation unless the planned sequences
/// reflect every entry on the disk, including entries that the node does not know are committed.
/// Skips the check and returns false if the disk has uncommitted entries or the node was removed.
/// Also runs check_lock_recovery(). Requires that the journal was replayed into the database.
bool check_recovery(const DurableState& durable, const ReferenceLog& reference);

}  // namespace ticketd::sim
