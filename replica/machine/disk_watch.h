// Notices a disk that does not answer.
#pragma once

#include <optional>
#include <set>

#include "replica/applier.h"
#include "replica/context.h"

namespace ticketd::replica {

/// Times the work of the disk, and pings it while it has nothing to save. The disk *hangs* while
/// any of that takes longer than a request may. Its node still sends heartbeats then, so it must
/// step down by itself. Owned by Machine. Use only on the event loop's thread.
class DiskWatch {
 public:
  static constexpr raft::Micros kPingInterval = 2'000'000;

  DiskWatch(const Context& context, const Applier& applier)
      : context_(context), applier_(applier), idle_since_(context.began) {}

  /// Pass the result to end_read().
  raft::Time begin_read() { return *reads_.insert(context_.now()); }
  void end_read(raft::Time began) { reads_.erase(reads_.find(began)); }
  void begin_save() { saving_since_ = context_.now(); }
  void end_save(raft::Time now) {
    saving_since_.reset();
    idle_since_ = now;
  }

  /// Call this at next_deadline(), and a few times a second.
  void expire(raft::Time now);
  std::optional<raft::Time> next_deadline() const;

  bool is_saving() const { return saving_since_.has_value(); }
  bool hangs() const { return hangs_; }
  /// Returns true if a committed entry has waited an election timeout for its records to be read.
  bool holds_up_entries(raft::Time now) const;
  bool holds_nothing() const { return reads_.empty() && !saving_since_ && !pinging_since_; }

 private:
  std::optional<raft::Time> reading_since() const;
  std::optional<raft::Time> hangs_at() const;

  const Context& context_;
  const Applier& applier_;
  /// Start times of the reads for clients and followers.
  std::multiset<raft::Time> reads_;
  std::optional<raft::Time> saving_since_, pinging_since_;
  raft::Time idle_since_;
  /// The last time at which reads waited for a checkpoint, as they do on any node under full load.
  raft::Time behind_at_;
  bool hangs_ = false;
};

}  // namespace ticketd::replica
