// A histogram of durations, for Prometheus.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <tuple>

namespace ticketd::metrics {

/// Upper bound of each bucket, in microseconds. There is one more bucket for longer durations.
using Buckets = std::array<std::uint32_t, 13>;

/// Buckets for the response times of client requests.
inline constexpr Buckets kRequestBuckets{500,       1'000,     2'500,    5'000,   10'000,
                                         25'000,    50'000,    100'000,  250'000, 500'000,
                                         1'000'000, 2'500'000, 5'000'000};
/// Finer buckets, for the durations of a node's internal operations.
inline constexpr Buckets kFineBuckets{100,    250,    500,     1'000,   2'500,   5'000,    10'000,
                                      25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000};

class Histogram {
 public:
  /// `steps` must outlive the histogram.
  explicit Histogram(const Buckets& steps) : steps_(&steps) {}

  void add(std::chrono::nanoseconds duration, std::uint64_t times = 1) {
    std::size_t bucket = 0;
    while (bucket < steps_->size() && duration > std::chrono::microseconds((*steps_)[bucket])) {
      ++bucket;
    }
    counts_[bucket] += times;
    sum_ += duration * static_cast<std::int64_t>(times);
  }

  const Buckets& steps() const { return *steps_; }
  /// Number of durations in a bucket. The last bucket has the index steps().size(), and no upper
  /// bound.
  std::uint64_t count(std::size_t bucket) const { return counts_.at(bucket); }
  std::uint64_t count() const {
    std::uint64_t all = 0;
    for (const std::uint64_t count : counts_) all += count;
    return all;
  }
  std::chrono::nanoseconds sum() const { return sum_; }

 private:
  const Buckets* steps_;
  std::array<std::uint64_t, std::tuple_size_v<Buckets> + 1> counts_{};
  std::chrono::nanoseconds sum_{0};
};

}  // namespace ticketd::metrics
