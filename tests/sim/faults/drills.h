// Drills: each one injects a single fault or request into an idle, healthy cluster, and checks the
// visible result.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "raft/configuration.h"
#include "tests/sim/checks/probes.h"
#include "tests/sim/faults/partition.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;
struct Condition;

/// A drill injects one fault and keeps it active until the check is over. Random faults overlap and
/// may end before a bug shows, so drills allow stricter checks. For example, a drill can require
/// the cluster to serve requests while the leader stays faulty. It can also check that an event
/// happens neither too early nor too late.
///
/// A drill starts with the state and settings left by the run, and uses only the kinds of faults
/// and clients in the run's plan. ConvergenceChecks runs the drills after its other checks.
class Drills {
 public:
  /// `await_convergence` runs the simulation until all nodes agree on state and membership.
  Drills(Simulation& simulation, std::function<void()> await_convergence);

  /// Runs the drills, unless a node is still faulty or runs an older release. Throws a Violation if
  /// a drill fails.
  void run();

  // --- For the drills of workloads ---------------------------------------------------------------
  /// Time limit for steps that must not wait for a timer. It allows for 250 messages or disk
  /// operations of 40 us each. It is shorter than any heartbeat interval, so a node that waits for
  /// the next heartbeat fails the drill.
  static constexpr Micros kAtOnce = 10'000;

  /// The shortest and the longest real time in which a node's clock advances by `span`. Clocks
  /// drift by up to 5%.
  static constexpr Micros shortest(Micros span) { return span - span / 16; }
  static constexpr Micros longest(Micros span) { return span + span / 16; }

  /// The earliest and the latest moment for an event, counted from the start of a wait.
  struct Window {
    Micros earliest = 0;
    Micros latest = 0;
  };

  /// If `is_enabled`, waits until the cluster has recovered from the last drill, and runs `action`.
  void drill(bool is_enabled, const std::function<void()>& action);
  /// Runs the simulation until the event has happened, and checks that it falls into the window.
  void await(std::string_view event, Window window, const std::function<bool()>& has_happened);
  /// Runs `action` while messages and writes take as long as they may without harm.
  void while_slow(const std::function<void()>& action);
  /// Transfers leadership, and waits for the new leader. Returns false if the run has no transfers.
  bool move_leadership();
  /// Returns false if a request may be refused just because another one is pending.
  bool has_room() const;
  Process& random_process();
  Random& random() { return random_; }

 private:
  /// Time limit for steps that have no guaranteed duration. It covers the worst case: a hung
  /// request (6 s), a lost request (6 s), elections (8 s), and a lost snapshot chunk (20 s). A
  /// generous limit is safe, because the fault stays active until the drill ends.
  static constexpr Micros kDefaultTimeout = 60'000'000;
  /// Longer than any drill.
  static constexpr Micros kUntilHealed = 3'600'000'000;

  // Defined in drills.cpp.
  bool is_converged() const;
  bool settle();
  void require_equal_statuses();
  void require_true_totals();
  void require_service(std::string_view fault, const std::vector<Process*>& healthy,
                       Probes::Kinds kinds = Probes::Kinds::kAll);
  const raft::Configuration& configuration() const;
  /// Returns the running processes, except for those in `without`.
  std::vector<Process*> running(const std::vector<Process*>& without = {}) const;
  /// Returns the links from and to these processes.
  Cuts links_of(const std::vector<Process*>& processes) const;
  void cut(const Cuts& cuts);
  void heal(const Cuts& cuts);

  // Defined in drills_leader.cpp.
  void await_successor(raft::Term term, Window window);
  void replace_leader(Micros latest, const std::function<void(Process&)>& cause);
  Micros election_time_limit() const;
  void transfer_leadership();
  void stop_leader();
  void kill_leader();
  void cut_off_leader();
  void hang_leader();
  void hang_successor();
  void kill_full_leader();
  void cut_all_links();

  // Defined in drills_conditions.cpp.
  void check_availability();
  Condition space_is_low();
  Condition member_is_cut_off();
  Condition member_is_stalled();
  Condition joiner_is_stalled();
  Condition leadership_moves();
  Condition leaders_restart();
  Condition leader_is_dead();
  Condition other_cluster_is_met();
  Condition all_is_slow();
  void request_transfer(std::optional<raft::NodeId> target);

  // Defined in drills_machines.cpp.
  Micros longest_wait(const std::vector<Process*>& asked, Micros span);
  void readmit(Process& process);
  void begin_repair(Process& process);
  void one_machine_is_bad();
  void all_disks_are_slow();

  // Defined in drills_networks.cpp.
  void network_drill(bool is_enabled, void (Drills::*action)());
  void require_no_election(std::string_view cause, const std::function<void()>& action);
  void send_large_request(Process& asked, std::size_t bytes);
  void require_large_request(Process& asked);
  Process& random_follower();
  void all_links_are_thin();
  void one_network_is_bad();
  void leader_is_far();
  void learner_is_far();
  void require_elections_to_end(const Cuts& cuts);
  void followers_are_divided();

  // Defined in drills_operators.cpp.
  void request_impossible_join();
  void request_conflicting_changes();

  Simulation& simulation_;
  const std::function<void()> await_convergence_;
  Random random_;
};

}  // namespace ticketd::sim
