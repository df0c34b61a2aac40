// The results that the disk reports to a Replica.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "base/result.h"
#include "raft/ready.h"
#include "store/disk.h"

namespace ticketd::replica {

// Each event begins with what the replica knew when it asked the disk. The disk's result, if there
// is one, is the last field.

struct Saved {
  raft::SaveId id;
  /// The end of the log when the save began.
  raft::Index last_index;
};

struct EntriesFetched {
  raft::FetchEntries request;
  raft::Time began;
  raft::Entries entries;
};

struct ChunkFetched {
  raft::FetchChunk request;
  raft::Time began;
  std::optional<raft::SnapshotChunk> chunk;
};

struct ChunkStaged {
  raft::SnapshotId snapshot_id;
  std::uint64_t file_id = 0;
  /// Number of bytes that the file has now.
  std::uint64_t held_bytes = 0;
};

struct SnapshotInstalled {
  raft::SnapshotId snapshot_id;
  Result<store::AppliedState> state;
};

struct LogCompacted {
  raft::Index index;
};

/// Finished work of the disk for the Raft core. The counterpart of raft::Ready, which asks for the
/// work. Replica::on_disk() receives all of these events.
using DiskEvent =
    std::variant<Saved, EntriesFetched, ChunkFetched, ChunkStaged, SnapshotInstalled, LogCompacted>;

}  // namespace ticketd::replica
