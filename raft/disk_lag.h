// Tells a leader whether its disk holds up the cluster.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "raft/options.h"
#include "raft/types.h"

namespace ticketd::raft {

/// Compares the leader's saves with its followers' saves, which store the same entries at the same
/// time. A save *lags* if another voter has stored its first entry, and the save takes several
/// times as long as that. So a disk that is as slow as all others never lags. Part of the
/// Leadership.
class DiskLag {
 public:
  void appended(Time now) { next_since_ = next_since_.value_or(now); }
  /// Call this when all appended entries are handed to the disk.
  void handed() { since_ = std::exchange(next_since_, std::nullopt); }
  /// Call this while another voter is ahead of the leader's disk.
  void overtaken(Time now, const Options& options) {
    if (!since_ || lags_at_) return;
    lags_at_ = *since_ + kFactor * (now - *since_) + options.heartbeat_interval;
  }
  void saved(Time now) {
    if (lags_at_ && now >= *lags_at_) {
      lagged_ += now - *since_;
    } else {
      lagged_ -= std::min(lagged_, now - saved_at_);
    }
    saved_at_ = now;
    since_ = lags_at_ = std::nullopt;
  }

  /// Returns the time at which saves will have lagged for an election timeout, unless the
  /// outstanding one ends before.
  std::optional<Time> deadline(const Options& options) const {
    if (!lags_at_) return std::nullopt;
    const Micros limit = options.election_timeout_max;
    return std::max(*lags_at_, *since_ + (limit - std::min(limit, lagged_)));
  }

 private:
  /// On an equally slow disk, a save may have to wait for both flushes of a checkpoint.
  static constexpr Micros kFactor = 4;

  /// When the first entries of the outstanding save and of the next one were appended.
  std::optional<Time> since_, next_since_;
  std::optional<Time> lags_at_;  // set only if since_ is
  Time saved_at_;
  /// Duration of the saves that have lagged, less the time in which the disk has kept up since.
  Micros lagged_ = 0;
};

}  // namespace ticketd::raft
