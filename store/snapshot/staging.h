// The snapshot that is being received.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "raft/snapshot.h"
#include "store/files/file.h"
#include "store/snapshot/snapshot_format.h"
#include "store/snapshot_files.h"

namespace ticketd::store {

/// Receives a snapshot file, on the reader thread. After a restart of the node, the file must be
/// received from the beginning.
class Staging final : public IncomingSnapshot {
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

  std::uint64_t stage(const raft::SnapshotChunk& chunk) override;
  Result<SnapshotHeader> finish(raft::SnapshotId snapshot_id) override;
  Result<std::unique_ptr<BlockFile>> open_received() override;
  void discard_received() override;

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
