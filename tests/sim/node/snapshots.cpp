#include "tests/sim/node/snapshots.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "replica/services.h"
#include "store/files/durable.h"
#include "store/snapshot/retention.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"
#include "tests/store/map_table.h"

namespace ticketd::sim {

bool SimulatedSnapshots::damages_file(std::uint64_t of) {
  const unsigned permille = simulation_.knobs.bad_file_permille;
  return !simulation_.healed() && permille > 0 && simulation_.disk_random.chance(permille, of);
}

// --- Sending snapshots ---------------------------------------------------------------------------

SnapshotFile* SimulatedSnapshots::find(const raft::FetchChunk& request) {
  SnapshotFile* found = nullptr;
  for (SnapshotFile& file : durable_.files) {
    const bool fits = request.snapshot_id ? file.snapshot_id == *request.snapshot_id &&
                                                file.file_id == request.file_id
                                          : file.snapshot_id.index >= durable_.compacted.index;
    if (fits && (found == nullptr || file.snapshot_id > found->snapshot_id)) found = &file;
  }
  return found;
}

std::optional<raft::SnapshotChunk> SimulatedSnapshots::read(SnapshotFile& file,
                                                            std::uint64_t offset,
                                                            std::size_t max_bytes) {
  if (offset >= file.bytes->size()) return std::nullopt;
  file.last_read = ++reads_;
  raft::SnapshotChunk chunk;
  chunk.snapshot_id = file.snapshot_id;
  chunk.file_id = file.file_id;
  chunk.total_bytes = file.bytes->size();
  chunk.offset = offset;
  chunk.data = raft::Payload(file.bytes->substr(offset, max_bytes));
  being_read_ = chunk.last() ? std::nullopt : std::optional(file.file_id);
  if (offset == 0 && being_read_) simulation_.faults.on_snapshot_read();
  return chunk;
}

/// Reads a chunk for a member. Checks that a snapshot stays available while a member is reading it,
/// even if the member is slow and newer snapshots have been made.
void SimulatedSnapshots::fetch(const raft::FetchChunk& request, Answer answer) {
  if (damages_file(4'000)) {
    durable_.files.clear();
    being_read_.reset();
  }
  // A file is checked before each further transfer.
  std::erase_if(durable_.files, [&](const SnapshotFile& file) {
    const bool is_dropped = !request.snapshot_id && file.is_damaged && file.last_read > 0;
    if (is_dropped && being_read_ == file.file_id) being_read_.reset();
    return is_dropped;
  });
  if (SnapshotFile* file = find(request)) {
    return answer(read(*file, request.snapshot_id ? request.offset : 0, request.max_bytes));
  }
  require(!request.snapshot_id || request.file_id != being_read_, durable_.member(),
          " has deleted a snapshot that a member is reading");
  const bool nothing = durable_.applied.position.index.value == 0;
  if (request.snapshot_id || nothing) return answer(std::nullopt);
  waiting_.push_back({request.max_bytes, std::move(answer)});
}

void SimulatedSnapshots::make(raft::Index at_least, Made made) {
  if (newest_id().index >= at_least) return made({});
  ordered_.push_back(std::move(made));
}

raft::SnapshotId SimulatedSnapshots::newest_id() const {
  raft::SnapshotId newest;
  for (const SnapshotFile& file : durable_.files) newest = std::max(newest, file.snapshot_id);
  return newest;
}

void SimulatedSnapshots::step() {
  ENSURE(is_making());
  make();
  for (const Made& made : std::exchange(ordered_, {})) made({});
  for (const Waiting& request : std::exchange(waiting_, {})) {
    request.answer(read(durable_.files.back(), 0, request.max_bytes));
  }
}

void SimulatedSnapshots::make() {
  store::SnapshotHeader header;
  header.file_id = simulation_.disk_random.next();
  header.state = durable_.applied;
  header.chain = durable_.stored_chain_at(header.snapshot_id().index);
  SimulatedFile file("snapshot");
  store::SnapshotWriter writer(file, header);
  const RecordStore state = durable_.state();
  if (durable_.intact_records && (!store::testing::deferred_in(durable_.records) ||
                                  store::testing::state_in(durable_.records) != state)) {
    store::fatal_damage("the database is damaged: its records do not match their digest");
  }
  for (const auto& [key, value] : state) {
    ENSURE(writer.add(key, value).ok());
  }
  ENSURE(writer.finish().ok());
  auto bytes = std::make_shared<std::string>(file.size(), '\0');
  ENSURE(file.read(0, *bytes).ok());
  simulation_.statistics.count(Overlap::kMadeWhileAnotherIsRead, being_read_.has_value());
  durable_.files.push_back({header.snapshot_id(), header.file_id, std::move(bytes)});
  if (const auto gone = store::snapshot_to_delete(durable_.files); gone != durable_.files.end()) {
    durable_.files.erase(gone);
  }
  ++made_;
  ++simulation_.statistics.snapshots_made;
}

// --- Receiving snapshots -------------------------------------------------------------------------

std::uint64_t SimulatedSnapshots::stage(const raft::SnapshotChunk& chunk) {
  const bool same = chunk.snapshot_id == staged_mark_ && chunk.file_id == staged_id_ &&
                    chunk.total_bytes == staged_total_;
  if (!same || chunk.offset == 0) {
    if (chunk.offset != 0) return 0;
    staged_.clear();
    staged_mark_ = chunk.snapshot_id;
    staged_id_ = chunk.file_id;
    staged_total_ = chunk.total_bytes;
  }
  if (chunk.offset != staged_.size()) return staged_.size();
  staged_ += chunk.data.view();
  if (!staged_.empty() && damages_file(1'000)) {
    char& byte = staged_[simulation_.disk_random.below(staged_.size())];
    byte = static_cast<char>(byte ^ 0x10);
  }
  return staged_.size();
}

Result<store::SnapshotHeader> SimulatedSnapshots::finish(raft::SnapshotId snapshot_id) {
  if (snapshot_id != staged_mark_ || staged_.size() != staged_total_) {
    return Error{"that snapshot was not received completely"};
  }
  received_ = std::make_unique<SimulatedFile>("received snapshot");
  ENSURE(received_->write(0, std::exchange(staged_, {})).ok());
  ENSURE(received_->sync().ok());
  staged_mark_ = {};
  Result<store::SnapshotReader> reader =
      store::SnapshotReader::open(*received_, replica::machines());
  std::optional<Error> bad;
  if (!reader) bad = reader.error();
  while (!bad) {
    const Result<store::Records> records = reader->next();
    if (!records) {
      bad = records.error();
    } else if (records->empty()) {
      return reader->header();
    }
  }
  ++simulation_.statistics.bad_snapshots;
  return *bad;
}

Result<std::unique_ptr<store::BlockFile>> SimulatedSnapshots::open_received() {
  return std::unique_ptr<store::BlockFile>(std::make_unique<SimulatedFile>(*received_));
}

}  // namespace ticketd::sim
