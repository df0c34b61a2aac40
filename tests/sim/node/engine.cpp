#include "tests/sim/node/engine.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/files/durable.h"
#include "tests/sim/node/disk.h"
#include "tests/sim/simulation.h"
#include "tests/store/map_table.h"

namespace ticketd::sim {

namespace {

constexpr std::uint64_t kMapBytes = 1'000'000'000;

}  // namespace

SimulatedEngine::SimulatedEngine(Simulation& simulation, SimulatedDisk& disk, DurableState& durable)
    : simulation_(simulation), disk_(disk), durable_(durable) {
  space_.map_bytes = kMapBytes;
  set_space(false, false);
}

void SimulatedEngine::set_space(bool low, bool full) {
  space_.low = low;
  space_.full = full;
  space_.free_bytes = full ? 0 : low ? kMapBytes / 20 : kMapBytes / 2;
  space_.used_bytes = kMapBytes - space_.free_bytes;
}

void SimulatedEngine::fail_if_due() {
  if (std::exchange(failing_, false)) store::fatal("the database: Input/output error");
}

void SimulatedEngine::require_room() {
  fail_if_due();
  if (space_.full) throw store::NoRoom("the simulated disk is full");
}

// --- Transactions --------------------------------------------------------------------------------

store::CommitResult SimulatedEngine::store(store::Batch& batch) {
  require_room();
  disk_.before_store(batch);
  const raft::Index stored_before = durable_.applied.position.index;
  bool compacted = false;
  if (batch.switch_to) {
    durable_.store(batch);
    const store::AppliedState& state = batch.switch_to->state;
    const raft::SnapshotId snapshot_id{state.position.index, state.position.term};
    ENSURE_GE(durable_.stored.hard_state.current_term, snapshot_id.term);
    ENSURE_EQ(durable_.other_records.size(), batch.switch_to->records);
    disk_.before_switch(snapshot_id, *batch.switch_to);
    durable_.switch_to(snapshot_id, *batch.switch_to);
  } else {
    durable_.store(batch);
    store::testing::write_into(durable_.records, batch.changes);
    const bool defers = durable_.records.contains(store::DeferredChanges::rows().prefix);
    simulation_.statistics.count(Overlap::kDeferredChanges, defers);
    if (batch.applied) durable_.applied = *batch.applied;
    compacted = compact(stored_before, simulation_.knobs.log_tail);
  }
  disk_.after_store();
  return committed(compacted);
}

store::CommitResult SimulatedEngine::free_space() {
  fail_if_due();
  const raft::Index applied = durable_.applied.position.index;
  const bool compacted = compact(applied, (applied - durable_.compacted.index) / 2);
  ++durable_.stored.journal_mark.checkpoint;
  return committed(compacted);
}

store::CommitResult SimulatedEngine::compact_backlog() {
  fail_if_due();
  const bool compacted = compact(durable_.applied.position.index, simulation_.knobs.log_tail);
  if (compacted) ++durable_.stored.journal_mark.checkpoint;
  return committed(compacted);
}

bool SimulatedEngine::compact(raft::Index stored_before, std::uint64_t tail) {
  const raft::Index compacted = durable_.compacted.index;
  if (stored_before <= compacted || stored_before - compacted <= tail) return false;
  durable_.compact(stored_before - compacted - tail);
  ++simulation_.statistics.compactions;
  simulation_.statistics.count(Overlap::kCompactedWhileRead, disk_.reads());
  return true;
}

store::CommitResult SimulatedEngine::committed(bool compacted) const {
  store::CommitResult committed;
  committed.record = durable_.record();
  committed.compacted = compacted;
  committed.space = space_;
  return committed;
}

bool SimulatedEngine::clear_other_generation() {
  require_room();
  const bool empty = durable_.other_records.empty();
  durable_.other_records = {};
  return empty;  // if false, the caller tries again
}

void SimulatedEngine::load(const store::Records& records) {
  require_room();
  for (const services::Record& record : records) {
    durable_.other_records.insert_or_assign(record.key, record.value);
  }
}

// --- Reading -------------------------------------------------------------------------------------

store::LogRead SimulatedEngine::read_log(raft::Index from, raft::Index to, std::size_t max_bytes) {
  fail_if_due();
  const std::deque<StoredEntry>& log = durable_.stored.log;
  store::LogRead read;
  read.compacted = durable_.compacted.index;
  read.last = read.compacted + log.size();
  std::size_t bytes = 0;
  for (raft::Index index = from; index > read.compacted && index <= std::min(to, read.last);
       ++index) {
    const raft::Entry& entry = log[index - (read.compacted + 1)].entry;
    if (!read.entries.empty() && bytes + entry.charge() > max_bytes) break;
    bytes += entry.charge();
    read.entries.push_back(entry);
  }
  return read;
}

std::unique_ptr<store::StateView> SimulatedEngine::view(std::uint64_t generation) {
  const auto table_of = [&durable = durable_](std::uint64_t wanted) -> const RecordStore& {
    return wanted == durable.generation ? durable.records : durable.other_records;
  };
  return std::make_unique<store::testing::MapView>(table_of, generation);
}

}  // namespace ticketd::sim
