// Storage that first writes each save to a durable journal, and later moves it to a database in a
// checkpoint.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/lifetime.h"
#include "store/disk.h"
#include "store/engine.h"
#include "store/executor.h"
#include "store/journaling/journal.h"
#include "store/overlay.h"
#include "store/snapshot_files.h"
#include "store/step_sizes.h"

namespace ticketd::store {

/// Implements Disk with a journal and a database. All decisions are made on the event loop, and
/// blocking work runs on four executors (threads, in the server):
///
///   writer        writes and flushes journal records, one at a time
///   checkpointer  writes the database: checkpoints, and in between them small steps that load a
///                 snapshot, remove an old generation, or verify the files
///   reader        reads entries and snapshot chunks for followers, makes and receives snapshots,
///                 and scans keys for the filter
///   prefetcher    loads records that are about to be needed; separate from the reader, because
///                 clients are waiting for them
///
/// Comments mark the fields that an executor owns. LmdbDisk owns the Parts. This class uses no
/// LMDB, files or threads directly, so the simulator tests the same code.
class JournaledDisk final : public Disk {
 public:
  /// Runs a function on the event loop's thread. Thread-safe.
  using Post = std::function<void(std::function<void()>)>;

  struct Options {
    /// A checkpoint begins once the journal has grown by `checkpoint_bytes`, or once a record has
    /// waited `checkpoint_interval_us` for a checkpoint.
    std::uint64_t checkpoint_bytes = 0;
    std::uint64_t checkpoint_interval_us = 0;
    /// Approximate size of the record cache.
    std::size_t cache_bytes = Overlay::kCacheBytes;
    Durability durability = Durability::kHigh;
    /// Used to validate the records of a received snapshot.
    const services::StateMachines* machines = nullptr;
    /// See DeferredChanges::Policy::bytes_max.
    std::uint64_t deferred_bytes = 0;
    /// Keys are scanned for the filter once there was a failed lookup for this many bytes of the
    /// database. Until then the lookups are cheaper than the scan.
    std::uint64_t scanned_bytes_per_miss = 256 << 10;
    /// While saves keep coming, and change few records, a checkpoint may wait this long.
    std::uint64_t checkpoint_wait_max_us = 0;
    /// The disk is_busy() at this many changed records, and is_behind() at twice as many.
    std::size_t changes_max = 65'536;
    StepSizes steps{};
  };
  /// The objects that a JournaledDisk uses. They must outlive the JournaledDisk.
  struct Parts {
    Journal& journal;
    Engine& engine;
    SnapshotFiles& snapshots;
    IncomingSnapshot& incoming;
    Executor& writer;
    Executor& checkpointer;
    Executor& reader;
    Executor& prefetcher;
  };

  /// `record` and `space` describe the database. The journal must be empty.
  JournaledDisk(Options options, Post post, Parts parts, const MetaRecord& record,
                const SpaceReport& space);

  /// Starts background work. Call this once, before all other functions.
  void start();
  /// Continues to merge deferred changes, without waiting for a save. Do not call this if the state
  /// may be replaced directly.
  void resume_merging() { arm_alarm(); }
  /// Call this after writing to the database directly, which is only allowed before the first
  /// save().
  void stored_elsewhere(raft::Index last_index, std::uint64_t checkpoints);

  void save(raft::Save save, Done done) override;
  services::Records& state() override { return *overlay_; }
  void prefetch(std::vector<std::string> keys, Done done) override;
  void prefetch(services::Range range, Done done) override;
  void applied(const AppliedState& applied) override;
  bool has_backlog() const override;
  bool is_busy() const override;
  bool is_behind() const override;
  std::uint64_t running_checkpoint() const override { return in_flight_ ? checkpoints_ + 1 : 0; }
  void on_checkpoint(Done callback) override { checkpoint_callback_ = std::move(callback); }
  void fetch(const raft::FetchEntries& request, std::function<void(raft::Entries)> done) override;
  void fetch(const raft::FetchChunk& request,
             std::function<void(std::optional<raft::SnapshotChunk>)> done) override;
  void stage(raft::SnapshotChunk chunk, std::function<void(std::uint64_t)> done) override;
  void install(raft::SnapshotId id, std::function<void(Result<AppliedState>)> done) override;
  void on_compacted(std::function<void(raft::Index)> callback) override {
    compacted_callback_ = std::move(callback);
  }
  void make_snapshot(std::function<void(Result<bool>)> done) override;
  raft::SnapshotId newest_snapshot() const override { return newest_snapshot_; }
  void ping(Done done) override;
  void verify_step(std::function<void(bool finished)> done) override;
  SpaceReport space() const override { return space_; }
  DiskCounters counters() const override;
  /// Stops the executors. Afterwards the Parts may be destroyed, and all data is durable.
  void close() override;

 private:
  struct WaitingSave {
    raft::Save save;
    Done done;
  };
  /// A save that is being written to the journal. The writer owns it until it has reported back.
  struct Writing {
    Journal::Placed placed;
    Done done;
    std::uint64_t sequence = 0;
    std::chrono::nanoseconds flush_time{0};
  };
  /// A batch that is being written to the database. Until the write has finished, only the
  /// checkpointer may use `batch.changes`, `changes`, `deferred` and `committed`.
  struct InFlight {
    Batch batch;
    /// Callback of a save that bypassed the journal.
    Done done;
    /// Null once the batch is prepared, or if a snapshot is installed.
    std::shared_ptr<const Changes> changes{};
    std::uint64_t generation = 0;
    DeferredChanges::Policy policy{};
    /// The deferred changes before the checkpoint, and those after it once it is prepared.
    DeferredChanges deferred{};
    bool committed = false;
  };
  /// A verified snapshot that is being loaded into the tables of the next generation.
  struct Loading {
    SnapshotHeader header;
    std::function<void(Result<AppliedState>)> done;
    // Only the checkpointer thread uses the following fields.
    std::unique_ptr<BlockFile> file;
    std::optional<SnapshotReader> reader;
    /// The rest of the current block, in reverse order.
    Records block;
    /// Number of records loaded so far.
    std::uint64_t records = 0;
  };
  /// A snapshot request that waits until the database contains the required state.
  struct SnapshotOrder {
    raft::Index at_least;
    std::function<void(Result<bool>)> done;
  };
  /// Records to load before `done` is called.
  struct Prefetch {
    std::vector<std::string> keys;
    std::optional<services::Range> range;
    Done done;
    /// Takes over the keys when the prefetcher begins.
    Lookup lookup{};
  };

  /// Posts the function to the event loop. The function does not run if the disk has been closed in
  /// the meantime.
  template <class Function>
  void post_to_loop(Function function) {
    post_(lifetime_.guard(std::move(function)));
  }

  // --- Saving and checkpoints (journaled_disk.cpp) -----------------------------------------------
  void start_waiting_save();
  void write_waiting_save();
  void written(bool was_flushed);
  /// Returns true if the save contains a promise (a term, vote or configuration), which must be
  /// flushed at every durability level.
  bool promises(const raft::Save& save) const;
  void arm_flush();
  void flush_journal();
  /// Flushes the journal. Returns how long that took.
  std::chrono::nanoseconds flush();
  void flushed(std::uint64_t sequence, std::chrono::nanoseconds took);
  /// Adds the save to the next batch, and updates the state of the log.
  void remember(raft::Save save);
  void arm_alarm();
  void wait_for_checkpoint(std::chrono::microseconds waited);
  bool can_begin_checkpoint() const { return !in_flight_ && !overlay_->unsettled(); }
  /// Returns true if the changes in memory would fill this many checkpoints.
  bool changes_fill(std::size_t checkpoints) const;
  /// Returns true if the changes in memory make a checkpoint due.
  bool has_enough_changes() const;
  bool has_unstored() const;
  bool has_work() const;
  void begin_if_due();
  void begin_checkpoint(Done done);
  InFlight gather(Done done);
  /// Fills `batch.changes`, unless an earlier attempt to store the batch has done that.
  void prepare(InFlight& in_flight);
  void submit(bool free_space_first);
  void run_checkpoint(const std::shared_ptr<InFlight>& in_flight, bool free_space_first);
  void committed(const CommitResult& committed, std::chrono::nanoseconds took);
  void note_compacted(const CommitResult& committed);
  void store_rest();

  // --- Little space (disk_space.cpp) -------------------------------------------------------------
  void space_freed(const CommitResult& committed);
  void full();
  void measured(const SpaceReport& space);
  /// Measures the space repeatedly while it is low, even if nothing is saved.
  void arm_watch();
  void watch_space();

  // --- Reading (disk_read.cpp) -------------------------------------------------------------------
  const raft::Entry* in_memory(raft::Index index) const;
  /// Index of the first entry in memory. Earlier entries are only in the database.
  std::optional<raft::Index> memory_first() const;
  void append_from_memory(const raft::FetchEntries& request, raft::Entries& entries) const;
  void finish_fetch(const raft::FetchEntries& request, std::uint64_t version, LogRead read,
                    const std::function<void(raft::Entries)>& done);
  void order_snapshots();
  void post_snapshot_step();
  void step_snapshot();

  // --- Prefetching (disk_prefetch.cpp) -----------------------------------------------------------
  void start_prefetch(Prefetch prefetch);
  void post_prefetch();
  void prefetched(std::vector<Prefetch>& all);
  void scan_if_due();
  void post_scan_step(std::shared_ptr<KnownKeys::Scan> scan, std::uint64_t generation);

  // --- Installing (disk_install.cpp) -------------------------------------------------------------
  /// Starts the next step of clearing the other generation, or of loading a snapshot into it. Does
  /// nothing if neither is needed.
  void maintain();
  void clear_step();
  void clear_failed(const Error& why);
  /// Aborts loading a snapshot, and passes `why` to the installation's callback. Returns false if
  /// that callback closed the disk.
  bool end_loading(const Error& why);
  void load_step();
  /// Loads the next records. Returns true once all of them are loaded.
  Result<bool> load_some(Loading& loading);
  void loaded(const Result<bool>& all);
  void begin_switch();
  void switched(const CommitResult& committed);

  const Options options_;
  const Post post_;
  Journal& journal_;
  Engine& engine_;
  SnapshotFiles& snapshots_;
  IncomingSnapshot& incoming_;
  Executor& writer_;
  Executor& checkpointer_;
  Executor& reader_;
  Executor& prefetcher_;
  /// Ends when the disk is closed. Use only on the event loop's thread.
  Lifetime lifetime_;
  std::optional<Overlay> overlay_;

  /// The last saved hard state.
  raft::HardState hard_state_;
  std::optional<WaitingSave> waiting_save_;
  Writing writing_;
  bool save_outstanding_ = false;
  /// Everything saved and applied since the last batch.
  Batch pending_;
  std::shared_ptr<InFlight> in_flight_;
  bool checkpoint_due_ = false;
  /// True once the applied log format allows deferred changes.
  bool may_defer_ = false;
  bool alarm_armed_ = false;
  bool flush_armed_ = false;
  bool watch_armed_ = false;
  std::uint64_t checkpoints_ = 0;  // number of checkpoints in the database
  raft::Index compacted_;
  raft::Index last_index_;         // saved or being saved
  raft::Index applied_index_;      // stored_index_ <= applied_index_ <= last_index_
  raft::Index stored_index_;       // position of the state in the database
  std::uint64_t log_version_ = 0;  // counts truncations of the log
  std::function<void(raft::Index)> compacted_callback_;
  Done checkpoint_callback_ = [] {};
  raft::SnapshotId newest_snapshot_;
  std::vector<SnapshotOrder> snapshot_orders_;
  SpaceReport space_;
  DiskCounters counters_;

  std::shared_ptr<Loading> loading_;
  bool loaded_ = false;
  bool other_generation_empty_ = false;
  bool maintaining_ = false;

  /// Prefetches that wait for the running prefetch job to finish. The next job handles all of them
  /// together.
  std::vector<Prefetch> waiting_prefetches_;
  bool prefetching_ = false;

  // Only the reader thread uses this field.
  bool snapshot_step_posted_ = false;
};

}  // namespace ticketd::store
