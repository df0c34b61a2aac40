// Flow control for a snapshot that is sent to one follower.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "raft/types.h"

namespace ticketd::raft {

/// Limits the bytes in flight so that a snapshot uses the full bandwidth, but delays the heartbeats
/// on the same link by no more than about `max_delay`. The window is bandwidth * (minimum
/// round-trip time + `max_delay`).
class SnapshotWindow {
 public:
  /// Call this after sending the chunk that ends at `end`. The follower has acknowledged the bytes
  /// before `held`.
  void sent(std::uint64_t held, std::uint64_t end, Time now);
  /// Call this when the follower has acknowledged the bytes before `held`.
  void answered(std::uint64_t held, Micros max_delay, Time now);
  /// Call this before resending unacknowledged chunks. This keeps late responses to the original
  /// chunks out of the round-trip measurement.
  void sends_again(Time now);

  /// Size of the window. 0 until the first round trip was measured.
  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Sent {
    std::uint64_t held = 0;
    std::uint64_t end = 0;
    Time at;
  };

  std::deque<Sent> sent_;  // chunks in flight, ordered by offset
  std::optional<Micros> shortest_;
  Time measures_from_;
  Time grown_at_;
  std::uint64_t bytes_ = 0;
};

}  // namespace ticketd::raft
