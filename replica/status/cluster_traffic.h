// Recent request rates of the whole cluster, counted by each member.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/metrics/traffic.h"
#include "raft/types.h"

namespace ticketd::replica {

/// Counts the tickets that the cluster issues and the answers that its clients receive, second by
/// second. Every member applies all entries, so it can count the tickets by itself. Response times
/// are known only to the member that answered the client, so members report them to each other. No
/// counts are lost when a leader fails.
class ClusterTraffic {
 public:
  enum class View {
    kUpToDate,
    /// There is no leader, so no tickets are issued.
    kNoLeader,
    /// This member is catching up, so the tickets that it applies now may have been issued long
    /// ago.
    kBehind,
  };

  /// Returns true if a new second has begun since the last count().
  bool is_due(raft::Time now) const { return !second_ || second_of(now) > *second_; }
  /// Returns the time at which the current second ends.
  raft::Time next_due() const { return raft::Time(second_ ? (*second_ + 1) * 1'000'000 : 0); }
  /// `tickets` is the number of tickets in all entries that this member has applied. `answers`
  /// holds the latest totals that each member has reported. A member's totals are reset to 0 when
  /// the member restarts. Requires is_due().
  void count(raft::Time now, View view, std::uint64_t tickets,
             std::map<raft::MemberId, metrics::Answers> answers);

  const metrics::TrafficHistory& book() const { return book_; }

 private:
  static std::uint64_t second_of(raft::Time time) { return time.value / 1'000'000; }

  metrics::TrafficHistory book_;
  // The second in which count() was last called.
  std::optional<std::uint64_t> second_;
  View view_ = View::kBehind;
  std::uint64_t tickets_ = 0;
  std::map<raft::MemberId, metrics::Answers> answers_;
};

}  // namespace ticketd::replica
