#pragma once

#include <cstdint>

#include "raft/snapshot.h"
#include "services/position.h"
#include "store/journaling/journal.h"

namespace ticketd::store {

/// Metadata about the log and the state. Every checkpoint rewrites it.
struct MetaRecord {
  std::uint64_t generation = 0;
  raft::HardState hard_state;
  services::Position position;
  raft::SnapshotId compacted;
  /// The log's hash (chain_hash()) at `compacted`. `last_chain` is the hash at the last entry.
  std::uint64_t compacted_chain = 0;
  raft::Index last_index;  // >= compacted.index, >= position.index
  std::uint64_t last_chain = 0;
  /// Sum of Entry::charge() for all entries in the log.
  std::uint64_t log_bytes = 0;
  std::uint64_t journal_id = 0;
  /// Epoch 0 means that the journal was never used, and its file may be missing.
  JournalMark journal;
  /// Segments::checksum() of the state table.
  std::uint64_t segments = 0;

  bool operator==(const MetaRecord&) const = default;
};

}  // namespace ticketd::store
