// Distinguishes a member that does not keep up from one that is a few entries behind under load.
#pragma once

#include <algorithm>
#include <optional>

#include "raft/types.h"

namespace ticketd::replica {

/// Watches one member. The member is behind once it has lacked an entry for kLimit. It stays behind
/// until it gets entries faster than that again, so that slow progress does not count.
class LagWatch {
 public:
  static constexpr raft::Micros kLimit = 3'000'000;

  /// Call this every second. The member has the entries up to `has`, and the leader up to `last`.
  void update(raft::Time now, raft::Index has, raft::Index last) {
    const bool is_late = now - goal_set_at_ >= kLimit;
    if (has < std::min(goal_, last)) {
      if (is_late && !behind_since_) behind_since_ = goal_set_at_;
      return;
    }
    if (!is_late || has >= last) behind_since_.reset();
    goal_ = last;
    goal_set_at_ = now;
  }
  /// Returns nullopt if the member keeps up.
  std::optional<raft::Time> behind_since() const { return behind_since_; }

 private:
  raft::Index goal_;  // the leader's last index at goal_set_at_
  raft::Time goal_set_at_;
  std::optional<raft::Time> behind_since_;
};

}  // namespace ticketd::replica
