// Checks the cluster that `ticketd recover` would create from a simulated disk.
#pragma once

#include "tests/sim/node/durable_state.h"

namespace ticketd::sim {

class Simulation;

/// Simulates `ticketd recover` on this disk, and throws a Violation unless the recovered sequences
/// reflect every log entry, including entries past the node's commit index. Also runs
/// Workload::check_recovery().
///
/// Skips the check and returns false if the node was removed, or has entries that the cluster has
/// not committed. The journal must already be replayed into the database.
bool check_recovery(const DurableState& durable, const Simulation& simulation);

}  // namespace ticketd::sim
