#include "tests/sim/node/engine.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/files/durable.h"
#include "store/records/change_format.h"
#include "tests/sim/node/disk.h"
#include "tests/sim/simulation.h"
#include "tests/store/map_table.h"

namespace ticketd::sim {

namespace {

constexpr std::uint64_t kMapBytes = 1'000'000'000;

std::string_view readable(std::string_view value) {
  if (value == SimulatedEngine::kUnreadable) {
    store::fatal_damage("the database is damaged: Input/output error");
  }
  return value;
}

class Walk final : public store::RecordWalk {
 public:
  Walk(const RecordStore& table, const services::Range& range) : records_(table, range) {}

  std::optional<store::Change> next() override {
    const std::optional<store::Change> record = records_.next();
    if (record) readable(*record->value);
    return record;
  }

 private:
  store::testing::MapWalk records_;
};

}  // namespace

/// Keeps its state until renew(), like a read transaction. Most views are renewed right after a
/// write, so the table is copied only if an outdated view is read.
class SimulatedEngine::View final : public store::StateView {
 public:
  View(const SimulatedEngine& engine, std::uint64_t generation) : engine_(engine) {
    renew(generation);
  }

  std::optional<std::string_view> get(std::string_view key) const override {
    const auto found = table().find(key);
    return found == table().end() ? std::nullopt : std::optional(readable(found->second));
  }
  std::unique_ptr<store::RecordWalk> walk(const services::Range& range) const override {
    return std::make_unique<Walk>(table(), range);
  }
  void renew(std::uint64_t generation) override {
    const DurableState& durable = engine_.durable_;
    generation_ = generation;
    writes_ = engine_.writes_;
    checksum_ = generation == durable.generation ? std::optional(durable.segments) : std::nullopt;
    copy_.reset();
  }
  std::optional<std::uint64_t> checksum() const override { return checksum_; }

 private:
  const RecordStore& table() const {
    const DurableState& durable = engine_.durable_;
    if (generation_ != durable.generation) return durable.other_records;
    if (writes_ == engine_.writes_) return durable.records;
    if (!copy_) {
      ENSURE_EQ(writes_ + 1, engine_.writes_);  // views are renewed after each checkpoint
      store::testing::write_into(copy_.emplace(durable.records), engine_.undo_.view());
    }
    return *copy_;
  }

  const SimulatedEngine& engine_;
  std::uint64_t generation_ = 0;
  std::uint64_t writes_ = 0;
  std::optional<std::uint64_t> checksum_;
  mutable std::optional<RecordStore> copy_;
};

SimulatedEngine::SimulatedEngine(Simulation& simulation, SimulatedDisk& disk, DurableState& durable)
    : simulation_(simulation), disk_(disk), durable_(durable) {
  space_.map_bytes = kMapBytes;
  set_space(false, false);
}

void SimulatedEngine::set_space(bool low, bool full) {
  space_.low = low;
  space_.full = full;
  space_.free_bytes = full ? 0 : low ? kMapBytes / 20 : kMapBytes / 2;
  space_.used_bytes = kMapBytes / 2;
  space_.disk_short = low;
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
  const store::Batch::SegmentChanges& segments = batch.segments.value();
  bool compacted = false;
  if (batch.switch_to) {
    durable_.store(batch);
    const store::AppliedState& state = batch.switch_to->state;
    const raft::SnapshotId snapshot_id{state.position.index, state.position.term};
    ENSURE_GE(durable_.stored.hard_state.current_term, snapshot_id.term);
    ENSURE_EQ(durable_.other_records.size(), batch.switch_to->records);
    disk_.before_switch(snapshot_id, *batch.switch_to);
    durable_.switch_to(snapshot_id, *batch.switch_to);
    write(segments.rows);
  } else {
    durable_.store(batch);
    write(batch.changes + segments.rows);
    const bool defers = durable_.records.contains(store::DeferredChanges::rows().prefix);
    simulation_.statistics.count(Overlap::kDeferredChanges, defers);
    if (batch.applied) durable_.applied = *batch.applied;
    compacted = compact(stored_before, simulation_.knobs.log_tail);
  }
  durable_.segments = segments.checksum;
  disk_.after_store();
  return committed(compacted);
}

void SimulatedEngine::write(const std::string& changes) {
  undo_ = ByteWriter(undo_.take());
  for (ByteReader in(changes); std::optional<store::Change> change = store::read_change(in);) {
    const auto before = durable_.records.find(change->key);
    change->value.reset();
    if (before != durable_.records.end()) change->value = before->second;
    store::write_change(undo_, *change);
  }
  ++writes_;
  durable_.write(changes);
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
  const raft::Index last = read.compacted + log.size();
  std::size_t bytes = 0;
  for (raft::Index index = from; index > read.compacted && index <= std::min(to, last); ++index) {
    const raft::Entry& entry = log[index - (read.compacted + 1)].entry;
    if (!read.entries.empty() && bytes + entry.charge() > max_bytes) break;
    bytes += entry.charge();
    read.entries.push_back(entry);
  }
  return read;
}

std::unique_ptr<store::StateView> SimulatedEngine::view(std::uint64_t generation) {
  return std::make_unique<View>(*this, generation);
}

}  // namespace ticketd::sim
