// Determines from status replies whether a cluster is healthy. Does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/status/view.h"

namespace ticketd::status {

/// A member counts as silent after this long without a message. That is many times the interval
/// between messages, even with a slow heartbeat.
inline constexpr std::uint64_t kSilentUs = 3'000'000;

struct Health {
  enum class Level : std::uint8_t {
    /// All voters are running and up to date, clients can connect, and the cluster issues numbers.
    kHealthy,
    /// The cluster issues numbers, as far as this node knows, but something is wrong.
    kAtRisk,
    /// The cluster works, but every series is paused.
    kPaused,
    kDown,
  };
  Level level = Level::kDown;
  bool is_healthy() const { return level == Level::kHealthy; }
  /// Says how many voters may fail, or what is wrong. Has no final period.
  std::string sentence;
};

Health health_of(const StatusView& view);
/// Returns one sentence for each voter that the leader cannot rely on.
std::vector<std::string> voter_faults(const net::StatusReply& leader);
/// Returns the faults of permanent learners. The cluster works without these learners, but they
/// hold copies of the data for disaster recovery.
std::vector<std::string> learner_faults(const net::StatusReply& leader);

}  // namespace ticketd::status
