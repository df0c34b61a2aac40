#include "store/lmdb_disk.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/random_id.h"
#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/files/mapping_faults.h"
#include "store/files/restart.h"
#include "store/journaled_disk.h"
#include "store/lmdb/lmdb_engine.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/read_opened.h"
#include "store/open.h"
#include "store/records/checked_engine.h"
#include "store/snapshot/snapshots.h"
#include "store/snapshot/staging.h"
#include "store/worker.h"

namespace ticketd::store {
namespace {

/// At low rates, a checkpoint waits for up to this many intervals.
constexpr std::uint64_t kCheckpointIntervalsMax = 10;
/// Writing a snapshot for a lagging member must leave at least map_bytes / kSpareDivisor free on
/// the disk. This is half of the free space that a node needs to issue tickets (checkpoint.cpp). A
/// backup must never stop tickets, so its snapshot must leave Snapshots::kOrderedSpareFactor times
/// as much.
constexpr std::uint64_t kSpareDivisor = 20;
/// Deferred changes are merged at this size, or at map_bytes / kDeferredDivisor if that is less.
/// They reach about 1.5 times as much, in the database and in memory.
constexpr std::uint64_t kDeferredBytesMax = 32 << 20;
constexpr std::uint64_t kDeferredDivisor = 30;

/// Returns the newest log format in the configurations of the opened directory.
raft::LogFormat log_format_of(const Opened& opened) {
  raft::LogFormat newest = opened.applied.configuration.configuration.log_format();
  for (const raft::ConfigurationAt& at : opened.restored.configurations) {
    newest = std::max(newest, at.configuration.log_format());
  }
  return newest;
}

/// Stores a new identity, which ends all doubts about the old one.
void put_trusted(WriteTransaction& transaction, Table meta, const Identity& identity) {
  put_value(transaction, meta, kIdentityKey, encode_identity(identity));
  for (const auto key : {kReadmissionKey, kUnflushedKey, kNotedKey, kDoubtKey, kExclusionKey}) {
    transaction.remove(meta, key);
  }
}

/// A JournaledDisk, with the LMDB environment, the files and the threads that it uses.
class Impl final : public LmdbDisk {
 public:
  Impl(DirectoryLock lock, DiskOptions options, Post post, const MakeWriter& make_writer,
       std::unique_ptr<MappingFaults> faults, OpenStore store);
  ~Impl() override { close(); }

  /// Adopts or removes files that an earlier run has left.
  Status start();

  void save(raft::Save save, Done done) override { disk_->save(std::move(save), std::move(done)); }
  void ping(Done done) override {
    writer_->post([this] {
      if (const Status touched = lock_->touch(); !touched) fatal(touched.error().message);
    });
    disk_->ping(std::move(done));
  }
  services::Records& state() override { return disk_->state(); }
  void prefetch(std::vector<std::string> keys, Done done) override {
    disk_->prefetch(std::move(keys), std::move(done));
  }
  void prefetch(services::Range range, Done done) override {
    disk_->prefetch(std::move(range), std::move(done));
  }
  void applied(const AppliedState& applied) override { disk_->applied(applied); }
  bool has_backlog() const override { return disk_->has_backlog(); }
  bool is_busy() const override { return disk_->is_busy(); }
  bool is_behind() const override { return disk_->is_behind(); }
  std::uint64_t running_checkpoint() const override { return disk_->running_checkpoint(); }
  void on_checkpoint(Done callback) override { disk_->on_checkpoint(std::move(callback)); }
  void fetch(const raft::FetchEntries& request, std::function<void(raft::Entries)> done) override {
    disk_->fetch(request, std::move(done));
  }
  void fetch(const raft::FetchChunk& request,
             std::function<void(std::optional<raft::SnapshotChunk>)> done) override {
    disk_->fetch(request, std::move(done));
  }
  void stage(raft::SnapshotChunk chunk, std::function<void(std::uint64_t)> done) override {
    disk_->stage(std::move(chunk), std::move(done));
  }
  void install(raft::SnapshotId mark, std::function<void(Result<AppliedState>)> done) override {
    disk_->install(mark, std::move(done));
  }
  void on_compacted(std::function<void(raft::Index)> callback) override {
    disk_->on_compacted(std::move(callback));
  }
  void make_snapshot(std::function<void(Result<bool>)> done) override {
    disk_->make_snapshot(std::move(done));
  }
  raft::SnapshotId newest_snapshot() const override { return disk_->newest_snapshot(); }
  void verify_step(std::function<void(bool finished)> done) override {
    disk_->verify_step(std::move(done));
  }
  SpaceReport space() const override {
    SpaceReport report = disk_->space();
    report.full = report.full || store_->journal_file->is_full();
    report.low = report.low || report.full;
    return report;
  }
  DiskCounters counters() const override { return disk_->counters(); }
  void close() override;
  void give_up() override { store_->journal_file->give_up(); }

  const Opened& opened() const override { return store_->opened; }
  void run_later(Executor::Job job) override { reader_.post(std::move(job)); }
  Status set_doubt(const std::string& why) override;
  Status set_exclusion(const std::string& why) override;
  Status set_identity(const Identity& identity) override;
  Status bootstrap(const Identity& identity, const raft::Configuration& configuration) override;
  Status set_readmission(const Identity& identity) override;
  Status start_over(const Identity& identity) override;
  Status append_recovery(const Identity& identity, const raft::HardState& hard_state,
                         const raft::Entries& entries) override;

 private:
  template <class Change>
  Status transact(const char* step, Change change);
  void note_clean_end();

  std::optional<DirectoryLock> lock_;
  const DiskOptions options_;
  std::unique_ptr<MappingFaults> faults_;
  std::optional<OpenStore> store_;
  std::optional<LmdbEngine> unchecked_;
  std::optional<CheckedEngine> engine_;
  std::optional<Snapshots> snapshots_;
  std::optional<Staging> staging_;
  std::optional<JournaledDisk> disk_;

  // The executors are declared last, because their threads use all members above.
  std::unique_ptr<Executor> writer_;
  Worker checkpointer_{"checkpoint", true};
  Worker reader_{"reader", true};
  Worker prefetcher_{"prefetcher", true};
};

Impl::Impl(DirectoryLock lock, DiskOptions options, Post post, const MakeWriter& make_writer,
           std::unique_ptr<MappingFaults> faults, OpenStore store)
    : lock_(std::move(lock)),
      options_(std::move(options)),
      faults_(std::move(faults)),
      store_(std::move(store)),
      writer_(make_writer ? make_writer() : std::make_unique<Worker>("journal")) {
  const Environment& environment = *store_->environment;
  unchecked_.emplace(environment, store_->tables, *store_->checkpointer, checkpointer_,
                     options_.path, options_.steps);
  engine_.emplace(*unchecked_, store_->record,
                  store_->opened.applied.configuration.configuration.log_format(), options_.steps);
  const std::uint64_t spare_bytes = options_.map_bytes / kSpareDivisor;
  snapshots_.emplace(
      environment, store_->tables,
      Snapshots::Options{options_.path, spare_bytes, random_id(), options_.machines});
  staging_.emplace(Staging::Options{options_.path, spare_bytes, options_.machines});
  JournaledDisk::Options disk_options;
  disk_options.checkpoint_bytes = options_.checkpoint_bytes;
  disk_options.checkpoint_interval_us = options_.checkpoint_interval_us;
  disk_options.checkpoint_wait_max_us = kCheckpointIntervalsMax * options_.checkpoint_interval_us;
  disk_options.durability = options_.durability;
  disk_options.steps = options_.steps;
  disk_options.machines = options_.machines;
  disk_options.deferred_bytes = std::min(kDeferredBytesMax, options_.map_bytes / kDeferredDivisor);
  disk_.emplace(disk_options, std::move(post),
                JournaledDisk::Parts{*store_->journal, *engine_, *snapshots_, *staging_, *writer_,
                                     checkpointer_, reader_, prefetcher_},
                store_->record, store_->space);
  store_->journal->allow(log_format_of(store_->opened));
}

Status Impl::start() {
  if (Status cleaned = staging_->clean(); !cleaned) return cleaned;
  if (Status adopted = snapshots_->adopt(); !adopted) return adopted;
  disk_->start();
  if (!store_->opened.must_rejoin) disk_->resume_merging();  // start_over() replaces the state
  return {};
}

/// Makes a change in one transaction, then updates opened().
template <class Change>
Status Impl::transact(const char* step, Change change) {
  Status status;
  checkpointer_.run([&] {
    try {
      WriteTransaction transaction(*store_->environment);
      change(transaction);
      durable_step(step);
      transaction.commit();
      Result<Opened> opened = read_opened(*store_->environment, store_->tables);
      if (!opened) {
        fatal_damage(opened.error().message);
      }
      opened->must_rejoin = store_->opened.must_rejoin || !opened->doubt.empty();
      store_->opened = *std::move(opened);
    } catch (const DatabaseError& error) {
      if (!is_full(error, options_.path)) {
        error.end_process();
      }
      status = Error{"cannot write the node's identity: " + std::string(error.what())};
    }
  });
  store_->journal->allow(log_format_of(store_->opened));
  return status;
}

Status Impl::set_doubt(const std::string& why) {
  return transact("doubt: commit", [&](WriteTransaction& transaction) {
    put_doubt(transaction, store_->tables.meta, why);
  });
}

Status Impl::set_exclusion(const std::string& why) {
  return transact("exclusion: commit", [&](WriteTransaction& transaction) {
    put_value(transaction, store_->tables.meta, kExclusionKey, why);
  });
}

Status Impl::set_identity(const Identity& identity) {
  return transact("identity: commit", [&](WriteTransaction& transaction) {
    put_value(transaction, store_->tables.meta, kIdentityKey, encode_identity(identity));
  });
}

Status Impl::bootstrap(const Identity& identity, const raft::Configuration& configuration) {
  ENSURE_EQ(store_->opened.restored.last_index, raft::Index(0));
  Status written = transact("identity: commit", [&](WriteTransaction& transaction) {
    put_value(transaction, store_->tables.meta, kIdentityKey, encode_identity(identity));
    MetaRecord record = read_record(transaction, store_->tables);
    record.hard_state.current_term = raft::Term(1);
    append_entry(transaction, store_->tables, record,
                 {raft::Index(1), raft::Term(1), raft::EntryType::kConfiguration,
                  raft::Payload(configuration)});
    ++record.journal.checkpoint;
    put_record(transaction, store_->tables.meta, record);
  });
  if (written.ok()) {
    disk_->stored_elsewhere(store_->opened.restored.last_index,
                            store_->record.journal.checkpoint + 1);
  }
  return written;
}

Status Impl::set_readmission(const Identity& identity) {
  ENSURE(store_->opened.must_rejoin);
  return transact("readmission: commit", [&](WriteTransaction& transaction) {
    put_value(transaction, store_->tables.meta, kReadmissionKey, encode_identity(identity));
  });
}

/// Deletes the log and the state by switching to empty tables, as if an empty snapshot were
/// installed.
Status Impl::start_over(const Identity& identity) {
  ENSURE(store_->opened.must_rejoin);
  Status cleared;
  checkpointer_.run([&] {
    try {
      while (!unchecked_->clear_other_generation()) {
      }
    } catch (const NoRoom& error) {
      cleared = Error{"cannot remove the node's old data: " + std::string(error.what())};
    }
  });
  if (!cleared) return cleared;
  return transact("start over: commit", [&](WriteTransaction& transaction) {
    const Table meta = store_->tables.meta;
    const MetaRecord before = read_record(transaction, store_->tables);
    MetaRecord record;
    record.generation = before.generation + 1;
    record.journal_id = before.journal_id;
    record.journal = before.journal;
    ++record.journal.checkpoint;
    put_record(transaction, meta, record);
    const std::string nobody = encode_configuration({});
    put_value(transaction, meta, kConfigurationKey, nobody);
    put_value(transaction, meta, kLogConfigurationKey, nobody);
    put_trusted(transaction, meta, identity);
  });
}

Status Impl::append_recovery(const Identity& identity, const raft::HardState& hard_state,
                             const raft::Entries& entries) {
  (void)remove_file(in_directory(options_.path, kMemberFile));  // it describes the old cluster
  return transact("recovery: commit", [&](WriteTransaction& transaction) {
    const Table meta = store_->tables.meta;
    MetaRecord record = read_record(transaction, store_->tables);
    ENSURE_EQ(entries.front().index, record.last_index + 1);
    ENSURE_GT(hard_state.current_term, record.hard_state.current_term);
    for (const raft::Entry& entry : entries) {
      append_entry(transaction, store_->tables, record, entry);
    }
    record.hard_state = hard_state;
    ++record.journal.checkpoint;
    put_record(transaction, meta, record);
    put_trusted(transaction, meta, identity);
  });
}

/// Records a clean shutdown in the database, which means that all acknowledged data is durable.
void Impl::note_clean_end() {
  if (options_.durability == Durability::kHigh || store_->opened.must_rejoin) {
    return;
  }
  try {
    WriteTransaction transaction(*store_->environment);
    transaction.remove(store_->tables.meta, kUnflushedKey);
    durable_step("clean end: commit");
    transaction.commit();
  } catch (const DatabaseError& error) {
    if (!is_full(error, options_.path)) {
      error.end_process();
    }
    // The database is too full to remove kUnflushedKey. The leftover key is harmless unless the
    // machine reboots before the next clean shutdown, because it holds the current boot id.
  }
}

void Impl::close() {
  if (!store_) {
    return;
  }
  give_up();
  disk_->close();
  note_clean_end();
  staging_.reset();
  snapshots_.reset();
  engine_.reset();
  unchecked_.reset();
  faults_.reset();
  store_.reset();
  lock_.reset();
}

}  // namespace

Result<std::unique_ptr<LmdbDisk>> LmdbDisk::open(DirectoryLock lock, DiskOptions options, Post post,
                                                 const MakeWriter& make_writer) {
  if (Status finished = finish_destroy(lock); !finished) {
    return finished.error();
  }
  ENSURE_EQ(lock.path(), options.path);
  if (is_half_restored(options.path)) {
    return Error{
        formatted("a restore into {} was interrupted, so there is no node to start: run `ticketd "
                  "restore` again, or remove the remains with `ticketd drop`",
                  options.path)};
  }
  // Create this object before reading the first page, because any page may be unreadable.
  auto faults = std::make_unique<MappingFaults>(in_directory(options.path, kDatabaseFile));
  const RestartOnCrash guard;
  Result<OpenStore> store = open_store(options);
  if (!store) {
    return store.error();
  }
  auto disk = std::make_unique<Impl>(std::move(lock), std::move(options), std::move(post),
                                     make_writer, std::move(faults), *std::move(store));
  if (Status started = disk->start(); !started) {
    return started.error();
  }
  return std::unique_ptr<LmdbDisk>(std::move(disk));
}

}  // namespace ticketd::store
