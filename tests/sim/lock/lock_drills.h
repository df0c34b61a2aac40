// Drills that check the timing guarantees of locks. All throw a Violation if a check fails.
#pragma once

namespace ticketd::sim {

class Drills;
class LockCalls;
class Simulation;

/// Checks the timing of a lock whose holder never releases it. The first waiter must time out
/// before the lock expires, and the second waiter must get the lock when it expires.
void check_lock_timing(Simulation& simulation, Drills& drills, LockCalls& calls);

/// Checks that a waiter and a long poll end within a second, whenever their clients disconnect.
void check_leaving_clients(Simulation& simulation, Drills& drills, LockCalls& calls);

/// Holds a lock on an idle cluster while a waiter and long polls wait at random members. Checks
/// that each kind of read shows the time that is left, and that the log's time stays recent. Nobody
/// may be answered until the lock changes hands in a random way, and then all must be at once.
void check_waiting_clients(Simulation& simulation, Drills& drills, LockCalls& calls);

}  // namespace ticketd::sim
