// The schedule for sending requests at a fixed rate (open loop).
#pragma once

#include "base/check.h"
#include "cli/load/time.h"

namespace ticketd::load {

/// Schedules `rate` requests per second at equal intervals, beginning at `start`. The schedule does
/// not wait for replies. A request that cannot be sent on time stays due, and its latency counts
/// from its due time. So when the server stalls, the stall shows in the latency of every request
/// that was due during it.
class Schedule {
 public:
  /// Requires rate >= 1.
  Schedule(std::uint64_t rate, Nanos start) : rate_(rate), start_(start) { ENSURE_GE(rate, 1u); }

  /// Returns the due time of the next request. Computed from the start, so that rounding errors do
  /// not add up.
  Nanos next() const {
    return start_ + taken_ / rate_ * kSecond + taken_ % rate_ * kSecond / rate_;
  }
  /// Returns the due time of the next request, and advances to the one after it.
  Nanos take() {
    const Nanos due = next();
    ++taken_;
    return due;
  }

 private:
  std::uint64_t rate_;
  Nanos start_;
  std::uint64_t taken_ = 0;
};

}  // namespace ticketd::load
