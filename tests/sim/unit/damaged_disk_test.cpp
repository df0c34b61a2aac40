// What the simulator demands of a node that starts on a damaged disk.
#include <doctest/doctest.h>

#include <functional>
#include <memory>

#include "tests/sim/run.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

/// Returns a simulation whose only fault is a crash of process 1. `damage` modifies that process's
/// disk before the restart.
std::unique_ptr<Simulation> crashed(const std::function<void(DurableState&)>& damage) {
  Overrides calm;
  calm.calm = true;
  calm.operations = 20;
  auto simulation = std::make_unique<Simulation>(draw_plan(1, calm));
  Simulation& running = *simulation;
  running.events.after(6'000'000, [&running, damage] {
    Process& process = running.process(1);
    process.crash();
    damage(process.durable());
    running.operators.restart(process);
  });
  return simulation;
}

constexpr DurableState::RotPosition kFileHeader{20, true};

TEST_CASE("a node with a corrupt journal rejoins with an empty disk") {
  Simulation* running = nullptr;
  const auto simulation = crashed([&](DurableState& durable) {
    durable.rot(kFileHeader, 3);
    running->operators.mark_lost(durable.member());
  });
  running = simulation.get();
  CHECK_NOTHROW(simulation->run());
  CHECK(simulation->statistics.rot_found == 1);
  CHECK(simulation->statistics.joins == 1);
}

TEST_CASE("a node must reject its journal if and only if the journal is corrupt") {
  CHECK_THROWS_AS(crashed([](DurableState& durable) {
                    durable.rot(kFileHeader, 3);
                    durable.has_bit_rot = false;
                  })->run(),
                  Violation);
  CHECK_THROWS_AS(crashed([](DurableState& durable) { durable.has_bit_rot = true; })->run(),
                  Violation);
}

TEST_CASE("a node must find damage in its state table if and only if there is some") {
  // Only a starting node reads the first row, which belongs to a segment.
  const auto lose_row = [](DurableState& durable) {
    durable.records.erase(durable.records.begin());
  };
  const auto simulation = crashed([&](DurableState& durable) {
    durable.intact_records = durable.records;
    lose_row(durable);
  });
  CHECK_NOTHROW(simulation->run());
  CHECK(simulation->statistics.repairs == 1);
  CHECK_THROWS_AS(crashed(lose_row)->run(), Violation);
  // Nothing is wrong with these records, so the node cannot find what the simulator expects.
  CHECK_THROWS_WITH_AS(crashed([](DurableState& durable) {
                         durable.intact_records = durable.records;
                         durable.intact_records->emplace(store::kSegmentRows, "");
                       })->run(),
                       "a node keeps its damaged state table", Violation);
}

TEST_CASE("losing acknowledged data is a violation") {
  CHECK_NOTHROW(crashed([](DurableState&) {})->run());
  CHECK_THROWS_AS(crashed([](DurableState& durable) { durable.stored.log.pop_back(); })->run(),
                  Violation);
  CHECK_THROWS_AS(crashed([](DurableState& durable) {
                    durable.stored.hard_state.current_term = raft::Term();
                  })->run(),
                  Violation);
}

}  // namespace
}  // namespace ticketd::sim
