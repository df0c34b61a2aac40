#include "tests/replica/fakes.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "services/limits.h"
#include "store/lmdb/schema.h"

namespace ticketd::replica::testing {

// --- World ---------------------------------------------------------------------------------------

void World::after(raft::Micros delay, std::function<void()> event) {
  events_.emplace(std::pair(now_ + delay, ++sequence_), std::move(event));
}

void World::step() {
  auto event = events_.extract(events_.begin());
  // Detect a node that keeps scheduling work for the current instant, which would freeze time.
  at_this_instant_ = event.key().first == now_ ? at_this_instant_ + 1 : 0;
  ENSURE_LT(at_this_instant_, 1'000'000);
  now_ = event.key().first;
  event.mapped()();
}

bool World::run_until(const std::function<bool()>& condition, raft::Micros timeout) {
  const raft::Time end = now_ + timeout;
  while (!condition()) {
    if (events_.empty() || events_.begin()->first.first > end) return false;
    step();
  }
  return true;
}

void World::run_for(raft::Micros time) {
  const raft::Time end = now_ + time;
  while (!events_.empty() && events_.begin()->first.first <= end) step();
  now_ = end;
}

// --- Freezer -------------------------------------------------------------------------------------

void Freezer::run(std::function<void()> event) {
  is_frozen_ ? waiting_.push_back(std::move(event)) : event();
}

void Freezer::thaw() {
  is_frozen_ = false;
  for (const auto& event : std::exchange(waiting_, {})) event();
}

// --- FakeLoop ------------------------------------------------------------------------------------

void FakeLoop::defer(std::function<void()> turn) {
  world_.after(0, [this, alive = alive_, turn = std::move(turn)] {
    if (*alive) freezer.run(turn);
  });
}

void FakeLoop::defer_turn() {
  defer([this] {
    turn_handler_();
    after_turn();
  });
}

void FakeLoop::set_alarm(raft::Time when) {
  const std::uint64_t alarm = ++alarm_;
  when = when + alarm_delay;
  const raft::Micros delay = when > world_.now() ? when - world_.now() : 0;
  world_.after(delay, [this, alive = alive_, alarm] {
    if (*alive && alarm == alarm_) freezer.run([this] { handler_(); });
  });
}

// --- FakeDisk ------------------------------------------------------------------------------------

FakeDisk::FakeDisk(World& world, std::shared_ptr<DurableState> durable)
    : world_(world), durable_(std::move(durable)), applied_(durable_->applied) {
  memory_.records = durable_->records;
}

std::optional<std::string> FakeDisk::Memory::find(std::string_view key) {
  if (!is_cached(key)) ++blocking_reads;
  return MapRecords::find(key);
}

std::vector<services::Record> FakeDisk::Memory::list(const services::Range& range) {
  if (cached && !cached_prefixes.contains(range.prefix)) ++blocking_reads;
  std::vector<services::Record> listed = MapRecords::list(range);
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < listed.size() && bytes < range.bytes_max; ++count) {
    bytes += listed[count].value.size();
  }
  listed.resize(count);
  return listed;
}

void FakeDisk::Memory::put(std::string_view key, std::string_view value) {
  MapRecords::put(key, value);
  if (cached) cached->emplace(key);
}

void FakeDisk::prefetch(std::vector<std::string> keys, Done done) {
  prefetched += keys.size();
  largest_prefetch = std::max(largest_prefetch, keys.size());
  if (reads_hang_) return;
  later(prefetch_time, [this, keys = std::move(keys), done = std::move(done)] {
    if (memory_.cached) memory_.cached->insert(keys.begin(), keys.end());
    done();
  });
}

void FakeDisk::prefetch(services::Range range, Done done) {
  ++prefetched;
  if (reads_hang_) return;
  later(prefetch_time, [this, prefix = std::move(range.prefix), done = std::move(done)] {
    memory_.cached_prefixes.insert(prefix);
    done();
  });
}

store::Opened FakeDisk::opened() const {
  store::Opened opened;
  opened.identity = durable_->identity;
  opened.applied = durable_->applied;
  raft::Restored& restored = opened.restored;
  restored.hard_state = durable_->hard_state;
  restored.compacted = durable_->compacted;
  restored.last_index = durable_->compacted.index + durable_->log.size();
  restored.applied_index = durable_->applied.position.index;
  restored.entries = durable_->log;
  if (durable_->compacted.index.value > 0) {
    restored.configurations.push_back(durable_->compacted_configuration);
  }
  raft::Term term = durable_->compacted.term;
  for (const raft::Entry& entry : durable_->log) {
    if (entry.term != term || restored.term_starts.empty()) {
      restored.term_starts.push_back({entry.index, entry.term});
    }
    term = entry.term;
    if (entry.type != raft::EntryType::kConfiguration) continue;
    restored.configurations.push_back(
        {entry.index, raft::Configuration::decode(entry.payload.view()).value()});
  }
  return opened;
}

void FakeDisk::later(raft::Micros delay, std::function<void()> job) {
  if (hung_) return;
  world_.after(delay, [alive = alive_, job = std::move(job)] {
    if (*alive) job();
  });
}

void FakeDisk::save(raft::Save save, Done done) {
  on_durable_step();
  later(flush, [this, save = std::move(save), done = std::move(done)] {
    on_durable_step();
    if (save.hard_state) durable_->hard_state = *save.hard_state;
    if (!save.entries.empty()) {
      const std::uint64_t kept = save.entries.front().index - (durable_->compacted.index + 1);
      REQUIRE(kept <= durable_->log.size());
      durable_->log.resize(kept);
      durable_->log.insert(durable_->log.end(), save.entries.begin(), save.entries.end());
    }
    done();
  });
}

void FakeDisk::checkpoint(std::size_t keep) {
  durable_->applied = applied_;
  durable_->records = memory_.records;
  const std::uint64_t applied = applied_.position.index.value;
  const std::uint64_t from = durable_->compacted.index.value;
  if (applied <= from + keep) return;
  const std::size_t dropped = applied - from - keep;
  for (std::size_t i = 0; i < dropped; ++i) {
    const raft::Entry& entry = durable_->log[i];
    if (entry.type != raft::EntryType::kConfiguration) continue;
    durable_->compacted_configuration = {entry.index,
                                         raft::Configuration::decode(entry.payload.view()).value()};
  }
  durable_->compacted = {durable_->log[dropped - 1].index, durable_->log[dropped - 1].term};
  durable_->log.erase(durable_->log.begin(),
                      durable_->log.begin() + static_cast<std::ptrdiff_t>(dropped));
  later(0, [this, index = durable_->compacted.index] { compacted_(index); });
}

DurableState FakeDisk::backup() const {
  const services::Position& position = applied_.position;
  return {.identity = durable_->identity,
          .hard_state = {},
          .compacted = {position.index, position.term},
          .compacted_configuration = applied_.configuration,
          .log = {},
          .applied = applied_,
          .records = memory_.records};
}

void FakeDisk::fetch(const raft::FetchEntries& request, std::function<void(raft::Entries)> done) {
  if (reads_hang_) return;
  later(200, [this, request, done = std::move(done)] {
    raft::Entries entries;
    for (const raft::Entry& entry : durable_->log) {
      if (entry.index < request.from || entry.index > request.to) continue;
      entries.push_back(entry);
    }
    if (!entries.empty() && entries.front().index != request.from) entries.clear();
    done(std::move(entries));
  });
}

std::string FakeDisk::snapshot_file() const {
  ByteWriter out;
  store::write_position(out, durable_->applied.position);
  out.u64(durable_->applied.position.changed.index.value);
  out.u64(durable_->applied.position.changed.term.value);
  out.u64(durable_->applied.configuration.index.value);
  out.string(durable_->applied.configuration.configuration.encode());
  for (const auto& [key, value] : durable_->records) {
    out.string(key);
    out.string(value);
  }
  return out.take();
}

void FakeDisk::fetch(const raft::FetchChunk& request,
                     std::function<void(std::optional<raft::SnapshotChunk>)> done) {
  if (reads_hang_) return;
  later(200, [this, request, done = std::move(done)] {
    const std::string file = snapshot_file();
    raft::SnapshotChunk chunk;
    chunk.snapshot_id = {durable_->applied.position.index, durable_->applied.position.term};
    chunk.file_id = durable_->identity.node.value * 1000 + chunk.snapshot_id.index.value;
    if (request.snapshot_id &&
        (*request.snapshot_id != chunk.snapshot_id || request.file_id != chunk.file_id)) {
      return done(std::nullopt);
    }
    chunk.total_bytes = file.size();
    chunk.offset = request.offset;
    chunk.data = raft::Payload(file.substr(request.offset, request.max_bytes));
    done(std::move(chunk));
  });
}

void FakeDisk::make_snapshot(std::function<void(Result<bool>)> done) {
  const raft::SnapshotId snapshot_id{applied_.position.index, applied_.position.term};
  const bool any = snapshot_id > snapshot_;
  later(200, [this, snapshot_id, any, done = std::move(done)] {
    snapshot_ = std::max(snapshot_, snapshot_id);
    done(any);
  });
}

void FakeDisk::stage(raft::SnapshotChunk chunk, std::function<void(std::uint64_t)> done) {
  later(200, [this, chunk = std::move(chunk), done = std::move(done)] {
    if (chunk.offset == 0) incoming_.clear();
    if (chunk.offset == incoming_.size()) incoming_ += chunk.data.view();
    done(incoming_.size());
  });
}

void FakeDisk::install(raft::SnapshotId snapshot_id,
                       std::function<void(Result<store::AppliedState>)> done) {
  on_durable_step();
  later(500, [this, snapshot_id, done = std::move(done)] {
    on_durable_step();
    ByteReader in(incoming_);
    store::AppliedState state;
    store::read_position(in, state.position);
    state.position.changed = {raft::Index(in.u64()), raft::Term(in.u64())};
    state.configuration.index = raft::Index(in.u64());
    state.configuration.configuration = raft::Configuration::decode(in.string(1 << 20)).value();
    memory_.records.clear();
    while (in.ok() && !in.at_end()) {
      const std::string key(in.string(services::kMaxKeyBytes));
      memory_.records[key] = in.string(services::kMaxValueBytes);
    }
    REQUIRE(in.ok());
    durable_->compacted = snapshot_id;
    durable_->compacted_configuration = state.configuration;
    durable_->log.clear();
    durable_->applied = applied_ = state;
    durable_->records = memory_.records;
    done(state);
  });
}

}  // namespace ticketd::replica::testing
