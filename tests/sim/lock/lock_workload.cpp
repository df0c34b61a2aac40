#include "tests/sim/lock/lock_workload.h"

#include "replica/services.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/lock/lock_audit.h"
#include "tests/sim/lock/lock_calls.h"
#include "tests/sim/lock/lock_checks.h"
#include "tests/sim/lock/lock_clients.h"
#include "tests/sim/lock/lock_drills.h"
#include "tests/sim/lock/lock_request_kinds.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

class LockWorkload final : public Workload {
 public:
  LockWorkload(Simulation& simulation, unsigned clients)
      : simulation_(simulation),
        has_clients_(clients > 0),
        audit_(simulation.oracle.reference),
        calls_(simulation, audit_),
        clients_(simulation, clients, calls_, audit_.model()) {
    // Draw limits that are small enough to be reached in some runs.
    Random random = stream(simulation.plan.seed, "limits of locks");
    if (random.chance(1, 2)) options_.records_at_once = random.between(1, 4);
    // Keep the limit above four, because clients may hold four locks that never expire.
    if (random.chance(1, 4)) options_.locks_max = random.between(6, 12);
    if (random.chance(1, 8)) options_.waits_max = random.between(1, 3);
    const lock::Options usual;
    calls_.has_small_limits =
        options_.locks_max != usual.locks_max || options_.waits_max != usual.waits_max;
    if (options_.locks_max == usual.locks_max) audit_.expect_remembered_releases();
  }

  void begin() override { clients_.begin(); }
  void committed(const services::Command& command) override { audit_.committed(command); }
  void stop() override { clients_.stop(); }
  WorkloadCounts counts() const override {
    const LockModel& model = audit_.model();
    return {calls_.outcomes, calls_.refused, calls_.unknown,  model.granted,
            model.served,    model.expired,  clients_.writes, clients_.fenced_writes};
  }

  void configure(const Process& process, std::uint64_t /*seed*/,
                 replica::ServiceOptions& options) const override {
    options.locks = options_;
    options.locks.wall_clock_ms = [&process] { return process.wall_clock_ms(); };
  }
  void after_event() override {
    if (has_clients_) clients_.check_holders();
  }
  void check_process(Process& process) const override { check_lock_table(process, audit_.model()); }
  void clock_jumped(Micros ahead) override { clients_.clock_jumped(ahead); }
  void check_recovery(services::StateStore& state,
                      const replica::RecoveryPlan& /*plan*/) const override {
    check_lock_recovery(state, audit_.model());
  }

  void add_totals(const MemberReport& report, Totals& totals) const override {
    constexpr auto kCounter = Total::Kind::kCounter;
    const LockModel& model = audit_.model();
    const std::vector<lock::View> held = model.held(simulation_.oracle.reference.last().value);
    std::uint64_t waiting = 0, listed = 0;
    for (const lock::View& view : held) waiting += view.waiting;
    for (std::size_t i = 0; i < std::min(held.size(), report.status.locks.size()); ++i) {
      const lock::View& view = held[i];
      const net::HeldLock& line = report.status.locks[i];
      listed += line == net::HeldLock{view.name,          view.owner,          view.text,
                                      view.number,        view.since_ms,       view.waiting,
                                      line.expires_in_ms, view.expires_us == 0};
    }
    totals.push_back(report.metric("ticketd_locks_held", held.size()));
    totals.push_back(report.metric("ticketd_lock_waiters", waiting));
    totals.push_back(report.metric("ticketd_locks_granted_total", model.granted, kCounter));
    totals.push_back(report.metric("ticketd_locks_expired_total", model.expired, kCounter));
    totals.push_back({"held locks in the status", report.status.locks_held, held.size()});
    totals.push_back({"waiters in the status", report.status.lock_waiters, waiting});
    totals.push_back(
        {"locks that the status lists", listed, std::min(held.size(), net::kLocksShownMax)});
  }
  RequestKinds request_kinds() override {
    return has_clients_ && calls_.has_small_limits
               ? RequestKinds{}
               : lock_request_kinds(simulation_, calls_, audit_.model());
  }

  void check_after_faults() override {
    check_locks_after_faults(simulation_, calls_, audit_.model());
  }
  void run_drills(Drills& drills) override {
    drills.drill(has_clients_ && drills.has_room(),
                 [&] { check_lock_timing(simulation_, drills, calls_); });
    drills.drill(has_clients_ && drills.has_room() && !calls_.has_small_limits,
                 [&] { check_leaving_clients(simulation_, drills, calls_); });
    drills.drill(has_clients_ && drills.has_room() && !calls_.has_small_limits,
                 [&] { check_waiting_clients(simulation_, drills, calls_); });
  }

 private:
  Simulation& simulation_;
  const bool has_clients_;
  lock::Options options_;
  LockAudit audit_;
  LockCalls calls_;
  LockClients clients_;
};

unsigned draw_lock_clients(std::uint64_t seed) {
  Random random = stream(seed, "locks");
  return static_cast<unsigned>(random.chance(1, 4) ? random.between(2, 6) : 0);
}

}  // namespace

WorkloadType lock_workload() {
  return {.name = "lock",
          .make = make_workload<LockWorkload>,
          .timeout = [](const Knobs& knobs) { return LockCalls::timeout(knobs, 0); },
          .report =
              "lock requests: {} answered, {} refused, {} unknown\n"
              "  {} locks granted ({} to waiters), {} expired; "
              "writes by lock holders: {} accepted, {} rejected",
          .draw_clients = draw_lock_clients};
}

}  // namespace ticketd::sim
