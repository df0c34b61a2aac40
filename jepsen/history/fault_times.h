// The periods in which faults were active. The checkers relax some rules during these periods.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "jepsen/history/step_history.h"

namespace ticketd::jepsen {

/// Sorted intervals that do not overlap.
class FaultTimes {
 public:
  enum class Filter {
    /// All faults. A period of a second or more without a successful write or sync also counts as a
    /// fault, because the machine may have been overloaded.
    kAll,
    /// Faults that can make a client rely on an expired session although ticketd works correctly:
    /// clocks that drift or jump, and links that delay answers to clients. For example, a leader
    /// whose clock runs at double speed expires sessions after half their timeout. A follower with
    /// a slow clock keeps answering for too long after losing the leader. A clock jump can add up
    /// to one second to the time that a client seems to have been silent.
    kTiming,
    /// Clocks that drift or jump.
    kClocks,
  };

  /// Collects one interval per fault. Each interval ends `after_ns` after the cluster has fully
  /// recovered, that is, after all nodes are voters again.
  FaultTimes(const StepHistory& history, Filter filter, std::int64_t after_ns);

  bool overlaps(std::int64_t from_ns, std::int64_t to_ns) const;

  /// Finds the first fault-free period of length `length_ns` that begins at or after `from_ns`, and
  /// returns the end of that period.
  std::int64_t end_of_fault_free(std::int64_t from_ns, std::int64_t length_ns) const;

 private:
  struct Interval {
    std::int64_t from_ns = 0, to_ns = 0;
  };
  void add_outages(const StepHistory& history, std::int64_t after_ns);

  std::vector<Interval> intervals_;
};

}  // namespace ticketd::jepsen
