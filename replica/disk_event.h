// The results that the disk reports to a Replica.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "base/result.h"
#include "raft/ready.h"
#include "store/disk.h"

namespace ticketd::replica {

// The first fields of each event describe the request that the replica made to the disk. The last
// field holds the disk's result, if there is one.

struct Saved {
  raft::SaveId id;
  /// Index of the last log entry at the time the save began.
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
  /// Current size of the partly received snapshot file.
  std::uint64_t held_bytes = 0;
};

struct SnapshotInstalled {
  raft::SnapshotId snapshot_id;
  Result<store::AppliedState> state;
};

struct LogCompacted {
  raft::Index index;
};

/// Tells the Raft core that the disk has finished work that a raft::Ready requested.
/// Replica::on_disk() receives all of these events.
using DiskEvent =
    std::variant<Saved, EntriesFetched, ChunkFetched, ChunkStaged, SnapshotInstalled, LogCompacted>;

}  // namespace ticketd::replica
