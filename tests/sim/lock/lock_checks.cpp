#include "tests/sim/lock/lock_checks.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/random.h"
#include "base/text/format.h"
#include "replica/replica.h"
#include "services/lock/locks.h"
#include "tests/sim/difference.h"
#include "tests/sim/lock/lock_calls.h"
#include "tests/sim/lock/lock_model.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Time to live of a probe's lock. It must exceed the time to live of every client's lock, and the
/// time that a member needs to catch up after the faults.
constexpr std::uint64_t kProbeTtlMs = 10'000;
constexpr Micros kRetryDelay = 100'000;
/// Time limit for serving all probes. A probe may have to wait for queued requests of stopped
/// clients. It may also be refused for 10 s after a member has reported low disk space.
constexpr Micros kServedTimeout = 60'000'000;
/// Time limit for all locks to expire. It covers a probe's time to live and a leader change.
constexpr Micros kExpiredTimeout = 20'000'000;
/// Time limit for a member to load its table.
constexpr Micros kLoadedTimeout = 10'000'000;

std::vector<services::Record> lock_records(const services::StateStore& state) {
  return state.list({std::string(lock::kLockPrefix), "", lock::kPageMax});
}

// --- After the faults ----------------------------------------------------------------------------

bool is_healthy(Simulation& simulation, const Process& process) {
  return process.up() && !simulation.minority.includes(process) && simulation.is_member(process) &&
         simulation.is_reachable(process);
}

/// Waits for a contended lock at one member, and then releases it. The timeout is practically
/// infinite, so the probe hangs if the member misses the grant.
struct Probe : std::enable_shared_from_this<Probe> {
  Probe(Simulation& the_simulation, LockCalls& the_calls, Process& the_process)
      : simulation(the_simulation), calls(the_calls), process(the_process) {}

  void ask() {
    if (!process.up()) return ask_after(kRetryDelay);
    const std::string owner = formatted("probe-{}", process.index());
    const auto call = std::make_shared<LockCall>();
    call->request = lock::Take{"job-0", owner, kProbeTtlMs, lock::kWaitMsMax};
    if (number != 0) call->request = lock::Release{"job-0", owner, number};
    call->done = [self = shared_from_this()](const lock::Answer& answer) {
      const auto* outcome = std::get_if<lock::Outcome>(&answer);
      if (outcome == nullptr) return self->ask_after(kRetryDelay);
      self->is_done = self->number != 0;
      self->number = outcome->locks.at(0).number;
      if (!self->is_done) self->ask_after(0);
    };
    calls.send(process, call);
  }
  void ask_after(Micros delay) {
    simulation.events.after(delay, [self = shared_from_this()] { self->ask(); });
  }

  Simulation& simulation;
  LockCalls& calls;
  Process& process;
  std::uint64_t number = 0;
  bool is_done = false;
};

void await_probes(Simulation& simulation, LockCalls& calls, const LockModel& model) {
  std::vector<std::shared_ptr<Probe>> probes;
  for (const auto& process : simulation.processes()) {
    if (!is_healthy(simulation, *process)) continue;
    probes.emplace_back(std::make_shared<Probe>(simulation, calls, *process))->ask_after(0);
  }
  const auto all_served = [&] {
    std::erase_if(probes, [&simulation](const auto& probe) {
      return probe->is_done || !is_healthy(simulation, probe->process);
    });
    return probes.empty();
  };
  if (simulation.run_until(all_served, kServedTimeout)) return;
  const ReferenceLog& reference = simulation.oracle.reference;
  fail("a waiter at process ", probes.front()->process.index(),
       " is not served after the end of the faults: ",
       text_of(model.view("job-0", reference.last().value)));
}

void await_expiry(Simulation& simulation, const LockModel& model) {
  const ReferenceLog& reference = simulation.oracle.reference;
  std::vector<lock::View> expiring;
  const auto all_expired = [&] {
    expiring = model.held(reference.last().value);
    std::erase_if(expiring, [](const lock::View& view) { return view.expires_us == 0; });
    return expiring.empty();
  };
  if (simulation.run_until(all_expired, kExpiredTimeout)) return;
  fail(text_of(expiring.front()), " does not expire after the end of the faults");
}

bool table_equals_records(Process& process) {
  lock::Table expected;
  for (const auto& [key, value] : lock_records(process.replica().state())) {
    const std::string name = key.substr(lock::kLockPrefix.size());
    expected.update(lock::summary_of(name, lock::decode_lock(value).value()));
  }
  // Also compare the locks that each table would clean up in the far future. These are all locks
  // that are free or have an expiry time.
  constexpr std::uint64_t kNever = std::numeric_limits<std::int64_t>::max();
  const lock::Table& table = process.service<lock::Locks>().table();
  return table.list({}).locks == expected.list({}).locks && table.waiting() == expected.waiting() &&
         table.sweep(kNever, 0).names == expected.sweep(kNever, 0).names;
}

// --- Recovery ------------------------------------------------------------------------------------

/// Returns the outcome of the entry's first request.
lock::Outcome apply_entry(services::StateStore& state, const std::string& entry) {
  lock::BatchCommand command(lock::decode_batch(entry).value());
  state.apply(state.position().index + 1, state.position().term, &command);
  return command.effects().outcomes.at(0);
}

}  // namespace

void check_lock_table(Process& process, const LockModel& model) {
  const std::uint64_t applied = process.replica().position().index.value;
  const lock::Table& table = process.service<lock::Locks>().table();
  std::size_t waiting = 0;
  for (const lock::View& view : table.list({}).locks) {
    waiting += view.waiting;
    const lock::View expected = model.view(view.name, applied);
    if (view == expected) continue;
    fail("process ", process.index(), " has ", text_of(view), " in its table after entry ", applied,
         ": ", difference(view, expected));
  }
  require(table.waiting() == waiting, "process ", process.index(), " counts ", table.waiting(),
          " waiters, but its locks have ", waiting);
}

void check_locks_after_faults(Simulation& simulation, LockCalls& calls, const LockModel& model) {
  // Skip the checks if no lock was ever granted, for example because the log format is too old.
  if (model.last_number() == 0) return;
  await_probes(simulation, calls, model);
  await_expiry(simulation, model);
  for (const auto& process : simulation.processes()) {
    const auto is_loaded = [&] {
      return !is_healthy(simulation, *process) || table_equals_records(*process);
    };
    require(simulation.run_until(is_loaded, kLoadedTimeout), "process ", process->index(),
            ": the in-memory lock table differs from the stored locks");
  }
}

void check_lock_recovery(services::StateStore& state, const LockModel& model) {
  if (model.last_number() == 0) return;
  const services::Position before = state.position();
  // Sometimes recover with a wall clock of 0, as if it was never set. Recovery supports this only
  // if the state contains a lock number. In all other runs, the clock is ahead of all lock numbers.
  const bool is_clock_wrong = state.find(lock::kNumberKey) && before.index.value % 2 == 0;
  const std::uint64_t wall_clock_ms = is_clock_wrong ? 0 : model.last_number() / 1'000 + 1;
  const services::Resumed resumed{before.time_us, wall_clock_ms};
  std::vector<services::Record> records = lock_records(state);
  if (const auto number = state.find(lock::kNumberKey)) {
    records.push_back({std::string(lock::kNumberKey), *number});
  }
  for (const std::string& entry : lock::StateMachine().recovery(records, resumed)) {
    apply_entry(state, entry);
  }
  LockModel recovered = model.recovered(before.index.value);
  recovered.wall_clock_ms = wall_clock_ms;
  const auto ask = [&](const lock::Request& request) {
    const lock::Outcome outcome =
        apply_entry(state, encode(lock::Batch{before.time_us, wall_clock_ms, {request}}));
    recovered.apply(request, outcome);
    return outcome.locks.at(0);
  };
  Random random(before.index.value);
  for (const lock::View& held : model.held(before.index.value)) {
    lock::View view = ask(lock::Renew{held.name, held.owner, held.number, 1});
    for (int left = 2; left > 0; --left) {
      const std::string owner = random.chance(3, 4) ? held.owner : "other";
      const std::uint64_t ttl_ms = random.between(1, kProbeTtlMs);
      const lock::Step put{held.name, view.number, view.expires_us, lock::Step::Action::kPut,
                           owner,     ttl_ms};
      const std::vector<lock::Request> requests{
          lock::Take{held.name, owner, ttl_ms}, lock::Take{held.name, owner, ttl_ms, ttl_ms},
          lock::Renew{held.name, owner, view.is_held() ? view.number : held.number, ttl_ms},
          lock::Release{held.name, owner, held.number}, lock::Commit{{put}}};
      view = ask(requests[random.below(requests.size())]);
    }
  }
  ask(lock::Take{"recovered", "owner", 1});  // the model demands a number above all earlier ones
}

}  // namespace ticketd::sim
