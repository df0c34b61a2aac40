// A histogram with a fixed relative error and constant size.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace ticketd::load {

/// Counts values in buckets whose width grows with the values, like HdrHistogram. Each power of two
/// is split into kSteps equal buckets, so the width of a bucket is at most 1/kSteps of any value in
/// it. Each value below 2 * kSteps has its own bucket.
class Histogram {
 public:
  static constexpr unsigned kStepBits = 7;
  /// Reported values are never lower than the exact ones, and exceed them by less than 1/kSteps.
  static constexpr std::uint64_t kSteps = 1 << kStepBits;

  /// A bucket that contains `count` values. `highest` is the highest value that it can contain.
  struct Bucket {
    std::uint64_t highest = 0;
    std::uint64_t count = 0;
  };

  Histogram();

  void record(std::uint64_t value);

  std::uint64_t count() const { return count_; }
  /// Returns the exact maximum, or 0 if there are no values.
  std::uint64_t max() const { return max_; }
  /// Returns the mean, or 0 if there are no values. Exact except for rounding.
  double mean() const;
  /// Returns a quantile, such as the median for 0.5, rounded up to the end of its bucket. Requires
  /// 0 <= part <= 1. Returns 0 if there are no values.
  std::uint64_t at(double part) const;
  /// All non-empty buckets, in ascending order.
  std::vector<Bucket> buckets() const;

 private:
  static std::size_t place(std::uint64_t value);
  static std::uint64_t highest_at(std::size_t place);

  std::vector<std::uint64_t> counts_;
  std::uint64_t count_ = 0;  // sum of counts_
  std::uint64_t max_ = 0;
  double sum_ = 0;
};

}  // namespace ticketd::load
