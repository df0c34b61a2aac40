// Records how many tickets a cluster issues in each second, and its response times.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <vector>

#include "base/metrics/histogram.h"

namespace ticketd::metrics {

/// Counts the answers to requests that take numbers or write to the ZooKeeper tree.
struct Answers {
  /// Number of requests that were not carried out, or whose outcome is unknown.
  std::uint64_t failed = 0;
  /// Number of answers by duration, with the buckets of kRequestBuckets.
  std::array<std::uint64_t, std::tuple_size_v<Buckets> + 1> durations{};

  /// Returns the difference from `other`, which is an earlier value of the same counters.
  Answers since(const Answers& other) const;
  void add(const Answers& other);
  bool operator==(const Answers&) const = default;
};

/// Totals over a number of seconds.
struct Traffic {
  /// Number of seconds with data.
  std::uint64_t seconds = 0;
  /// Number of seconds in which no tickets could be issued.
  std::uint64_t outage = 0;
  std::uint64_t tickets = 0;
  std::uint64_t failed = 0;
  /// 99th percentile of the response time, estimated from the buckets. Unset if there were no
  /// answers.
  std::optional<std::uint64_t> p99_us{};

  double tickets_per_second() const {
    return seconds == 0 ? 0 : static_cast<double>(tickets) / static_cast<double>(seconds);
  }
  bool operator==(const Traffic&) const = default;
};

/// The traffic of the last 15 minutes.
class TrafficHistory {
 public:
  static constexpr std::uint64_t kSeconds = 900;
  /// Number of seconds that steps() combines into one step.
  static constexpr std::uint64_t kStepSeconds = 5;
  static constexpr std::size_t kSteps = kSeconds / kStepSeconds;

  struct Second {
    bool known = false;
    bool outage = false;
    std::uint64_t tickets = 0;
    Answers answers{};
  };

  /// Adds the data of one second. `at` is its time in seconds, and must increase from call to call.
  /// Skipped seconds have no data.
  void add(std::uint64_t at, const Second& second);

  Traffic last_minute() const;
  /// Returns the traffic in kSteps intervals, oldest first, without the current, incomplete one.
  /// Intervals start at multiples of kStepSeconds, so their boundaries do not shift between calls.
  std::vector<Traffic> steps() const;

 private:
  Traffic over(std::uint64_t begin, std::uint64_t end) const;

  std::vector<Second> seconds_ = std::vector<Second>(kSeconds);
  /// The newest recorded second plus 1. Starts at kSeconds, so that end_ - kSeconds cannot
  /// underflow.
  std::uint64_t end_ = kSeconds;
};

}  // namespace ticketd::metrics
