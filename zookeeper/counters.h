// Counters for ZooKeeper's monitoring commands.
#pragma once

#include <algorithm>
#include <cstdint>

namespace ticketd::zookeeper {

/// Counters of one connection, or their sum over all connections.
struct Counters {
  std::uint64_t received = 0;
  std::uint64_t answered = 0;
  std::uint64_t latency_min_ms = 0;
  std::uint64_t latency_max_ms = 0;
  std::uint64_t latency_sum_ms = 0;

  void note_answer(std::uint64_t latency_ms) {
    latency_min_ms = answered == 0 ? latency_ms : std::min(latency_min_ms, latency_ms);
    latency_max_ms = std::max(latency_max_ms, latency_ms);
    latency_sum_ms += latency_ms;
    ++answered;
  }
  double latency_average_ms() const {
    return answered == 0 ? 0 : static_cast<double>(latency_sum_ms) / static_cast<double>(answered);
  }
};

}  // namespace ticketd::zookeeper
