// What survives a crash of a simulated node.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "store/disk.h"
#include "store/journaling/recovery.h"
#include "tests/sim/node/file.h"
#include "tests/sim/node/records.h"

namespace ticketd::sim {

/// A log entry, and its chain: a hash over the whole log up to and including this entry. Two logs
/// are equal up to an index if and only if their chains at that index are equal.
struct StoredEntry {
  raft::Entry entry;
  std::uint64_t chain = 0;
};

std::uint64_t chain_of(std::uint64_t previous, const raft::Entry& entry);

/// A snapshot that was made for followers.
struct SnapshotFile {
  raft::SnapshotId snapshot_id;
  std::uint64_t file_id = 0;
  std::shared_ptr<const std::string> bytes;
  /// Sequence number of this file's most recent read, or 0 if it was never read. See
  /// store::snapshot_to_delete().
  std::uint64_t last_read = 0;
  bool is_damaged = false;
};

struct SnapshotContent {
  store::AppliedState state;
};

/// The part of the database that is updated through the journal.
struct Stored {
  raft::HardState hard_state;
  std::deque<StoredEntry> log;  // starts at DurableState::compacted.index + 1
  store::JournalMark journal_mark;
};

/// The contents of one disk. Holds the simulated files and tables, and also the log and hard state
/// that the oracle expects the node to recover from them after a restart.
struct DurableState {
  store::Identity identity;
  /// True if the disk was lost. No node reads it again.
  bool lost = false;
  /// True if a bit has flipped in an acknowledged record of the journal, so that recovery must
  /// fail.
  bool has_bit_rot = false;
  /// True if the state table has been damaged at any time since the process started.
  bool was_damaged = false;
  /// True if the process has met damage in its state table, so that its next start checks all data.
  bool has_met_damage = false;

  // The state that the oracle knows to be durable.
  raft::HardState hard_state;
  raft::SnapshotId compacted;
  std::uint64_t compacted_chain = 0;
  raft::ConfigurationAt compacted_configuration;
  std::deque<StoredEntry> log;  // starts at compacted.index + 1

  // The simulated files and tables. The database changes only in whole transactions.
  SimulatedFile journal{"journal"};
  store::JournalShape shape;
  Stored stored;
  store::AppliedState applied;
  /// The state table, as the disk returns it. See state().
  RecordStore records;
  /// What `records` should be. Set only while they are damaged.
  std::optional<RecordStore> intact_records;
  /// See store::MetaRecord::segments.
  std::uint64_t segments = 0;
  std::uint64_t generation = 0;
  /// The inactive set of records: either old records that await deletion, or a snapshot's records
  /// that are being loaded.
  RecordStore other_records;
  std::vector<SnapshotFile> files;

  raft::MemberId member() const { return {identity.node, identity.incarnation}; }
  raft::Index last_index() const { return compacted.index + log.size(); }
  /// Returns nullopt outside [compacted.index, last_index()].
  std::optional<raft::Term> term_at(raft::Index index) const;
  std::optional<std::uint64_t> chain_at(raft::Index index) const;
  const raft::Entry& entry_at(raft::Index index) const {
    return log[index - (compacted.index + 1)].entry;
  }
  /// Returns the newest configuration in the log, committed or not.
  raft::Configuration newest_configuration() const;

  void make_journal(const store::JournalShape& made);
  /// Marks the disk as lost. Keeps the log in memory, because the oracle still needs to know which
  /// entries this member acknowledged.
  void lose();
  /// Writes the first entry of a new cluster.
  void bootstrap(const raft::Entry& first);

  // --- Transactions ------------------------------------------------------------------------------
  /// Writes the batch's hard state, entries and journal position. The caller writes the rest.
  void store(const store::Batch& batch);
  /// Changes the state table. The changes are encoded by store::write_change().
  void write(std::string_view changes);
  /// Deletes the first `count` log entries, which must be applied.
  void compact(std::size_t count);
  /// Replaces the log and the state with a snapshot whose records are already loaded.
  void switch_to(raft::SnapshotId snapshot_id, const store::Switch& to);

  // --- Recovery ----------------------------------------------------------------------------------
  /// Returns what the journal adds to the database, or an error if the node must not vote again.
  Result<store::Recovered> recover() const;
  /// Like recover(), but reuses the result that was computed at the crash if the disk has not
  /// changed since.
  Result<store::Recovered> recover_at_start();
  void recovered_at_crash(store::Recovered recovered) { recovered_ = std::move(recovered); }
  /// Returns true if the database plus this batch is exactly what the oracle knows to be durable.
  bool matches(const store::Batch& recovered) const;
  /// The position of a journal byte to damage. The newest record is spared only if a power cut
  /// has left it without a receipt, because its damage then looks like an interrupted write.
  struct RotPosition {
    std::uint64_t offset = 0;
    /// True if the byte belongs to acknowledged data, so that recovery must detect the damage.
    bool acknowledged = false;
  };
  RotPosition draw_rot(Random& random) const;
  void rot(const RotPosition& position, unsigned bit);
  /// Returns the state from which a replica starts. Requires that the journal was replayed into the
  /// database.
  store::Opened open() const;

  /// Returns the records at `applied`: the intact state table, with its deferred changes.
  RecordStore state() const;
  store::MetaRecord record() const;
  /// Returns the hash of the log up to `index`. The entry must be in the database.
  std::uint64_t stored_chain_at(raft::Index index) const {
    return index == compacted.index ? compacted_chain
                                    : stored.log[index - (compacted.index + 1)].chain;
  }

 private:
  std::optional<store::Recovered> recovered_;
};

}  // namespace ticketd::sim
