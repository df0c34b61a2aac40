// Drills: single events in an idle, healthy cluster, judged from outside.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "raft/configuration.h"
#include "sim/partition.h"
#include "sim/plan.h"
#include "sim/probes.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// While random faults overlap, a check must allow for all of them, and a cluster can pass it by
/// waiting for a fault to end. A drill has only one cause, and its fault lasts until the check is
/// over. So it can demand service from a cluster whose leader stays sick, and can give an earliest
/// and a latest moment for each promise about time.
///
/// Drills begin with the state and the settings that the run has left, and use only the faults and
/// the clients of its plan. ConvergenceChecks runs them last.
class Drills {
 public:
  /// `await_convergence` runs the simulation until all nodes agree on state and membership.
  Drills(Simulation& simulation, std::function<void()> await_convergence);

  /// Does nothing if a node is still in trouble, or runs an earlier release. Throws a Violation if
  /// a drill fails.
  void run();

 private:
  /// The time limit for something that needs no timer. A message or a disk operation takes at most
  /// 40 us during drills, so this allows 250 of them in a row. It is less than the shortest
  /// heartbeat interval, so waiting for the next heartbeat may exceed it.
  static constexpr Micros kAtOnce = 10'000;
  /// The time limit where nothing exact is promised. The longest chain of timeouts is a request
  /// that hangs and one that is lost (6 s each), elections (8 s), and a lost chunk of a snapshot
  /// (20 s). A fault lasts until its drill ends, so a generous limit hides no bug.
  static constexpr Micros kPatience = 60'000'000;

  /// The shortest and the longest real time in which a node's clock advances by `span`. Clocks
  /// drift by up to 5%.
  static constexpr Micros shortest(Micros span) { return span - span / 16; }
  static constexpr Micros longest(Micros span) { return span + span / 16; }

  /// The earliest and the latest moment for an event, counted from the start of a wait.
  struct Window {
    Micros earliest = 0;
    Micros latest = 0;
  };

  // drills.cpp
  bool is_whole() const;
  bool settle();
  void drill(bool is_enabled, void (Drills::*action)());
  void await(std::string_view event, Window window, const std::function<bool()>& has_happened);
  void demand_service(std::string_view trouble, const std::vector<Process*>& healthy,
                      Probes::Kinds kinds = Probes::Kinds::kAll);
  const raft::Configuration& configuration() const;
  /// Returns the running processes, except for those in `without`.
  std::vector<Process*> running(const std::vector<Process*>& without = {}) const;
  Process& pick();
  /// Returns the links from and to these processes.
  Cuts links_of(const std::vector<Process*>& processes) const;
  void cut(const Cuts& cuts);
  void heal(const Cuts& cuts);

  // drills_leader.cpp
  void await_successor(raft::Term term, Window window);
  void replace_leader(Micros latest, const std::function<void(Process&)>& cause);
  Micros elections() const;
  void transfer_leadership();
  void stop_leader();
  void kill_leader();
  void cut_off_leader();
  void hang_leader();
  void hang_successor();
  void kill_full_leader();

  // drills_clients.cpp
  void time_lock();
  void time_session();
  void await_sweep();
  void isolate_everybody();

  // drills_operators.cpp
  void request_impossible_join();
  void request_conflicting_changes();

  Simulation& simulation_;
  const std::function<void()> await_convergence_;
  Random random_;
};

}  // namespace ticketd::sim
