// Checks that the cluster serves requests while faults go on.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "raft/types.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Probes;
class Simulation;

/// A leader must serve requests while it and a majority of the voters are healthy: running,
/// connected, caught up, and with working disks. This also applies during operators' requests and
/// while other nodes have faults.
class LivenessChecks {
 public:
  /// Time limit for a request, counted from the last fault that affected the majority.
  static Micros timeout(const Knobs& knobs);

  explicit LivenessChecks(Simulation& simulation);
  ~LivenessChecks();

  /// Sends requests to the leader periodically until the simulation heals. Throws a Violation if a
  /// request is not served although the majority was healthy all the time.
  void begin();
  /// Call this when a member's disk becomes low on space. The cluster may refuse changes until
  /// `moment`, and for a short time afterwards.
  void space_is_low_until(Micros moment);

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
  std::optional<Micros> majority_healthy_since(const Process& leader) const;

  Simulation& simulation_;
  std::optional<Leadership> leadership_;
  Micros leads_since_ = 0;
  Micros refused_until_ = 0;
  /// committed_ is the commit index at the previous check. lagged_at_ holds the last time that each
  /// process's log was found to be behind committed_.
  raft::Index committed_;
  std::vector<Micros> lagged_at_;
  /// Requests that were sent at asked_at_ and are still pending.
  std::unique_ptr<Probes> probes_;
  Micros asked_at_ = 0;
};

}  // namespace ticketd::sim
