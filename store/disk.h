// The interface between a replica and its persistent storage.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/durability.h"
#include "base/metrics/histogram.h"
#include "base/result.h"
#include "raft/configuration.h"
#include "raft/entry.h"
#include "raft/snapshot.h"
#include "raft/storage.h"
#include "services/position.h"
#include "services/records.h"

namespace ticketd::store {

/// The identity of the node in a data directory. Written before the node votes or acknowledges
/// anything.
struct Identity {
  raft::NodeId node;
  /// 0 until the node has been admitted to a cluster.
  raft::Incarnation incarnation;
  std::uint64_t cluster_id = 0;
  /// A random number that lets the leader recognize a repeated join request
  /// (raft::Member::join_token).
  std::uint64_t join_token = 0;
  /// True if the node joins in place of an earlier incarnation with the same id (`join --replace`).
  bool replace = false;
  /// True if the node joins as a permanent learner (`join --learner`).
  bool learner = false;
  /// Peer addresses of members. A joining node contacts them until it knows the configuration.
  std::vector<std::string> contacts;

  bool is_admitted() const { return incarnation.value != 0; }
  /// Returns true if the node was a member before its cluster opened for requests.
  bool is_founder() const { return join_token == 0; }
  bool operator==(const Identity&) const = default;
};

/// The position of the applied state, and the cluster configuration at that position.
struct AppliedState {
  services::Position position;
  raft::ConfigurationAt configuration;
};

/// What a data directory contained when it was opened, after the journal was replayed and verified.
/// replica::standing_of() says what it means for the node.
struct Opened {
  /// Unset for a new directory.
  std::optional<Identity> identity;
  /// True if a power cut may have lost saves that were acknowledged but not flushed. The node must
  /// not vote or acknowledge anything under this identity.
  bool must_rejoin = false;
  /// The identity under which the node is rejoining. Set only if `must_rejoin` is true and the node
  /// has begun to rejoin.
  std::optional<Identity> readmission;
  /// Why the node must rejoin, if the cause is not a power cut or a failed flush.
  std::string doubt;
  /// Why the node must not run on this data, although it is intact. Empty if it may.
  std::string exclusion;
  raft::Restored restored;
  AppliedState applied;
};

struct SpaceReport {
  /// Free bytes in the LMDB map or on the disk, whichever is less.
  std::uint64_t free_bytes = 0;
  std::uint64_t map_bytes = 0;
  std::uint64_t used_bytes = 0;
  /// True if free space is below the reserve. Requests that would enlarge the state must then be
  /// refused.
  bool low = false;
  /// True if the disk is the limiting factor, so that a larger --db-size would not help.
  bool disk_short = false;
  /// True if the last checkpoint failed for lack of space. Once the journal is full as well, saves
  /// wait until there is room.
  bool full = false;
};

/// Counters since the disk was opened.
struct DiskCounters {
  std::uint64_t journal_flushes = 0;
  std::uint64_t journal_bytes = 0;
  std::uint64_t checkpoints = 0;
  /// Bytes that checkpoints wrote into LMDB's file.
  std::uint64_t checkpoint_bytes = 0;
  std::uint64_t last_checkpoint_bytes = 0;
  /// Size of the changes that later checkpoints will merge into the state table.
  std::uint64_t deferred_bytes = 0;
  /// True if every record is checked when it is read.
  bool has_checksums = false;
  std::uint64_t snapshots_made = 0;
  std::uint64_t snapshots_installed = 0;
  metrics::Histogram flush_times{metrics::kFineBuckets};
  metrics::Histogram checkpoint_times{metrics::kRequestBuckets};
};

/// Persistent storage of one member: Raft's log and hard state, the records of all services, and
/// snapshot files. Used by one Replica.
///
/// All functions are asynchronous. Call them on the event loop's thread; `done` runs later on the
/// same thread, never from inside the call and never after close(). Only one save() may be
/// outstanding. An I/O error ends the process (see fatal()), because after a failed fsync nobody
/// knows what is on the disk.
///
/// LmdbDisk implements it for the server. In the simulator, the same JournaledDisk runs on
/// simulated files.
class Disk {
 public:
  using Done = std::function<void()>;
  virtual ~Disk() = default;

  /// Stores the save, and calls `done` once it is as durable as the durability level requires. At
  /// every level, a save with a term, vote or configuration is flushed together with all earlier
  /// saves.
  virtual void save(raft::Save save, Done done) = 0;

  /// Makes the thread of saves wait for the device once, and changes no data. Shows whether an idle
  /// disk still works.
  virtual void ping(Done done) = 0;

  /// The current records, including changes that are not in the database yet.
  virtual services::Records& state() = 0;
  /// Loads the records with these keys into the cache without blocking the loop, then calls `done`.
  /// They stay cached at least until `done` returns.
  virtual void prefetch(std::vector<std::string> keys, Done done) = 0;
  /// Like the function above, but loads the records that state().list(range) needs.
  virtual void prefetch(services::Range range, Done done) = 0;
  /// Call this after applying entries to state(). The next checkpoint stores the state with this
  /// position. All entries up to that position must have been saved.
  virtual void applied(const AppliedState& applied) = 0;
  /// Returns true while the next checkpoint is due, and the previous one still runs.
  virtual bool has_backlog() const = 0;
  /// Returns true if that next checkpoint is already large.
  virtual bool is_busy() const = 0;
  /// Returns true while too many changes wait for a checkpoint. Prefetches wait until that ends,
  /// and further entries should too.
  virtual bool is_behind() const = 0;
  /// Returns a number that identifies the checkpoint that is being written, or 0 if there is none.
  virtual std::uint64_t running_checkpoint() const = 0;
  /// Sets a function to call whenever that number changes, possibly from inside another call.
  virtual void on_checkpoint(Done callback) = 0;

  /// Reads the entries [from, to] for a follower. A large range is cut short, but `done` gets at
  /// least one entry. `done` gets an empty list if `from` has been compacted or is beyond the end
  /// of the log.
  virtual void fetch(const raft::FetchEntries& request,
                     std::function<void(raft::Entries)> done) = 0;
  virtual void fetch(const raft::FetchChunk& request,
                     std::function<void(std::optional<raft::SnapshotChunk>)> done) = 0;

  /// Appends the chunk to the snapshot file that is being received. Passes the size of the file to
  /// `done`.
  virtual void stage(raft::SnapshotChunk chunk, std::function<void(std::uint64_t)> done) = 0;
  /// Verifies the received file and replaces state() and the log with it. Fails, and changes
  /// nothing, if the file is corrupt or there is no room for it.
  virtual void install(raft::SnapshotId snapshot_id,
                       std::function<void(Result<AppliedState>)> done) = 0;

  /// Sets a function to call after each compaction of the log. Its argument is the last compacted
  /// index.
  virtual void on_compacted(std::function<void(raft::Index)> callback) = 0;

  /// Makes a snapshot that includes at least the state of the last applied() call. If such a
  /// snapshot exists already, makes none and passes false to `done`.
  virtual void make_snapshot(std::function<void(Result<bool>)> done) = 0;
  /// Returns the id of the newest snapshot that this node has made, or (0, 0) if there is none.
  virtual raft::SnapshotId newest_snapshot() const = 0;

  /// Checks the next part of the stored data, apart from the records of state(). Passes true to
  /// `done` after the last part. Damage is fatal_damage().
  virtual void verify_step(std::function<void(bool finished)> done) = 0;

  virtual SpaceReport space() const = 0;
  virtual DiskCounters counters() const = 0;

  /// Finishes pending work, takes a last checkpoint and releases the directory.
  virtual void close() = 0;
};

}  // namespace ticketd::store
