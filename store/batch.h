// The data of one checkpoint, which is stored in one transaction.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "raft/entry.h"
#include "store/disk.h"

namespace ticketd::store {

/// Describes a snapshot that the checkpoint installs. The snapshot's records have already been
/// loaded into the tables of the next generation.
struct Switch {
  AppliedState state;
  /// The log's chained hash at the snapshot's index.
  std::uint64_t chain = 0;
  /// Number of records that were loaded from the snapshot.
  std::uint64_t records = 0;
};

struct Batch {
  std::optional<raft::HardState> hard_state;
  /// Entries to store. They replace all stored entries with the same or a higher index.
  raft::Entries entries;
  /// Changes of the state table, encoded by write_change().
  std::string changes;
  /// Position of the state after these changes. Never beyond the end of the log.
  std::optional<AppliedState> applied;
  /// The snapshot to install, if any. It supersedes `entries`, `changes` and `applied`, which are
  /// then ignored.
  std::optional<Switch> switch_to;
  /// The last journal record that the checkpoint covers.
  std::uint64_t journal_sequence = 0;
  /// Set only when the directory is opened, which begins a new epoch of journal records.
  std::optional<std::uint64_t> journal_epoch;

  struct SegmentChanges {
    /// Encoded like `changes`, and stored even with `switch_to`.
    std::string rows;
    std::uint64_t checksum = 0;
    /// True if records get their first checksum, which would cover any damage that they have.
    bool covers_unchecked = false;
  };
  /// Set by CheckedEngine.
  std::optional<SegmentChanges> segments;
};

/// Returns the newest log format of any configuration in `entries`. Returns the oldest format if
/// `entries` contains no configuration.
raft::LogFormat log_format_of(const raft::Entries& entries);

/// Appends `saved` to `entries`. First removes all elements of `entries` that have the same index
/// as the first saved entry, or a higher one.
void append_save(raft::Entries& entries, raft::Entries saved);

}  // namespace ticketd::store
