// Checks that the cluster activates a log format neither too early nor too late.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "raft/entry.h"
#include "raft/log_format.h"
#include "raft/types.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// A leader may activate a format only if all members, learners too, have reported that they
/// support it. With Knobs::upgrade_after, they must have done so for that long without a break. A
/// member that goes back to its earlier release starts the wait again.
///
/// The oldest written format needs no wait, and must come before any command and any change of
/// the members. Owned by the Simulation.
class UpgradeChecks {
 public:
  explicit UpgradeChecks(Simulation& simulation) : simulation_(simulation) {}

  /// Call this when a process receives a member's status.
  void heard(const Process& listener, raft::MemberId sender, raft::LogFormat newest_format);
  /// Call this for each entry that a process saves, in the order of its log.
  void saving(const Process& process, const raft::Entry& entry) const;
  /// Call this after every event of a process. Throws a Violation if it has not waited long enough.
  void observed(const Process& process);

 private:
  struct Observation {
    std::uint32_t life = 0;
    bool leads = false;
    raft::LogFormat format = 0;
    /// The value of Process::elapsed() at which the wait began, at the earliest.
    Micros wait_began = 0;
    /// The newest format in the last status of each other member.
    std::map<raft::MemberId, raft::LogFormat> newest_formats{};
  };

  Observation& observation_of(const Process& process);

  Simulation& simulation_;
  std::map<std::uint32_t, Observation> observations_;
  /// Since when each listener has heard only of an earlier release from a sender.
  std::map<std::pair<std::uint32_t, raft::MemberId>, Micros> old_since_;
};

}  // namespace ticketd::sim
