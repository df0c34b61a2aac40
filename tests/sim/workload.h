// The interface through which the simulator tests a service. To add a workload:
//
// 1. Follow tests/sim/series or tests/sim/lock. Send requests through Calls (tests/sim/calls.h),
//    which checks that each is answered exactly once and in time, and fails only for a reason. Add
//    request_kinds() to test the service in degraded states.
// 2. Include its header in tests/sim/workload.cpp, and add it to the end of the list there. This
//    gives it the option --NAME-clients, its lines in the statistics, and a part in --shrink.
// 3. List its sources in tests/sim/CMakeLists.txt.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "services/state_machine.h"
#include "tests/sim/checks/totals_checks.h"
#include "tests/sim/plan.h"
#include "tests/sim/request_kind.h"
#include "tests/sim/statistics.h"

namespace ticketd::replica {
struct RecoveryPlan;
struct ReplicaOptions;
struct ServiceOptions;
}  // namespace ticketd::replica

namespace ticketd::sim {

class Drills;
class Process;
class Simulation;

/// The clients, model and checks of one service. The Simulation owns one workload of each type,
/// even if it has no clients. Any function may throw a Violation. A workload draws only from its
/// own stream(), so that it does not change the runs in which it has no clients.
class Workload {
 public:
  virtual ~Workload() = default;

  /// Starts the clients.
  virtual void begin() = 0;
  /// Called once for each committed command of any service, after the ReferenceLog has applied it.
  virtual void committed(const services::Command& command) = 0;
  /// Stops the clients. Called after the faults, once the ticket clients have finished.
  virtual void stop() = 0;
  /// Returns the numbers for WorkloadType::report. Called at the end of the run.
  virtual WorkloadCounts counts() const = 0;

  // --- Optional: during the whole run ------------------------------------------------------------
  /// Sets the service's options before a process starts. `seed` differs for each start.
  virtual void configure(const Process& /*process*/, std::uint64_t /*seed*/,
                         replica::ServiceOptions& /*options*/) const {}
  /// Sets the options that the service uses through its Host, before a process starts.
  virtual void configure_member(const Process& /*process*/,
                                replica::ReplicaOptions& /*options*/) const {}
  /// Called after every event of a process, so it must be fast.
  virtual void after_event() {}
  /// Called once in a few hundred events, for each running process in turn.
  virtual void check_process(Process& /*process*/) const {}
  /// Called after the process's services have been destroyed.
  virtual void process_ended(const Process& /*process*/) {}
  virtual void clock_jumped(Micros /*ahead*/) {}
  /// Checks what `ticketd recover` would make of `state`, which is a copy of a process's disk.
  /// The plan has a --forward of 0.
  virtual void check_recovery(services::StateStore& /*state*/,
                              const replica::RecoveryPlan& /*plan*/) const {}

  /// Adds each number of the service's status and metrics, with its value according to the model.
  /// Must always add the same totals, in the same order.
  virtual void add_totals(const MemberReport& /*report*/, Totals& /*totals*/) const {}
  /// Returns each kind of request of the service, for drills and scenarios.
  virtual RequestKinds request_kinds() { return {}; }

  // --- Optional: after stop(), in this order -----------------------------------------------------
  /// Describes what the cluster has yet to clean up after the stopped clients, or returns an empty
  /// string. The cluster gets time for an election, plus WorkloadType::timeout.
  virtual std::string leftovers() const { return {}; }
  /// Called once the cluster has converged. May run the simulation.
  virtual void check_after_faults() {}
  /// Calls Drills::drill() for each drill of this workload.
  virtual void run_drills(Drills& /*drills*/) {}
  /// Called before a drill cuts all links. The result, unless null, is called after the cut.
  virtual std::function<void()> prepare_isolation(Drills& /*drills*/) { return nullptr; }
};

/// What the simulator knows about a workload outside of a run.
struct WorkloadType {
  /// The name of the service. The workload's option is --NAME-clients.
  std::string_view name;
  /// Must not use the simulation yet, except for its plan, knobs and oracle.
  std::unique_ptr<Workload> (*make)(Simulation& simulation, unsigned clients) = nullptr;
  /// The longest time for which a check waits during faults. Some faults last longer than this.
  Micros (*timeout)(const Knobs& knobs) = nullptr;
  /// The workload's lines in the statistics. Each {} stands for the next of its counts().
  std::string_view report;
  /// Returns the number of clients for a seed.
  unsigned (*draw_clients)(std::uint64_t seed) = nullptr;

  std::string option() const { return "--" + std::string(name) + "-clients"; }
};

/// Use this as WorkloadType::make.
template <class Subclass>
std::unique_ptr<Workload> make_workload(Simulation& simulation, unsigned clients) {
  return std::make_unique<Subclass>(simulation, clients);
}

/// Returns all workloads. Tickets are not among them: their clients set the pace and the length of
/// a run, and the checks of liveness use their requests.
std::span<const WorkloadType> workload_types();

}  // namespace ticketd::sim
