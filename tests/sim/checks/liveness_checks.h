// Checks that the cluster serves requests while faults go on.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "raft/types.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Probes;
class Simulation;

/// The cluster must serve requests while a majority of the voters' machines is healthy: running,
/// connected, caught up, and with working disks that have space. That holds whatever the other
/// machines do, even if one of them leads or is being repaired, and during operators' requests.
class LivenessChecks {
 public:
  /// How long the cluster may refuse changes after a member has reported low space. Such a report
  /// stays in effect for 10 s.
  static constexpr Micros kSpaceReportTimeout = 11'000'000;

  /// Time limit for a request, counted from the last fault that affected the majority.
  static Micros timeout(const Knobs& knobs);
  /// Time limit for a request at a follower, whose leader may have to be replaced first.
  static Micros follower_timeout(const Knobs& knobs);

  explicit LivenessChecks(Simulation& simulation);
  ~LivenessChecks();

  /// Sends requests periodically until the simulation heals. Throws a Violation if a
  /// request is not served although the majority was healthy all the time.
  void begin();
  /// Call this when a member's disk becomes low on space. It is not healthy until `moment`, and
  /// for a short time afterwards.
  void space_is_low_until(const Process& process, Micros moment);
  /// Counts the machine as unhealthy until `moment`. The others must serve even if it leads.
  void excuse_until(const Process& process, Micros moment);
  /// Call this when a fault or an operator hits any node.
  void note_fault();
  /// Returns the time since which every request at this process must succeed at its first attempt,
  /// or nullopt. The process, the leader and a majority have then long been healthy and connected.
  std::optional<Micros> steady_since(const Process& process) const;

 private:
  /// Identifies a leader by its process and term.
  struct Leadership {
    std::uint32_t process = 0;
    raft::Term term;
    bool operator==(const Leadership&) const = default;
  };

  void check();
  void note_leader(const Process* leader);
  void note_laggards();
  void cancel_probes();
  std::optional<Micros> healthy_since(const Process& process) const;
  std::optional<Micros> majority_healthy_since(const Process& asked) const;
  std::optional<Micros> linked_since(const Process& one, const Process& other) const;
  bool must_serve(const Process& process, Micros sent) const;

  Simulation& simulation_;
  std::optional<Leadership> leadership_;
  Micros leads_since_ = 0;
  /// By the index of the process.
  std::map<std::uint32_t, Micros> excused_until_;
  Micros last_fault_at_ = 0;
  /// The time of the last check().
  Micros checked_at_ = 0;
  /// committed_ is the commit index at the previous check. lagged_at_ holds the last time that each
  /// process's log was found to be behind committed_. strayed_at_ also counts a process that has
  /// not applied that index, or does not follow the leader.
  raft::Index committed_;
  std::vector<Micros> lagged_at_, strayed_at_;
  /// Requests that were sent to asked_ at asked_at_, and are still pending.
  std::unique_ptr<Probes> probes_;
  Process* asked_ = nullptr;
  Micros asked_at_ = 0;
};

}  // namespace ticketd::sim
