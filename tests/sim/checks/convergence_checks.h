// Checks that a cluster recovers within fixed times after all faults have ended.
#pragma once

#include <cstdint>
#include <string>

#include "raft/types.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// The cluster must elect a leader and answer every client, and all members must reach the same
/// state and membership. Then each member must answer every kind of request, and the leader must
/// stay in place.
///
/// Throws a Violation at the first timeout. Nodes whose faults never end (see Minority) are exempt
/// from all checks.
class ConvergenceChecks {
 public:
  explicit ConvergenceChecks(Simulation& simulation);

  /// Call this after Simulation::heal().
  void run();

 private:
  void await_intact_disks();
  void await_leader();
  bool is_sending_snapshot() const;
  void await_answers();
  void stop_workloads();
  Micros catch_up_time() const;
  Micros convergence_timeout() const;
  void await_convergence();
  void await_stable_leader();
  void check_isolated_successor();
  /// Returns true if there is a leader that has no permanent faults (see Minority).
  bool has_healthy_leader() const;
  /// Like has_healthy_leader(), but the leader must also have committed an entry of its term.
  bool has_serving_leader() const;
  std::string describe_problems() const;
  std::string describe_problems(const Process& process) const;
  std::string describe_member_problem(const Process& process) const;
  bool can_learn_of_removal(const Process& process) const;
  bool has_process(raft::MemberId member) const;

  Simulation& simulation_;
  Micros healed_at_;
};

/// Waits until every queue, weight and reservation of each healthy member is back at zero. A count
/// that has drifted would reach its limit one day, and refuse requests for no reason. Requires that
/// the clients have stopped.
void await_empty_members(Simulation& simulation);

}  // namespace ticketd::sim
