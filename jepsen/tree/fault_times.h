// The times of faults. Checkers must be more lenient during these times.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "jepsen/tree/history.h"

namespace ticketd::jepsen::tree {

/// Sorted intervals that do not overlap.
class FaultTimes {
 public:
  enum class Which {
    /// All faults, and all periods of a second or more in which no write or sync succeeded. A busy
    /// machine can cause such periods as well.
    kAll,
    /// Faults that can make a client rely on an expired session although ticketd works correctly:
    /// clocks that drift or jump, and links that delay answers to clients. For example, a leader
    /// whose clock runs at double speed expires sessions after half their timeout, and a follower
    /// with a slow clock keeps answering for too long after losing the leader. A clock jump can
    /// make a client seem to have been silent for up to one second.
    kTiming,
  };

  /// Each interval ends `after_ns` after all nodes are voters again.
  FaultTimes(const History& history, Which which, std::int64_t after_ns);

  bool overlaps(std::int64_t from_ns, std::int64_t to_ns) const;

  /// Returns the end of the first period without faults that begins at `from_ns` or later and lasts
  /// for `calm_ns`.
  std::int64_t calm_until(std::int64_t from_ns, std::int64_t calm_ns) const;

 private:
  struct Interval {
    std::int64_t from_ns = 0, to_ns = 0;
  };
  void add_silence(const History& history, std::int64_t after_ns);

  std::vector<Interval> intervals_;
};

}  // namespace ticketd::jepsen::tree
