// Drills that check the timing guarantees of sessions and znodes.
#pragma once

#include <functional>

namespace ticketd::sim {

class Drills;
class Simulation;
class TreeAudit;
class TreeModel;

/// Checks that a session lasts while its client pings, also with slow links and disks. It must
/// expire 1.25 to 1.5 session timeouts after the last message. The range allows for clock drift,
/// for up to 100 ms of rounding, and for the leader checking only every 200 ms.
void check_session_timing(Simulation& simulation, Drills& drills);

/// Lets a session's client fall silent or disconnect. A new connection with another timeout, or a
/// new leader, may then restart the timeout. Checks that the session ends neither early nor late.
void check_session_endings(Simulation& simulation, Drills& drills, const TreeAudit& audit);

/// Checks that the leader deletes all expired znodes, even if they fill several pages. The leader
/// sweeps once a minute, so a znode may remain for up to a minute after it expires.
void await_sweep(Simulation& simulation, Drills& drills, const TreeModel& model);

/// Opens a session. Call the result once all links are cut. It checks that the member disconnects
/// its client after half the session timeout.
std::function<void()> prepare_isolated_session(Drills& drills);

}  // namespace ticketd::sim
