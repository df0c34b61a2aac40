// The times in which clients asked for numbers, and none of them got one.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "jepsen/history/history.h"

namespace ticketd::jepsen {

struct Outage {
  std::int64_t begin_ns = 0, end_ns = 0;
  /// False if the history ends before a take succeeds again.
  bool is_over = true;

  double length_ms() const { return static_cast<double>(end_ns - begin_ns) / 1e6; }
  bool operator==(const Outage&) const = default;
};

/// Returns the gaps before, between and after the successful takes, in order. A gap begins only
/// once a client asks, so idle time does not count. A read does not end a gap, because a cluster
/// with full disks answers reads, but issues nothing.
std::vector<Outage> outages_of(const History& history);

/// Returns the longest of the outages that overlap this time, in its full length.
std::optional<Outage> longest_outage(const std::vector<Outage>& outages, std::int64_t from_ns = 0,
                                     std::int64_t to_ns = kNever);

}  // namespace ticketd::jepsen
