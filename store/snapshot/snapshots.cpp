#include "store/snapshot/snapshots.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "base/text/hex.h"
#include "services/limits.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/files/page_cache.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/record_walk.h"
#include "store/snapshot/retention.h"

namespace ticketd::store {
namespace {

constexpr std::size_t kStepBytes = 1 << 20;
/// Flush a large file in parts, because a single flush would delay later reads for seconds.
constexpr std::size_t kFlushBytes = 32 << 20;
constexpr std::size_t kChunkBytesMax = 4 << 20;

std::string file_name(const SnapshotHeader& header) {
  return formatted("{}{}-{}-{}{}", kSnapshotPrefix, header.snapshot_id().index.value,
                   header.snapshot_id().term.value, hex(header.file_id), kSnapshotSuffix);
}

}  // namespace

/// A file that is being made. Uses a single read transaction, so that the header and all records
/// are consistent.
struct Snapshots::Making {
  Making(const Environment& environment, const Tables& tables, std::uint64_t file_id)
      : view(environment) {
    const MetaRecord record = read_record(view, tables);
    header.file_id = file_id;
    header.state.position = record.position;
    header.state.configuration = read_configuration(view, tables, kConfigurationKey);
    header.chain = without_applied_log(view, tables, record).compacted_chain;
    state = tables.state(record.generation);
  }

  ReadTransaction view;
  Table state = 0;
  SnapshotHeader header;
  std::string unfinished_path;
  std::optional<File> file;
  std::optional<SnapshotWriter> writer;
  std::optional<MergedWalk> walk;
  std::optional<RecordView> next;
  services::Census census;
  std::uint64_t flushed_bytes = 0;
};

Snapshots::Snapshots(const Environment& environment, const Tables& tables, Options options)
    : environment_(environment),
      tables_(tables),
      options_(std::move(options)),
      next_file_id_(options_.seed) {}

Snapshots::~Snapshots() {
  if (making_ != nullptr) {
    give_up();
  }
}

Status Snapshots::adopt() {
  ReadTransaction view(environment_);
  const raft::Index applied = read_record(view, tables_).position.index;
  for (const std::string& name : list_directory(options_.path)) {
    if (!name.starts_with(kSnapshotPrefix) ||
        !(name.ends_with(kSnapshotSuffix) || name.ends_with(kUnfinishedSuffix))) {
      continue;
    }
    const std::string path = in_directory(options_.path, name);
    if (name.ends_with(kSnapshotSuffix)) {
      Result<File> file = File::open(path, File::Mode::kRead);
      if (!file) {
        return file.error();
      }
      const Result<SnapshotReader> reader = SnapshotReader::open(*file, *options_.machines);
      if (reader && reader->check_trailer().ok() &&
          reader->header().snapshot_id().index <= applied) {
        held_.push_back({reader->header().snapshot_id(), reader->header().file_id, file->size(),
                         *std::move(file)});
        continue;
      }
    }
    if (Status removed = remove_file(path); !removed) {
      return removed;
    }
  }
  drop_surplus();
  return {};
}

Snapshots::Held* Snapshots::find(const raft::FetchChunk& request) {
  for (Held& held : held_) {
    if (held.snapshot_id == *request.snapshot_id && held.file_id == request.file_id) {
      return &held;
    }
  }
  return nullptr;
}

Snapshots::Held* Snapshots::newest() {
  const auto held = std::max_element(held_.begin(), held_.end(), [](const Held& a, const Held& b) {
    return a.snapshot_id < b.snapshot_id;
  });
  return held == held_.end() ? nullptr : &*held;
}

bool Snapshots::log_follows(const Held& held) const {
  ReadTransaction view(environment_);
  return held.snapshot_id.index >= read_record(view, tables_).compacted.index;
}

std::optional<raft::SnapshotChunk> Snapshots::read(Held& held, std::uint64_t offset,
                                                   std::size_t max_bytes) {
  if (offset >= held.total_bytes) {
    return std::nullopt;
  }
  held.last_read = ++reads_;
  raft::SnapshotChunk chunk;
  chunk.snapshot_id = held.snapshot_id;
  chunk.file_id = held.file_id;
  chunk.total_bytes = held.total_bytes;
  chunk.offset = offset;
  max_bytes = std::clamp<std::size_t>(max_bytes, 1, kChunkBytesMax);
  std::string data(std::min<std::uint64_t>(max_bytes, held.total_bytes - offset), '\0');
  if (!held.file.read(offset, data)) {
    return std::nullopt;
  }
  chunk.data = raft::Payload(std::move(data));
  return chunk;
}

void Snapshots::fetch(const raft::FetchChunk& request, Answer answer) {
  Held* held = request.snapshot_id ? find(request) : newest();
  if (request.snapshot_id) {
    answer(held != nullptr ? read(*held, request.offset, request.max_bytes) : std::nullopt);
    return;
  }
  const bool is_usable = held != nullptr && log_follows(*held);
  if (is_usable && std::exchange(held->is_fresh, false)) {
    answer(read(*held, 0, request.max_bytes));
    return;
  }
  waiting_.push_back({request.max_bytes, std::move(answer)});
  if (is_making()) return;
  if (is_usable) return begin_check(*held);
  if (!begin(options_.spare_bytes)) answer_waiting(false);
}

void Snapshots::answer_waiting(bool has_file) {
  for (Waiting& request : std::exchange(waiting_, {})) {
    // Send the file even if the log has since been compacted past it, because there is no newer
    // one.
    Held* held = has_file ? newest() : nullptr;
    if (held != nullptr) held->is_fresh = false;
    request.answer(held != nullptr ? read(*held, 0, request.max_bytes) : std::nullopt);
  }
}

void Snapshots::begin_check(const Held& held) {
  evict_from_cache(held.file.name());
  checking_.emplace(SnapshotReader::open(held.file, *options_.machines));
}

/// Reads a part of the newest file. If the file is damaged, makes a new one.
void Snapshots::check_some() {
  Result<SnapshotReader>& reader = *checking_;
  const Result<Records> records = reader ? reader->next() : reader.error();
  if (records && !records->empty()) return;
  checking_.reset();
  if (!records) {
    const LogEvent event("snapshot_damaged");
    logger::warn("{}; making a new snapshot", records.error().message);
    (void)remove_file(newest()->file.name());
    held_.erase(held_.begin() + (newest() - held_.data()));
  }
  if (records || !begin(options_.spare_bytes)) answer_waiting(records.ok());
  answer_ordered({});
}

raft::SnapshotId Snapshots::newest_id() const {
  raft::SnapshotId newest;
  for (const Held& held : held_) {
    newest = std::max(newest, held.snapshot_id);
  }
  return newest;
}

void Snapshots::make(raft::Index at_least, Made made) {
  if (newest_id().index >= at_least) {
    made({});
    return;
  }
  if (!is_making()) {
    if (Status begun = begin(kOrderedSpareFactor * options_.spare_bytes); !begun) {
      made(std::move(begun));
      return;
    }
  }
  ordered_.push_back({at_least, std::move(made)});
}

/// Answers the pending make() requests by calling make() again for each. A request that arrived
/// during the write may need a newer state than the finished file has. It then starts another file.
void Snapshots::answer_ordered(const Status& done) {
  for (Ordered& order : std::exchange(ordered_, {})) {
    if (done) {
      make(order.at_least, std::move(order.made));
    } else {
      order.made(done);
    }
  }
}

Status Snapshots::begin(std::uint64_t spare_bytes) {
  auto making = std::make_unique<Making>(environment_, tables_, next_file_id_);
  next_file_id_ = hash64("next file", next_file_id_);
  const MDB_stat stat = making->view.stat(making->state);
  // A running node cannot verify these counts, so a damaged one must not prevent all snapshots.
  const std::uint64_t needed =
      std::min((stat.ms_leaf_pages + stat.ms_branch_pages) * std::uint64_t{stat.ms_psize},
               environment_.map_use(making->view).used_bytes());
  if (disk_space(options_.path).value_or(0) < needed + spare_bytes) {
    return Error{"the disk would have too little space left for tickets: free up disk space"};
  }
  making->unfinished_path = in_directory(options_.path, file_name(making->header)) + ".new";
  durable_step("snapshot: create");
  Result<File> file = File::open(making->unfinished_path, File::Mode::kCreate);
  if (!file) {
    return file.error();
  }
  making->file = *std::move(file);
  making->writer.emplace(*making->file, making->header);
  making->walk.emplace(require_intact(walk_state(making->view, making->state)));
  making->next = making->walk->next_record();
  making_ = std::move(making);
  return {};
}

Result<bool> Snapshots::write_some() {
  Making& making = *making_;
  const std::uint64_t until = making.writer->bytes() + kStepBytes;
  // Check and write copies, because the kernel may read a mapped page from the disk at any time.
  std::string key;
  std::string value;
  while (making.next && making.writer->bytes() < until) {
    key = making.next->key;
    value = making.next->value.substr(0, services::kMaxValueBytes);
    making.census.add(key, value);
    if (Status added = making.writer->add(key, value); !added) {
      return added.error();
    }
    making.next = making.walk->next_record();
  }
  if (making.writer->bytes() >= making.flushed_bytes + kFlushBytes) {
    making.flushed_bytes = making.writer->bytes();
    if (Status flushed = making.file->sync(); !flushed) {
      return flushed.error();
    }
  }
  if (making.next) {
    return false;
  }
  const services::Position& position = making.header.state.position;
  if (making.census.digest() + options_.machines->counters_hash(position) != position.digest) {
    fatal_damage("the database is damaged: its records do not match their digest");
  }
  if (Status written = making.writer->finish(); !written) {
    return written.error();
  }
  return true;
}

void Snapshots::step() {
  ENSURE(is_making());
  if (checking_) return check_some();
  const Result<bool> written = write_some();
  if (written && !*written) {
    return;
  }
  const Status done = written ? finish() : Status(written.error());
  if (!done) {
    give_up();
  }
  answer_waiting(done.ok());
  answer_ordered(done);
}

Status Snapshots::finish() {
  Making& making = *making_;
  making.walk.reset();
  making.view.reset();
  durable_step("snapshot: sync");
  // The file must be durable before the first chunk is sent, so that the receiver can continue with
  // the same file after a power cut on this node.
  if (Status synced = making.file->sync(); !synced) {
    fatal(synced.error().message);
  }
  const std::string path = in_directory(options_.path, file_name(making.header));
  durable_step("snapshot: rename");
  if (Status renamed = rename_file(making.unfinished_path, path); !renamed) {
    return renamed;
  }
  if (Status synced = sync_directory(options_.path); !synced) {
    fatal(synced.error().message);
  }
  Result<File> file = File::open(path, File::Mode::kRead);
  if (!file) {
    return file.error();
  }
  held_.push_back({making.header.snapshot_id(), making.header.file_id, making.writer->bytes(),
                   *std::move(file)});
  held_.back().is_fresh = true;
  making_ = nullptr;
  ++made_;
  drop_surplus();
  return {};
}

void Snapshots::give_up() {
  making_->walk.reset();
  (void)remove_file(making_->unfinished_path);  // if this fails, the next start removes the file
  making_ = nullptr;
}

void Snapshots::drop_surplus() {
  for (auto held = snapshot_to_delete(held_); held != held_.end();
       held = snapshot_to_delete(held_)) {
    durable_step("snapshot: remove");
    (void)remove_file(held->file.name());
    held_.erase(held);
  }
}

}  // namespace ticketd::store
