// The log entries in LMDB.
//
// An entry is split into parts of half a page, so that LMDB never needs adjacent pages for the log.
// In a file whose pages are reused, adjacent free pages become rare, and the file would grow.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "raft/entry.h"
#include "store/lmdb/schema.h"

namespace ticketd::store {

/// Returns a hash of the entry and all entries before it. A changed or missing entry changes all
/// later hashes.
std::uint64_t chain_hash(std::uint64_t previous, const raft::Entry& entry);

struct StoredEntry {
  raft::Entry entry;
  std::uint64_t chain = 0;
};

/// Reads entries in order. Checks their format, but not the hash chain.
class LogReader {
 public:
  LogReader(const Transaction& transaction, Table log) : cursor_(transaction, log) {}

  /// Moves to the first entry whose index is at least `from`.
  void seek(raft::Index from);
  /// Returns nullopt at the end of the log. Fails if the entry is damaged; the error names its
  /// index.
  Result<std::optional<StoredEntry>> next();

 private:
  Cursor cursor_;
  bool more_ = false;
};

/// Thrown by all functions below if an entry is damaged.
class LogDamage : public DatabaseError {
 public:
  LogDamage(raft::Index index, const std::string& why);
};

/// Requires the index of a stored entry, or the last compacted index.
raft::Term term_at(const Transaction& transaction, const Tables& tables, const MetaRecord& record,
                   raft::Index index);

/// Returns the entries [from, to]. Stops early to keep their total Entry::charge() within
/// max_bytes, but returns at least one entry. Returns an empty list if `from` has been compacted or
/// is after the end of the log.
raft::Entries read_entries(const Transaction& transaction, const Tables& tables,
                           const MetaRecord& record, raft::Index from, raft::Index to,
                           std::size_t max_bytes);

/// Appends the entry to the log, and updates `record`. Requires entry.index == record.last_index +
/// 1.
void append_entry(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                  const raft::Entry& entry);

/// Removes the entry with the index `first` and all later ones. Requires compacted < first and
/// applied < first.
void truncate_log(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                  raft::Index first);

/// Removes the oldest entries until `bytes` are freed, but none after `limit`. Stores the newest
/// configuration among the removed entries under kLogConfigurationKey.
void compact_log(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                 raft::Index limit, std::uint64_t bytes);

/// Returns `record` as it would be after compacting all applied entries, which may be damaged.
/// Checks the other entries.
MetaRecord without_applied_log(const Transaction& transaction, const Tables& tables,
                               MetaRecord record);

/// Removes all applied entries, which may be damaged. Requires intact branch pages.
void drop_applied_log(WriteTransaction& transaction, const Tables& tables, MetaRecord& record);

}  // namespace ticketd::store
