// A complete simulated run.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/calls.h"
#include "tests/sim/checks/election_checks.h"
#include "tests/sim/checks/liveness_checks.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/checks/refusal_checks.h"
#include "tests/sim/checks/upgrade_checks.h"
#include "tests/sim/events.h"
#include "tests/sim/faults/faults.h"
#include "tests/sim/faults/minority.h"
#include "tests/sim/faults/operators.h"
#include "tests/sim/node/network.h"
#include "tests/sim/node/process.h"
#include "tests/sim/observer.h"
#include "tests/sim/plan.h"
#include "tests/sim/statistics.h"
#include "tests/sim/ticket/clients.h"
#include "tests/sim/workload.h"

namespace ticketd::sim {

/// A cluster with its clients, operators and faults in virtual time. The plan's seed decides
/// everything that happens.
class Simulation {
 public:
  explicit Simulation(const Plan& plan);
  /// Uses these knobs instead of those that the plan would draw. The observer, if any, must outlive
  /// the simulation.
  Simulation(const Plan& plan, const Knobs& knobs, Observer* observer);
  ~Simulation();

  /// Runs the phase with faults, heals the cluster, and checks that it recovers. Throws a Violation
  /// if a check fails.
  void run();

  /// Processes events for this long.
  void run_for(Micros span);
  /// Processes events until the condition holds. Checks the condition at the beginning and then
  /// after every `events_between` events. Returns false if it does not hold within `span`.
  bool run_until(const std::function<bool()>& condition, Micros span, unsigned events_between = 32);

  Process& process(std::uint32_t index) { return *processes_[index]; }
  const std::vector<std::unique_ptr<Process>>& processes() const { return processes_; }
  Process& add_process(raft::NodeId node);
  /// Returns the running leader with the highest term, or nullptr.
  Process* leader();
  /// Returns a leader of a lower term that has not stepped down yet, or nullptr.
  Process* former_leader();
  /// Returns true if the newest committed configuration contains the process.
  bool is_member(const Process& process) const;
  /// Returns true if the leader and this running process can find each other, directly or through
  /// other members. They cannot if, for example, the process and all the members that it knows have
  /// changed their addresses. An operator then has to help.
  bool is_reachable(const Process& process);
  /// Counts one occurrence of this fault in the statistics, along with the process's state.
  void record_fault(Fault fault, const Process& process);
  /// Ends all faults, except for the permanent ones of Minority.
  void heal();
  bool healed() const { return healed_; }

  /// Adds the number to trace_hash().
  void trace(std::uint64_t number) { trace_ = (trace_ ^ number) * 0x9e3779b97f4a7c15 + 1; }
  /// Number of events so far.
  std::uint64_t steps() const { return steps_; }
  /// Returns a hash of all events so far. Two runs of the same plan have the same hash.
  std::uint64_t trace_hash() const { return trace_ ^ (trace_ >> 32); }
  /// Returns true if log() writes to standard error. The option --trace turns this on.
  bool tells() const { return logs_to_stderr_; }
  void log_to_stderr() { logs_to_stderr_ = true; }
  template <class... Parts>
  void log(const Process& who, const Parts&... parts) const {
    if (!logs_to_stderr_ && observer == nullptr) return;
    const std::string line = (std::ostringstream() << ... << parts).str();
    if (logs_to_stderr_) write_line(who.index(), line);
    if (observer != nullptr) observer->on_log(who, line);
  }
  std::string describe() const;

  const Plan plan;
  Knobs knobs;
  EventQueue events;
  Oracle oracle;
  ElectionChecks election_checks;
  Statistics statistics;
  // Separate random streams, so that an extra random decision in one part of the simulation does
  // not change the other parts.
  Random network_random, disk_random, node_random, fault_random, load_random;
  Network network;
  Clients clients;
  Calls calls;
  /// In the order of workload_types().
  std::vector<std::unique_ptr<Workload>> workloads;
  Operators operators;
  Faults faults;
  Minority minority;
  LivenessChecks liveness;
  RefusalChecks refusals;
  TotalsChecks totals;
  UpgradeChecks upgrades;
  std::uint64_t cluster_id = 0;
  Observer* const observer = nullptr;

 private:
  void bootstrap();
  void step();
  void dispatch(const Event& event);
  void check_quorum(const Process& process);
  void check_leader(const Process& process) const;
  void check_hung_leader(const Process& process) const;
  void write_line(std::uint32_t process, const std::string& line) const;

  std::vector<std::unique_ptr<Process>> processes_;
  bool healed_ = false;
  bool logs_to_stderr_ = false;
  std::uint64_t trace_ = 0;
  std::uint64_t steps_ = 0;
  /// Number of consecutive events without any progress in time.
  std::uint64_t events_at_this_time_ = 0;
};

/// Returns true if the running `process` would dial `other` at its current address.
bool knows_address_of(const Process& process, const Process& other);

}  // namespace ticketd::sim
