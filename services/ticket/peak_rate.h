// Tracks the peak rate at which numbers were issued today and yesterday.
#pragma once

#include <algorithm>
#include <cstdint>

namespace ticketd::ticket {

/// Number of tickets issued in the busiest minute of today, and in the busiest minute of yesterday.
/// Days are measured in replicated time, so that the values of several members can be combined.
struct PeakRate {
  std::uint64_t day = 0;
  std::uint64_t busiest_minute = 0;
  std::uint64_t busiest_minute_before = 0;

  void add(const PeakRate& other) {
    if (other.day > day) {
      busiest_minute_before = other.day == day + 1 ? busiest_minute : 0;
      busiest_minute = 0;
      day = other.day;
    }
    if (other.day == day) {
      busiest_minute = std::max(busiest_minute, other.busiest_minute);
      busiest_minute_before = std::max(busiest_minute_before, other.busiest_minute_before);
    } else if (other.day + 1 == day) {
      busiest_minute_before = std::max(busiest_minute_before, other.busiest_minute);
    }
  }
  /// Returns the number of tickets in the busiest minute. Covers at least the last 24 hours.
  std::uint64_t most() const { return std::max(busiest_minute, busiest_minute_before); }

  bool operator==(const PeakRate&) const = default;
};

/// Measures the PeakRate.
class PeakRateMeter {
 public:
  /// Call this after `numbers` tickets have been issued. `time_us` is replicated time, which never
  /// decreases.
  void given(std::uint64_t time_us, std::uint64_t numbers) {
    constexpr std::uint64_t kMinute = 60'000'000;
    constexpr std::uint64_t kMinutesOfDay = 1'440;
    const std::uint64_t minute = time_us / kMinute;
    in_minute_ = minute == minute_ ? in_minute_ + numbers : numbers;
    minute_ = minute;
    peak_rate_.add({minute / kMinutesOfDay, in_minute_, 0});
  }
  const PeakRate& peak_rate() const { return peak_rate_; }

 private:
  std::uint64_t minute_ = 0;
  std::uint64_t in_minute_ = 0;
  PeakRate peak_rate_;
};

}  // namespace ticketd::ticket
