// Counts the outcomes of requests.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "cli/load/histogram.h"
#include "cli/load/reply.h"
#include "cli/load/time.h"

namespace ticketd::load {

/// The results of a benchmark. Requests scheduled for the warm-up are excluded. A
/// batch counts as one request for each of its numbers, but has only one latency.
struct Report {
  /// Length of the measurement: from the end of the warm-up until the last request or answer.
  Nanos duration = 0;
  /// Number of requests by Outcome.
  std::array<std::uint64_t, kOutcomes> outcomes{};
  /// Number of scheduled requests (open loop) that were never sent because no connection was free.
  std::uint64_t unsent = 0;
  /// Latency in nanoseconds, from the due time (open loop) or from sending (closed loop) to the
  /// reply. Only for requests with the outcome kDone.
  Histogram latency;
  /// The longest time without a successful reply.
  Nanos longest_silence = 0;
  /// Number of successful connection attempts, including the first ones.
  std::uint64_t connects = 0;
  /// Describes the first failure: the beginning of an unexpected reply, or the reason why no reply
  /// arrived.
  std::string first_failure;

  std::uint64_t done() const { return outcomes[static_cast<std::size_t>(Outcome::kDone)]; }
  double done_per_second() const {
    return duration == 0 ? 0 : static_cast<double>(done()) * 1e9 / static_cast<double>(duration);
  }
};

/// The results of the most recent second, while a run is in progress.
struct Progress {
  /// Time since the first request, including the warm-up.
  Nanos elapsed = 0;
  bool warming_up = false;
  std::uint64_t done = 0;
  /// Percentiles of the latency, in nanoseconds.
  std::uint64_t p50 = 0;
  std::uint64_t p99 = 0;
  /// Number of requests in that second with an outcome other than kDone.
  std::uint64_t failed = 0;
};

class Tally {
 public:
  /// Each request counts `weight` times, except in the latencies.
  explicit Tally(std::uint64_t weight = 1) : weight_(weight) {}

  /// Starts the measurement. Requests scheduled before `start` do not count.
  void begin(Nanos start);

  /// Counts a request that was due at `due` and ended at `at`.
  void add(Outcome outcome, Nanos due, Nanos at);
  void add_unsent() { report_.unsent += weight_; }
  void add_connect() { ++report_.connects; }
  /// Keeps only the first failure, even if it is from the warm-up.
  void note_failure(std::string_view text);

  /// Returns the results since the last call.
  Progress take_progress();
  const std::string& first_failure() const { return report_.first_failure; }
  /// Returns the results. `sent_until` is the time after which no more requests were due.
  Report finish(Nanos sent_until);

 private:
  std::uint64_t weight_;
  Nanos start_ = ~Nanos{0};
  /// Time of the last successful reply in the measurement.
  Nanos last_done_ = 0;
  Report report_;
  Histogram recent_;
  std::uint64_t recently_failed_ = 0;
};

}  // namespace ticketd::load
