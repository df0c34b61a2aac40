// Checks what `ticketd recover` would make of a simulated disk.
#pragma once

#include "sim/durable_state.h"
#include "sim/reference_log.h"

namespace ticketd::sim {

/// Plans a new cluster from this disk alone. Throws a Violation unless every sequence resumes after
/// all entries on the disk, even those that the node does not know are committed. Returns false
/// without checking anything if the cluster has not committed all these entries, or has removed the
/// node. Requires that the journal was replayed into the database.
bool check_recovery(const DurableState& durable, const ReferenceLog& reference);

}  // namespace ticketd::sim
