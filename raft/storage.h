// What a Node requests from its disk, and the data that it needs after a restart.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "raft/configuration.h"
#include "raft/entry.h"
#include "raft/snapshot.h"
#include "raft/types.h"

namespace ticketd::raft {

/// Identifies a save. Call Node::saved() with this number once the save is durable.
using SaveId = Number<struct SaveIdKind>;

/// Data to store atomically: after a crash, the disk must contain either all of it or none.
/// `entries` overwrites the log from the index of its first entry on.
struct Save {
  SaveId id;
  std::optional<HardState> hard_state;
  Entries entries;
  /// True if this save may be delayed to slow down the sender of its entries. Never on a
  /// leader, which would step down because its disk seems to hang.
  bool may_wait = false;
};

/// Requests entries that a follower needs and that are no longer in memory. Answer with
/// Node::fetched().
struct FetchEntries {
  MemberId follower;
  Index from;
  /// The last entry to return.
  Index to;
  std::size_t max_bytes = 0;
};

/// Requests a chunk of a snapshot, for a follower whose next entry has been compacted. Answer with
/// Node::fetched(). If `snapshot_id` is unset, return the beginning of the newest snapshot, and
/// create one if there is none.
struct FetchChunk {
  MemberId follower;
  std::optional<SnapshotId> snapshot_id;
  std::uint64_t file_id = 0;
  std::uint64_t offset = 0;
  std::size_t max_bytes = 0;
};

/// The entries from `first` up to the next TermStart have this term.
struct TermStart {
  Index first;
  Term term;

  bool operator==(const TermStart&) const = default;
};

/// The state that the disk held when the node started. Everything is empty for a new node.
struct Restored {
  HardState hard_state;
  /// The last compacted entry. The log begins after it. (0, 0) if nothing was compacted.
  SnapshotId compacted;
  /// The first index of each term in the log, in ascending order, starting at compacted.index + 1.
  std::vector<TermStart> term_starts;
  /// The configuration at `compacted`, followed by the configurations in the log. Configurations
  /// that were replaced before `applied_index` may be missing.
  std::vector<ConfigurationAt> configurations;
  Index last_index;
  /// Last entry that is durably applied to the state machine. At least compacted.index.
  Index applied_index;
  /// The entries from applied_index + 1 to last_index, and optionally some before them.
  Entries entries;
};

}  // namespace ticketd::raft
