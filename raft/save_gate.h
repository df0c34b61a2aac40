// Tracks which messages must wait for which save.
#pragma once

#include <optional>

#include "raft/log.h"
#include "raft/storage.h"

namespace ticketd::raft {

/// Tracks how much of the term, the vote and the log is durable. Only one Save is outstanding at a
/// time, and later changes go into the next one. The log in memory may be ahead of the disk:
///
///   durable_index() <= handed_index_ <= log.last_index()
///
/// Saves are made one at a time, in log order. So once the outstanding save is confirmed,
/// everything handed to the disk is durable.
class SaveGate {
 public:
  SaveGate(const HardState& durable, Index last)
      : durable_(durable), handed_(durable), durable_index_(last), handed_index_(last) {}

  /// Last index that is durable.
  Index durable_index() const { return durable_index_; }
  Term durable_term() const { return durable_.current_term; }
  /// Returns true if this term and vote are durable.
  bool is_durable(const HardState& hard) const { return same_promise(durable_, hard); }

  /// Returns the save that must be durable before a message is sent, or nullopt if the message may
  /// be sent immediately. The message depends on the term and vote in `hard`, and on the log up to
  /// `index`.
  std::optional<SaveId> needed(const HardState& hard, Index index) const;

  /// Call this when the log was truncated: `first` and all later entries are gone.
  void truncated(Index first);
  /// Call this when a snapshot up to `index` has replaced the log durably.
  void reset(Index index);

  /// Returns the next save, or nullopt if there is nothing to save or a save is still outstanding.
  /// A new commit index alone does not cause a save. If `entries_allowed` is false, the save
  /// contains no entries, and its commit index does not exceed the durable part of the log.
  std::optional<Save> take(const HardState& hard, const Log& log, bool entries_allowed, Time now);
  /// Call this when the save is durable. Requires that `id` is outstanding.
  void saved(SaveId id);

  bool saving_entries() const { return outstanding_ && outstanding_->has_entries; }
  /// The time when the outstanding save was handed to the disk. Unset if there is none.
  std::optional<Time> outstanding_since() const;

  void check_invariants(const HardState& hard, Index last) const;

 private:
  struct Outstanding {
    SaveId id;
    bool has_entries = false;
  };

  SaveId hand_over(bool has_entries, Time now);

  static bool same_promise(const HardState& a, const HardState& b) {
    return a.current_term == b.current_term && a.has_voted == b.has_voted &&
           a.voted_for == b.voted_for;
  }

  HardState durable_;
  HardState handed_;  // differs from durable_ only while a save is outstanding
  Index durable_index_;
  Index handed_index_;  // above durable_index_ only while a save with entries is outstanding
  std::optional<Outstanding> outstanding_;
  Time last_taken_at_;
  SaveId next_id_{1};
};

}  // namespace ticketd::raft
