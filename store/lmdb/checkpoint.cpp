#include "store/lmdb/checkpoint.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "store/files/durable.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/page_ends.h"

namespace ticketd::store {
namespace {

/// For each byte that a checkpoint adds to the log, compaction may remove up to this many bytes.
/// This bounds the size of a checkpoint. The factor is greater than 2, so that compaction can catch
/// up with a backlog.
constexpr std::uint64_t kCompactFactor = 4;
constexpr std::uint64_t kFreedLogBytes = 8 << 20;
constexpr std::uint64_t kFreedLogDivisor = 16;
/// A disk with less free space than this is treated as full.
constexpr std::uint64_t kFullDiskBytes = 1 << 20;
constexpr std::uint64_t kReserveDivisor = 10;
/// Maximum disk space to keep for the pages that a checkpoint copies. It is enough for twice as
/// many changed records as make a checkpoint due, each on its own page.
constexpr std::uint64_t kKeptForCopiesMax = 512 << 20;

/// Returns the number of bytes that this thread has passed to write calls, or 0 if unknown. LMDB
/// writes its pages with such calls, not through the map. So this counter measures how much a
/// transaction has written.
std::uint64_t written_by_this_thread() {
  const Result<File> file = File::open("/proc/thread-self/io", File::Mode::kRead);
  if (!file) {
    return 0;
  }
  std::string text(256, '\0');
  (void)file->read(0, text);  // the file is shorter than `text`, so ignore the error
  const std::size_t at = text.find("wchar: ");
  std::uint64_t bytes = 0;
  if (at != std::string::npos) {
    std::from_chars(text.data() + at + 7, text.data() + text.size(), bytes);
  }
  return bytes;
}

std::uint64_t put_entries(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                          const raft::Entries& entries) {
  if (entries.empty()) {
    return 0;
  }
  const std::uint64_t before = record.log_bytes;
  ENSURE_LE(entries.front().index, record.last_index + 1);
  if (entries.front().index <= record.last_index) {
    truncate_log(transaction, tables, record, entries.front().index);
  }
  for (const raft::Entry& entry : entries) {
    append_entry(transaction, tables, record, entry);
  }
  return record.log_bytes > before ? record.log_bytes - before : 0;
}

void put_applied(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                 const AppliedState& applied) {
  ENSURE_GE(applied.position.index, record.position.index);
  ENSURE_LE(applied.position.index, record.last_index);
  record.position = applied.position;
  put_value(transaction, tables.meta, kConfigurationKey,
            encode_configuration(applied.configuration));
}

}  // namespace

void put_switch(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                const Switch& to) {
  ++record.generation;
  record.position = to.state.position;
  record.compacted = {to.state.position.index, to.state.position.term};
  record.compacted_chain = to.chain;
  record.last_index = record.compacted.index;
  record.last_chain = to.chain;
  record.log_bytes = 0;
  ENSURE_GE(record.hard_state.current_term, record.compacted.term);
  ENSURE_EQ(transaction.stat(tables.log(record.generation)).ms_entries, 0);
  ENSURE_EQ(transaction.stat(tables.state(record.generation)).ms_entries, to.records);
  raise_schema(transaction, tables.meta, to.state.configuration.configuration.log_format());
  const std::string configuration = encode_configuration(to.state.configuration);
  put_value(transaction, tables.meta, kConfigurationKey, configuration);
  put_value(transaction, tables.meta, kLogConfigurationKey, configuration);
}

bool is_full(const DatabaseError& error, const std::string& path) {
  if (error.code() != EIO) {
    return error.is_full();
  }
  const std::optional<std::uint64_t> space = disk_space(path);
  if (space && *space < kFullDiskBytes) {
    return true;
  }
  // The user's quota may be exhausted even if the disk has room. Only a test write can tell.
  const std::string probe = in_directory(path, kProbeFile);
  Result<File> file = File::open(probe, File::Mode::kCreate);
  if (!file) {
    return false;
  }
  const int refused = file->try_write(0, std::string(kFullDiskBytes, '\0'));
  (void)remove_file(probe);
  return refused == ENOSPC || refused == EDQUOT;
}

Checkpointer::Checkpointer(const Environment& environment, const Tables& tables, Options options)
    : environment_(environment),
      tables_(tables),
      options_(std::move(options)),
      reader_(environment) {
  reader_.reset();
}

MetaRecord Checkpointer::current_record(const Transaction& transaction) const {
  MetaRecord record = read_record(transaction, tables_);
  if (record.journal.checkpoint < checkpoints_) fatal_damage("the database has lost a checkpoint");
  return record;
}

CommitResult Checkpointer::store(const Batch& batch) {
  const std::uint64_t written_before = written_by_this_thread();
  WriteTransaction transaction(environment_);
  MetaRecord record = current_record(transaction);
  const raft::Index compacted_before = record.compacted.index;
  // Compact only up to the applied index of the previous checkpoint. The later entries are still
  // needed: if this transaction is lost, they must be applied again.
  const raft::Index limit = record.position.index;
  if (batch.hard_state) {
    ENSURE_GE(batch.hard_state->current_term, record.hard_state.current_term);
    record.hard_state = *batch.hard_state;
  }
  if (batch.switch_to) {
    put_switch(transaction, tables_, record, *batch.switch_to);
  } else {
    const std::uint64_t added = put_entries(transaction, tables_, record, batch.entries);
    put_changes(transaction, tables_.state(record.generation), batch.changes);
    if (batch.applied) {
      put_applied(transaction, tables_, record, *batch.applied);
    }
    compact(transaction, record, limit, options_.log_tail_bytes, added);
  }
  const Table state = tables_.state(record.generation);
  if (batch.segments) {
    put_changes(transaction, state, batch.segments->rows);
    record.segments = batch.segments->checksum;
    // The node may stop before it has verified these records, so its next start must do that.
    if (batch.segments->covers_unchecked) (void)remove_file(in_directory(options_.path, kSealFile));
  }
  if (transaction.bytes_of(state) > options_.map_bytes) {
    ByteWriter size;
    size.u64(options_.map_bytes);
    put_value(transaction, tables_.meta, kOutgrownKey, size.view());
  }
  ENSURE_GE(batch.journal_sequence, record.journal.sequence);
  record.journal.sequence = batch.journal_sequence;
  record.journal.epoch = batch.journal_epoch.value_or(record.journal.epoch);
  CommitResult committed = commit(transaction, record, compacted_before);
  committed.bytes_written = written_by_this_thread() - written_before;
  return committed;
}

CommitResult Checkpointer::free_space() {
  // Deleting needs pages too: LMDB lists the freed pages in a record, whose own pages must be
  // contiguous. If there is no room for that, delete less, and finally nothing. Even an empty step
  // helps, because it makes the pages that earlier transactions have freed reusable.
  for (std::uint64_t bytes = kFreedLogBytes;; bytes /= kFreedLogDivisor) {
    try {
      WriteTransaction transaction(environment_);
      MetaRecord record = current_record(transaction);
      const raft::Index compacted_before = record.compacted.index;
      compact_log(transaction, tables_, record, record.position.index, bytes);
      return commit(transaction, record, compacted_before);
    } catch (const DatabaseError& error) {
      if (bytes == 0 || !is_full(error, options_.path)) throw;
    }
  }
}

CommitResult Checkpointer::compact_backlog() {
  WriteTransaction transaction(environment_);
  MetaRecord record = current_record(transaction);
  const raft::Index compacted_before = record.compacted.index;
  compact(transaction, record, record.position.index, options_.log_tail_bytes, 0);
  if (record.compacted.index > compacted_before) {
    return commit(transaction, record, compacted_before);
  }
  CommitResult unchanged;
  unchanged.record = record;
  unchanged.space = space();
  return unchanged;
}

CommitResult Checkpointer::drop_log(const std::string& damage) {
  WriteTransaction transaction(environment_);
  MetaRecord record = current_record(transaction);
  const raft::Index compacted_before = record.compacted.index;
  drop_applied_log(transaction, tables_, record);
  const CommitResult committed = commit(transaction, record, compacted_before);
  const LogEvent event("log_dropped", {{"index", record.compacted.index.value}});
  logger::warn("{}. Dropped the log up to entry {}, which is already applied. Check the disk",
               damage, record.compacted.index.value);
  return committed;
}

void Checkpointer::compact(WriteTransaction& transaction, MetaRecord& record, raft::Index limit,
                           std::uint64_t tail_bytes, std::uint64_t added_bytes) {
  if (record.log_bytes <= tail_bytes) {
    return;
  }
  const std::uint64_t step =
      std::max<std::uint64_t>(kCompactFactor * added_bytes, options_.steps.compacted_bytes);
  compact_log(transaction, tables_, record, limit, std::min(record.log_bytes - tail_bytes, step));
}

CommitResult Checkpointer::commit(WriteTransaction& transaction, MetaRecord record,
                                  raft::Index compacted_before) {
  ++record.journal.checkpoint;
  put_record(transaction, tables_.meta, record);
  durable_step("checkpoint: commit");
  transaction.commit();
  durable_step("checkpoint: landed");
  checkpoints_ = record.journal.checkpoint;
  CommitResult committed;
  committed.record = record;
  committed.compacted = record.compacted.index > compacted_before;
  committed.space = space();
  return committed;
}

bool Checkpointer::clear_other_generation() {
  WriteTransaction transaction(environment_);
  const MetaRecord record = current_record(transaction);
  std::size_t records = 0;
  std::uint64_t bytes = 0;
  bool empty = true;
  for (Table table : {tables_.log(record.generation + 1), tables_.state(record.generation + 1)}) {
    Cursor cursor(transaction, table);
    bool more = cursor.first();
    while (more && records < options_.steps.cleared_records &&
           bytes < options_.steps.cleared_bytes) {
      ++records;
      bytes += cursor.key().size() + cursor.value().size();
      cursor.remove();
      more = cursor.next();
    }
    empty = empty && !more;
  }
  if (records > 0) {
    durable_step("clear: commit");
    transaction.commit();
  }
  return empty;
}

void Checkpointer::load(const Records& records, double share) {
  WriteTransaction transaction(environment_);
  const MetaRecord record = current_record(transaction);
  const Table state = tables_.state(record.generation + 1);
  for (const services::Record& each : records) {
    transaction.append(state, each.key, each.value);
  }
  if (static_cast<double>(transaction.bytes_of(state)) >
      share * static_cast<double>(options_.map_bytes)) {
    throw DatabaseError(MDB_MAP_FULL, "writing the database");
  }
  durable_step("install: commit");
  transaction.commit();
}

SpaceReport Checkpointer::space() {
  reader_.renew();
  const MapUse use = environment_.map_use(reader_);
  const std::uint64_t generation = current_record(reader_).generation;
  const std::uint64_t state_bytes = reader_.bytes_of(tables_.state(generation));
  const std::uint64_t table_bytes = use.own_bytes + reader_.bytes_of(tables_.meta) +
                                    reader_.bytes_of(tables_.log(generation)) + state_bytes;
  reader_.reset();
  SpaceReport report;
  report.map_bytes = options_.map_bytes;
  // The other generation is temporary, and does not count. Otherwise both figures are equal, unless
  // one is damaged, which must not stop the cluster for lack of space.
  report.used_bytes = std::min(table_bytes, use.used_bytes());
  const std::uint64_t map_free =
      report.map_bytes > report.used_bytes ? report.map_bytes - report.used_bytes : 0;
  report.free_bytes = map_free;
  if (const std::optional<std::uint64_t> disk = disk_space(options_.path)) {
    available_bytes_ = disk;
  }
  if (available_bytes_) {
    // Free pages in the database file can be reused without additional disk space.
    std::uint64_t disk_free = *available_bytes_ + use.pages * use.page_bytes - report.used_bytes;
    // Writes that add no data are never refused, and may make a checkpoint copy the whole state.
    // `used_bytes` limits a damaged count here too.
    disk_free -= std::min({disk_free, state_bytes, report.used_bytes, kKeptForCopiesMax});
    report.free_bytes = std::min(map_free, disk_free);
    report.disk_short = disk_free < map_free;
  }
  report.low = report.free_bytes < report.map_bytes / kReserveDivisor;
  return report;
}

}  // namespace ticketd::store
