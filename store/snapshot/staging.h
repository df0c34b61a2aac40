// The snapshot that is being received.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "raft/snapshot.h"
#include "store/files/file.h"
#include "store/snapshot/snapshot_format.h"

namespace ticketd::store {

/// Receives a snapshot file, on the reader thread. After a restart of the node, the file must be
/// received from the beginning.
class Staging {
 public:
  struct Options {
    std::string path;
    /// Disk space that must remain free after a file is received.
    std::uint64_t spare_bytes = 0;
    const services::StateMachines* machines = nullptr;
  };

  explicit Staging(Options options) : options_(std::move(options)) {}

  /// Removes the files of an earlier run.
  Status clean();

  /// Appends the chunk if it is the next one. A chunk with offset 0 or of a different snapshot
  /// starts a new file. Returns the number of bytes in the file, which is the offset of the next
  /// chunk.
  std::uint64_t stage(const raft::SnapshotChunk& chunk);

  /// Call this after the last chunk. Verifies the whole file, and fails if it is not the snapshot
  /// `snapshot_id`.
  Result<SnapshotHeader> finish(raft::SnapshotId snapshot_id);

 private:
  bool begin(const raft::SnapshotChunk& chunk);

  const Options options_;
  std::optional<File> file_;
  raft::SnapshotId id_;
  std::uint64_t file_id_ = 0;
  std::uint64_t total_bytes_ = 0;
  std::uint64_t held_ = 0;
};

}  // namespace ticketd::store
