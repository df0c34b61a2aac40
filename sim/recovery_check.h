// Checks the cluster that `ticketd recover` would create from a simulated disk.
#pragma once

#include "sim/durable_state.h"
#include "sim/reference_log.h"

namespace ticketd::sim {

/// Computes the new cluster that `ticketd recover` would create from this disk alone. Throws a
/// Violation unless its sequences reflect every entry on the disk, even beyond the node's own
/// commit index. Skips the check and returns false if the disk has uncommitted entries or the node
/// was removed. Also runs check_lock_recovery(). Requires that the journal was replayed into the
/// database.
bool check_recovery(const DurableState& durable, const ReferenceLog& reference);

}  // namespace ticketd::sim
