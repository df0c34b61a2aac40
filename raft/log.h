// The log in memory.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "raft/configuration.h"
#include "raft/entry.h"
#include "raft/snapshot.h"
#include "raft/storage.h"

namespace ticketd::raft {

/// Tracks all configurations in the log, and the term of every entry in (compacted, last]. Only the
/// newest entries, from cached_first() on, are in memory with their payload. If a slow follower
/// needs an older one, the node's owner reads it from disk.
///
/// Terms change rarely, so they are stored as a short list of the indexes at which each one begins.
class Log {
 public:
  /// See struct Restored for the arguments. `cached` is empty or ends at `last`.
  Log(SnapshotId compacted, std::vector<TermStart> term_starts,
      std::vector<ConfigurationAt> configurations, Index last, Entries cached);

  Index last_index() const { return last_; }
  Term last_term() const {
    return term_starts_.empty() ? compacted_.term : term_starts_.back().term;
  }
  SnapshotId compacted() const { return compacted_; }
  /// Index of the oldest entry in memory, or last + 1 if there is none.
  Index cached_first() const { return cached_.empty() ? last_ + 1 : cached_.front().index; }

  /// Returns nullopt for an index outside [compacted.index, last]. Index 0 of a new log has term 0.
  std::optional<Term> term_at(Index index) const;
  bool matches(Index index, Term term) const { return term_at(index) == term; }
  /// Returns the last index up to `limit` whose term is at most `term`, or the compacted index if
  /// there is none (Raft 5.3, fast backtracking).
  Index last_index_not_above(Term term, Index limit) const;
  /// Returns true if a log that ends with (index, term) is at least as up to date as this one (Raft
  /// 5.4.1).
  bool is_up_to_date(Index index, Term term) const;

  /// Requires consecutive entries that begin at last + 1, terms that never decrease, and valid
  /// configurations.
  void append(std::span<const Entry> entries);
  /// Drops everything from `first` on. Requires compacted < first.
  void truncate_from(Index first);
  /// Requires index <= last. Does nothing if the log has already been compacted to `index` or
  /// beyond.
  void compact_to(Index index);
  /// Replaces the whole log with the position and the configuration of a snapshot.
  void reset(SnapshotId snapshot_id, ConfigurationAt configuration);

  /// Returns the cached entries [from, to]. Stops early to stay within max_bytes, but always
  /// returns at least one entry. Requires cached_first() <= from <= to <= last.
  Entries slice(Index from, Index to, std::size_t max_bytes) const;
  /// Takes back a result of slice() that is no longer needed, so that slice() can reuse its memory.
  void reuse(Entries entries);
  /// Drops the oldest cached entries until at most max_bytes are left, but keeps all entries after
  /// `limit`.
  void evict(Index limit, std::size_t max_bytes);
  /// Sum of Entry::charge() over (after, to]. Requires these entries to be cached.
  std::size_t bytes_between(Index after, Index to) const;

  const ConfigurationAt& configuration() const { return configurations_.back(); }
  /// Returns the newest configuration at or before `index`. Requires index >= compacted.index.
  const ConfigurationAt& configuration_at(Index index) const;

 private:
  void ensure_consistent() const;

  SnapshotId compacted_;  // compacted_.index <= last_
  Index last_;
  /// The first term begins at compacted_.index + 1. Empty if the log has no entries.
  std::vector<TermStart> term_starts_;
  /// The configuration at compacted_.index, followed by all later ones. Never empty.
  std::vector<ConfigurationAt> configurations_;
  std::deque<Entry> cached_;                     // consecutive, ends at last_
  std::size_t cached_bytes_ = 0;                 // the sum of charge() over cached_
  /// Empty vectors for slice().
  mutable std::vector<Entries> spare_;
};

}  // namespace ticketd::raft
