// Checks the members' locks during and after the faults.
#pragma once

#include "services/state_store.h"

namespace ticketd::sim {

class LockCalls;
class LockModel;
class Process;
class Simulation;

// All functions throw a Violation if a check fails.

/// Checks that each lock in the member's table matches the log at its applied index. The table
/// may lack locks, because the member may still be loading it.
void check_lock_table(Process& process, const LockModel& model);

/// Checks that each member serves a waiter, that all locks with a time to live expire, and that
/// each member's lock table matches its records. Call this after the faults, once the cluster has
/// converged and the clients have stopped.
void check_locks_after_faults(Simulation& simulation, LockCalls& calls, const LockModel& model);

/// Simulates `ticketd recover` for the locks in `state`, which may lag behind `model`. Checks that
/// the recovered cluster never confirms or reissues an old lock number, and has no old waiters.
void check_lock_recovery(services::StateStore& state, const LockModel& model);

}  // namespace ticketd::sim
