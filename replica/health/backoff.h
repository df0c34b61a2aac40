// Keeps a remedy that did not help from being repeated at once.
#pragma once

#include <algorithm>

#include "raft/types.h"

namespace ticketd::replica {

/// A pause that is twice as long each time, unless the last one ended long ago.
class Backoff {
 public:
  explicit Backoff(raft::Micros shortest) : shortest_(shortest) {}

  void begin(raft::Time now) { begin(now, now); }
  /// For a remedy that takes time. That time does not make the last pause seem long ago.
  void begin(raft::Time now, raft::Time remedy_began) {
    const raft::Micros longest = kGrowthMax * shortest_;
    const bool is_first = remedy_began > until_ + longest;
    length_ = is_first ? shortest_ : std::clamp(2 * length_, shortest_, longest);
    until_ = now + length_;
  }
  bool lasts(raft::Time now) const { return now < until_; }
  /// Returns the length of the last pause.
  raft::Micros length() const { return length_; }

 private:
  static constexpr raft::Micros kGrowthMax = 16;

  const raft::Micros shortest_;
  raft::Micros length_ = 0;
  raft::Time until_;
};

/// The shortest pause between changes of leader for one cause, in election timeouts. A handover
/// that fails holds up requests for one, or for up to nine if disks are slow.
inline constexpr raft::Micros kTimeoutsBetweenHandovers = 30;

}  // namespace ticketd::replica
