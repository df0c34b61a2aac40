// The interfaces between a JournaledDisk and its snapshot files.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "base/result.h"
#include "raft/snapshot.h"
#include "raft/storage.h"
#include "store/files/file.h"
#include "store/snapshot/snapshot_format.h"

namespace ticketd::store {

/// This node's own snapshots. Runs on the reader.
class SnapshotFiles {
 public:
  using Answer = std::function<void(std::optional<raft::SnapshotChunk>)>;
  using Made = std::function<void(Status)>;
  virtual ~SnapshotFiles() = default;

  /// Passes the requested chunk to `answer`, either immediately or once the file that is being made
  /// is complete. Afterwards, call step() as long as is_making() returns true.
  virtual void fetch(const raft::FetchChunk& request, Answer answer) = 0;
  /// Makes a snapshot file that covers the log up to `at_least`, unless such a file exists.
  /// Requires that the state in the database has reached that index.
  virtual void make(raft::Index at_least, Made made) = 0;
  virtual bool is_making() const = 0;
  /// Writes a limited part of the file that is being made. Requires is_making().
  virtual void step() = 0;
  /// Number of files made so far.
  virtual std::uint64_t made() const = 0;
  /// The id of the newest file, or (0, 0) if there is none.
  virtual raft::SnapshotId newest_id() const = 0;
};

/// The snapshot that is being received. Runs on the reader until it is verified.
class IncomingSnapshot {
 public:
  virtual ~IncomingSnapshot() = default;

  /// Appends the chunk if it is the next one. A chunk with offset 0 or of a different snapshot
  /// starts a new file. Returns the number of bytes in the file, which is the offset of the next
  /// chunk.
  virtual std::uint64_t stage(const raft::SnapshotChunk& chunk) = 0;
  /// Call this after the last chunk. Verifies the whole file, and fails if it is not the snapshot
  /// `snapshot_id`.
  virtual Result<SnapshotHeader> finish(raft::SnapshotId snapshot_id) = 0;

  // --- The received and verified snapshot --------------------------------------------------------
  /// Runs on the checkpointer.
  virtual Result<std::unique_ptr<BlockFile>> open_received() = 0;
  /// Deletes the received file after it was installed. Runs on the event loop.
  virtual void discard_received() = 0;
};

}  // namespace ticketd::store
