#include "tests/sim/run.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <vector>

#include "replica/replica.h"
#include "services/ticket/records.h"
#include "tests/sim/checks/probes.h"
#include "tests/sim/checks/recovery_check.h"
#include "tests/sim/events.h"
#include "tests/sim/shrink.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

std::uint64_t trace_of(const Plan& plan) {
  Simulation simulation(plan);
  simulation.run();
  return simulation.trace_hash();
}

TEST_CASE("a seed always gives the same run, and different seeds give different runs") {
  Overrides short_runs;
  short_runs.operations = 300;
  short_runs.time_ms = 30'000;
  std::vector<std::uint64_t> traces;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const Plan plan = draw_plan(seed, short_runs);
    CAPTURE(seed);
    traces.push_back(trace_of(plan));
    CHECK(trace_of(plan) == traces.back());
  }
  std::sort(traces.begin(), traces.end());
  CHECK(std::unique(traces.begin(), traces.end()) == traces.end());
}

TEST_CASE("a corrupted record is detected") {
  Overrides calm;
  calm.calm = true;
  calm.operations = 50;
  Simulation simulation(draw_plan(1, calm));
  simulation.events.after(
      1'000'000, [&] { simulation.process(1).disk().state().put("s", std::string(8, '\7')); });
  CHECK_THROWS_AS(simulation.run(), Violation);
}

TEST_CASE("with medium or low durability, only power cuts lose acknowledged data") {
  Overrides cuts;
  cuts.faults = FaultSet();
  cuts.faults->set(Fault::kCrashes, true);
  cuts.faults->set(Fault::kPowerCuts, true);
  cuts.voters = 5;
  cuts.operations = 1'000;
  Statistics met;
  for (std::uint64_t seed = 1; met.power_cuts_felt == 0; ++seed) {
    REQUIRE(seed <= 20);
    Simulation simulation(draw_plan(seed, cuts));
    CHECK(simulation.knobs.durability != Durability::kHigh);
    simulation.run();
    met += simulation.statistics;
  }
  CHECK(met.power_cuts >= met.power_cuts_felt);
  CHECK(met.crashes > met.power_cuts);
  cuts.faults->set(Fault::kPowerCuts, false);
  CHECK(Simulation(draw_plan(1, cuts)).knobs.durability == Durability::kHigh);
}

TEST_CASE("the permanent loss of a majority is a violation") {
  Overrides calm;
  calm.calm = true;
  calm.operations = 20;
  Simulation simulation(draw_plan(1, calm));
  for (const std::uint32_t process : {1U, 2U}) {
    simulation.events.after(1'000'000, [&simulation, process] {
      simulation.process(process).crash();
      simulation.operators.mark_lost(simulation.process(process).durable().member());
      simulation.process(process).replace_disk();
    });
  }
  CHECK_THROWS_AS(simulation.run(), Violation);
}

TEST_CASE("a third of the runs enable only three to eight kinds of faults") {
  unsigned few = 0;
  for (std::uint64_t seed = 1; seed <= 3'000; ++seed) {
    const FaultSet faults = draw_plan(seed).faults;
    unsigned count = 0;
    for (std::size_t i = 0; i < kFaults; ++i) count += faults.has(static_cast<Fault>(i));
    few += count >= 3 && count <= 8;
  }
  CHECK(few > 900);
  CHECK(few < 1'200);
}

TEST_CASE("the longest fault outlasts the time limits of the checks") {
  for (std::uint64_t seed = 1; seed <= 1'000; ++seed) {
    const Plan plan = draw_plan(seed);
    const Knobs knobs = draw_knobs(plan);
    // The checks are periodic, so they may notice a violation an election timeout late.
    const Micros observed = Faults::longest(plan, knobs) - knobs.raft.election_timeout_max;
    CAPTURE(seed);
    CHECK(observed > LivenessChecks::timeout(knobs));
    CHECK(observed > knobs.request_timeout);
    for (std::size_t i = 0; i < workload_types().size(); ++i) {
      if (plan.workload_clients[i] > 0) CHECK(observed > workload_types()[i].timeout(knobs));
    }
  }
}

TEST_CASE("a drill fails if a leadership transfer takes too long") {
  Overrides overrides;
  overrides.faults.emplace().set(Fault::kTransfers, true);
  overrides.voters = 3;
  overrides.operations = 50;
  overrides.learners = 0;
  overrides.workload_clients.fill(0U);
  for (const bool slow : {false, true}) {
    Simulation simulation(draw_plan(1, overrides));
    std::function<void()> slow_down = [&] {
      if (simulation.healed()) simulation.knobs.write_min = simulation.knobs.write_max = 20'000;
      simulation.events.after(1'000, slow_down);
    };
    if (slow) {
      slow_down();
      CHECK_THROWS_AS(simulation.run(), Violation);
    } else {
      simulation.run();
    }
    CHECK(simulation.statistics.drills == (slow ? 1 : 2));  // the second checks availability
  }
}

// --- Liveness, and disks that may be lost --------------------------------------------------------

namespace {

Plan calm_plan(unsigned voters, std::uint64_t operations) {
  Overrides calm;
  calm.calm = true;
  calm.voters = voters;
  calm.operations = operations;
  return draw_plan(1, calm);
}

}  // namespace

TEST_CASE("a leader with a healthy majority must serve requests") {
  // The leader refuses changes while two voters report low space. That is a violation unless the
  // liveness checks were told about the low space.
  for (const bool excused : {false, true}) {
    Simulation simulation(calm_plan(3, 60));
    simulation.events.after(5'000'000, [&] {
      for (Process* low : {&simulation.process(1), &simulation.process(2)}) {
        low->disk().set_space(true, false);
        if (excused) simulation.liveness.space_is_low_until(*low, 60'000'000);
        simulation.events.after(40'000'000, [low] { low->disk().heal(); });
      }
    });
    CAPTURE(excused);
    if (excused) {
      CHECK_NOTHROW(simulation.run());
      CHECK(simulation.statistics.liveness_checks > 0);
    } else {
      CHECK_THROWS_AS(simulation.run(), Violation);
    }
  }
}

TEST_CASE("a cluster that serves only small requests fails the liveness checks") {
  Plan plan = calm_plan(3, 60);
  plan.faults.set(Fault::kWrongMtu, true);
  Simulation simulation(plan);
  for (const auto& each : simulation.processes()) {
    simulation.network.uplink(each->index()).has_wrong_mtu = true;
  }
  simulation.liveness.begin();
  CHECK_THROWS_WITH_AS(simulation.run_for(60 * kSecond), doctest::Contains("a large request"),
                       Violation);
}

TEST_CASE("a large request takes one round trip, and the time for its bytes") {
  Simulation simulation(calm_plan(2, 1));
  simulation.network.uplink(1) = {.position = 100 * kMillisecond, .bytes_per_second = 100'000};
  simulation.run_for(10 * kSecond);
  Probes probes(simulation, *simulation.leader(), 100'000);
  REQUIRE(simulation.run_until([&probes] { return probes.all_done(); }, 2 * kSecond, 1));
  CHECK(simulation.events.now() > 11'200 * kMillisecond);
  CHECK(simulation.events.now() < 11'400 * kMillisecond);
}

TEST_CASE("a member without a running process is a violation") {
  Simulation simulation(calm_plan(3, 60));
  simulation.events.after(5'000'000, [&] {
    net::JoinCall call;
    call.node = raft::NodeId(77);
    call.join_token = 1;
    call.addresses.peer = "10.9.9.9:9000";
    call.newest_format = raft::kNewestLogFormat;
    simulation.network.client_call(*simulation.leader(), call, 7'000'000, [](const auto&) {});
  });
  CHECK_THROWS_AS(simulation.run(), Violation);
}

TEST_CASE("the simulator does not destroy a disk that a pending removal makes essential") {
  Simulation simulation(calm_plan(5, 1));
  simulation.run_for(3'000'000);
  Process& replaced = simulation.process(4);
  const raft::MemberId before = replaced.durable().member();
  simulation.process(3).pause(7'500'000);  // longer than any request timeout
  simulation.operators.request_removal(simulation.process(3), before, true);
  replaced.crash();
  simulation.faults.replace(replaced);
  simulation.run_for(9'000'000);
  REQUIRE(replaced.up());
  REQUIRE(replaced.durable().member() != before);
  simulation.operators.mark_lost(simulation.process(2).durable().member());
  CHECK_FALSE(simulation.operators.can_lose(simulation.process(1).durable().member()));
  simulation.run_for(9'000'000);  // until the removal has timed out
  CHECK(simulation.operators.can_lose(simulation.process(1).durable().member()));
}

TEST_CASE("the recovery check detects wrong sequence numbers on a disk") {
  Simulation simulation(calm_plan(3, 20));
  simulation.run();
  Process& process = simulation.process(1);
  process.crash();
  DurableState& durable = process.durable();
  durable.store(durable.recover().value().batch);
  CHECK(check_recovery(durable, simulation));
  durable.records[ticket::sequence_key("more")] = ticket::encode_last(7);
  CHECK_THROWS_AS(check_recovery(durable, simulation), Violation);
}

// --- Processes that die, and connections that break ----------------------------------------------

TEST_CASE("a leader's death triggers an immediate election, but a broken connection does not") {
  Simulation simulation(calm_plan(3, 1));
  const auto serves = [&] {
    return simulation.leader() != nullptr && simulation.leader()->replica().node().ready_to_serve();
  };
  REQUIRE(simulation.run_until(serves, 5'000'000));
  Process& leader = *simulation.leader();
  const raft::Term term = leader.replica().node().current_term();
  for (int breaks = 0; breaks < 20; ++breaks) {
    simulation.run_for(1'003'000);
    for (const auto& process : simulation.processes()) {
      simulation.network.close_sessions_to(*process, [](raft::MemberId) { return true; });
    }
  }
  simulation.run_for(1'000'000);
  for (const auto& process : simulation.processes()) {
    CHECK(process->replica().node().current_term() == term);
  }
  leader.crash();
  CHECK(simulation.run_until(serves, 30'000, 1));
}

namespace {

/// Runs a cluster whose leaders keep crashing.
Statistics with_dying_leaders(unsigned drain_permille) {
  Overrides calm;
  calm.calm = true;
  calm.operations = 20;
  const Plan plan = draw_plan(1, calm);
  Knobs knobs = draw_knobs(plan);
  knobs.drain_permille = drain_permille;
  knobs.delay_min = knobs.delay_max = 5'000;  // so that frames are always in transit
  Simulation simulation(plan, knobs, nullptr);
  std::function<void()> strike = [&] {
    if (simulation.healed()) return;
    if (Process* leader = simulation.leader()) simulation.faults.crash_for_a_while(*leader);
    simulation.events.after(1'703'000, strike);
  };
  simulation.events.after(2'000'000, strike);
  simulation.run();
  return simulation.statistics;
}

}  // namespace

TEST_CASE("frames in transit may still arrive after their sender has died") {
  const Statistics drained = with_dying_leaders(1'000);
  CHECK(drained.drained > 0);
  CHECK(drained.after_death > 0);
  const Statistics reset = with_dying_leaders(0);
  CHECK(reset.crashes > 0);
  CHECK(reset.drained == 0);
  CHECK(reset.after_death == 0);
}

TEST_CASE("broken connections between members never leave a request with an unknown outcome") {
  Overrides overrides;
  overrides.faults.emplace().set(Fault::kBreaks, true);
  overrides.voters = 3;
  // A request rarely arrives after its connection broke, so one seed may not reach that case.
  std::uint64_t after_break = 0;
  for (std::uint64_t seed = 1; seed <= 20 && after_break == 0; ++seed) {
    CAPTURE(seed);
    const Plan plan = draw_plan(seed, overrides);
    Knobs knobs = draw_knobs(plan);
    knobs.break_permille = 20;
    knobs.abandon_permille = 1'000;
    knobs.keyed_permille = 0;
    // After a lost reply, a refusal of the whole forwarded call is unknown: see is_verdict().
    knobs.allow_delete = true;
    Simulation simulation(plan, knobs, nullptr);
    simulation.run();
    CHECK(simulation.statistics.repeated > 0);
    CHECK(simulation.statistics.unknown == 0);
    after_break += simulation.statistics.after_break;
  }
  CHECK(after_break > 0);
}

TEST_CASE(
    "while saves keep coming, checkpoints wait for a limited time, except at durability low") {
  const auto checkpoints_in_10_s = [](Durability durability) {
    Overrides calm;
    calm.calm = true;
    calm.operations = 5'000;
    const Plan plan = draw_plan(1, calm);
    Knobs knobs = draw_knobs(plan);
    knobs.think_time_max = 40'000;
    knobs.durability = durability;
    knobs.half_bytes = knobs.checkpoint_bytes = 8 << 20;
    knobs.checkpoint_wait_max = 1'000'000;
    Simulation simulation(plan, knobs, nullptr);
    std::vector<std::uint64_t> counts;
    for (const Micros at : {3'000'000U, 13'000'000U}) {
      simulation.events.after(at, [&] {
        counts.push_back(simulation.process(0).replica().report().status().checkpoints);
      });
    }
    simulation.run();
    return counts.at(1) - counts.at(0);
  };
  const std::uint64_t waiting = checkpoints_in_10_s(Durability::kHigh);
  CHECK(waiting >= 8);
  CHECK(waiting <= 12);
  CHECK(checkpoints_in_10_s(Durability::kLow) >= 60);
}

TEST_CASE("events are ordered by time, then by insertion") {
  Random random(7);
  EventQueue queue;
  std::vector<std::pair<Micros, std::uint32_t>> expected;
  for (std::uint32_t slot = 0; slot < 1'000; ++slot) {
    const Micros at = random.below(100);
    queue.push(
        {.at = at, .process = kNoProcess, .life = 0, .slot = slot, .kind = EventKind::kClient});
    expected.emplace_back(at, slot);
  }
  std::stable_sort(expected.begin(), expected.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  for (const auto& [at, slot] : expected) {
    const Event event = queue.pop();
    CHECK(event.at == at);
    CHECK(event.slot == slot);
  }
  CHECK(queue.empty());
}

TEST_CASE("moment_of finds the moment at which a clock shows a given time, at any clock rate") {
  Random random(3);
  for (int i = 0; i < 1'000; ++i) {
    Clock clock;
    const auto rate = static_cast<std::int64_t>(random.below(100'000)) - 50'000;
    const Micros started = random.below(1'000'000);
    clock.start(random.below(1'000'000'000), started, rate);
    const Micros now = started + random.below(1'000'000'000);
    const raft::Time wanted = clock.at(now) + random.below(10'000'000);
    const Micros moment = clock.moment_of(wanted, now);
    CHECK(clock.at(moment) >= wanted);
    CHECK((moment == now || clock.at(moment - 1) < wanted + 1));
  }
}

TEST_CASE("every fault has a unique name") {
  for (std::size_t i = 0; i < kFaults; ++i) {
    const auto fault = static_cast<Fault>(i);
    CHECK(fault_named(to_string(fault)) == fault);
  }
  CHECK_FALSE(fault_named("lightning").has_value());
}

// --- Shrinking -----------------------------------------------------------------------------------

TEST_CASE("shrinking a plan keeps only what is needed to reproduce the failure") {
  Plan plan;
  plan.faults = FaultSet::all();
  plan.voters = 7;
  plan.learners = 2;
  plan.clients = 20;
  plan.workload_clients[1] = 5;
  plan.operations = 5'000;
  const Attempt attempt = [](const Plan& tried) -> std::optional<Failure> {
    if (!tried.faults.has(Fault::kCrashes) || tried.voters < 3 || tried.operations < 100) {
      return std::nullopt;
    }
    if (!tried.faults.has(Fault::kLoss)) return Failure{"something else", {}};
    return Failure{"broken", 7'500'000};
  };
  const Plan least = shrink(plan, {"broken", {}}, attempt, 2, [](const Plan&) {});
  CHECK(least.faults.names() == "loss,crashes");
  CHECK(least.voters == 3);
  CHECK(least.learners == 0);
  CHECK(least.clients == 1);
  CHECK(least.workload_clients[1] == 0);
  CHECK(least.sequences == 1);
  CHECK(least.operations == 100);
  CHECK(least.time_ms == 7'501);
}

TEST_CASE("failures are compared without the numbers in their messages") {
  const Failure one = failure_in("seed 7: 2.1 leads in term 5\nat 1234 us, reference\nFAILED: x\n");
  const Failure other =
      failure_in("seed 8: 3.17 leads in term 61\nat 99 us, reference\nFAILED: y\n");
  CHECK(one.kind == other.kind);
  CHECK(one.at == 1234);
  const Failure aborted =
      failure_in("raft/state.cpp:48: ENSURE failed: now <= to (2 and 1)\nFAILED (aborted): z\n");
  CHECK(aborted.kind == "raft/state.cpp:48: ENSURE failed: now <= to ");
  CHECK_FALSE(aborted.at.has_value());
}

}  // namespace
}  // namespace ticketd::sim
