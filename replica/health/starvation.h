// Notices a machine that often keeps its node from running.
#pragma once

#include "raft/types.h"

namespace ticketd::replica {

inline bool is_busy(raft::Micros processor_time, raft::Micros elapsed) {
  return processor_time >= elapsed / 4;
}

/// A node is *starved* if a periodic timer is mostly late, although the node uses little processor
/// time. So a node that is only busy is not, and neither is one that was stopped once.
class Starvation {
 public:
  /// Call this when the timer fires. `used` is the processor time of the process so far.
  void update(raft::Time due, raft::Time now, raft::Micros used) {
    if (timers_++ == 0) {
      began_ = now;
      used_before_ = used;
    }
    if (now > due + kLate) ++late_;
    if (timers_ < kTimers) return;
    is_starved_ = late_ > kTimers / 2 && !is_busy(used - used_before_, now - began_);
    timers_ = late_ = 0;
  }
  bool is_starved() const { return is_starved_; }

 private:
  static constexpr raft::Micros kLate = 25'000;
  /// Number of timers for one verdict.
  static constexpr unsigned kTimers = 8;

  unsigned timers_ = 0, late_ = 0;
  raft::Time began_;
  raft::Micros used_before_ = 0;
  bool is_starved_ = false;
};

}  // namespace ticketd::replica
