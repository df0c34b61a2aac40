// Notices a disk that does not answer.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "replica/applier.h"
#include "replica/context.h"

namespace ticketd::replica {

/// Times the work of the disk, and pings it while it has nothing to save. The disk *hangs* while
/// any of that takes longer than a request may. Its node still sends heartbeats then, so it must
/// step down by itself. Owned by Health. Use only on the event loop's thread.
class DiskWatch {
 public:
  static constexpr raft::Micros kPingInterval = 2'000'000;

  DiskWatch(const Context& context, const Applier& applier)
      : context_(context), applier_(applier), idle_since_(context.began) {}

  /// Pass the result to end_read().
  raft::Time begin_read() { return *reads_.insert(context_.now()); }
  void end_read(raft::Time began);
  /// Only one save may run at a time.
  void begin_save();
  void end_save(raft::Time now);

  /// Call this when a checkpoint has begun or ended.
  void follow_checkpoints();
  /// Call this at next_deadline(), and a few times a second.
  void expire(raft::Time now);
  /// Work that begins later cannot hang before this time, so the caller need not ask again for it.
  std::optional<raft::Time> next_deadline() const;

  bool is_saving() const { return saving_since_.has_value(); }
  bool hangs() const { return hangs_; }
  /// Returns true if requests have waited an election timeout for records or for a checkpoint.
  bool holds_up_requests(raft::Time now) const;
  /// Returns true if the member that has sent this report would not hold them up as well.
  bool is_outdone_by(const net::MemberStatus& other, raft::Time now) const;
  /// See net::MemberStatus::checkpoint_us.
  raft::Micros slowest_checkpoint(raft::Time now) const;
  void check_invariants(raft::Time now) const;
  bool holds_nothing() const { return reads_.empty() && !saving_since_ && !pinging_since_; }

 private:
  std::optional<raft::Time> reading_since() const;
  raft::Time hangs_at() const;

  const Context& context_;
  const Applier& applier_;
  /// Start times of the reads for clients and followers.
  std::multiset<raft::Time> reads_;
  std::optional<raft::Time> saving_since_, pinging_since_;
  raft::Time idle_since_;
  /// See store::Disk::running_checkpoint().
  std::uint64_t checkpoint_ = 0;
  raft::Time checkpoint_began_;
  /// When that checkpoint began to hold up requests, and when the last such checkpoint ended.
  std::optional<raft::Time> overdue_since_;
  raft::Time caught_up_at_;
  /// The longest checkpoint so far, reduced a little by each later one.
  raft::Micros slowest_checkpoint_ = 0;
  bool hangs_ = false;
};

}  // namespace ticketd::replica
