// The clock that `ticketd lock` uses to measure a lock's time to live.
#pragma once

#include <chrono>
#include <ctime>

namespace ticketd::cli {

/// Unlike std::chrono::steady_clock, this clock keeps running while the machine is suspended.
struct BootClock {
  using duration = std::chrono::nanoseconds;
  using time_point = std::chrono::time_point<BootClock>;
  static constexpr clockid_t kId = CLOCK_BOOTTIME;

  static time_point now() {
    timespec time{};
    ::clock_gettime(kId, &time);
    return time_point(std::chrono::seconds(time.tv_sec) + duration(time.tv_nsec));
  }
};

inline timespec to_timespec(BootClock::duration time) {
  return {time.count() / 1'000'000'000, time.count() % 1'000'000'000};
}

}  // namespace ticketd::cli
