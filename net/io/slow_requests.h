// Logs slow requests with a breakdown of their time.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/address.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/metrics/entry_times.h"
#include "base/metrics/requests.h"

namespace ticketd::io {

/// Logs slow requests of all front ends. Use only on the event loop's thread.
class SlowRequests {
 public:
  /// Maximum number of log lines per second. Further slow requests are counted but not logged.
  static constexpr std::uint64_t kLinesMax = 10;

  /// The sequence, lock or path that a request refers to.
  struct Subject {
    std::string_view kind = "sequence";
    /// Empty for the unnamed sequence, and for a request with several names.
    std::string name{};
  };
  struct Request {
    metrics::Request counted;
    /// Name of the protocol, as in the metrics.
    std::string_view protocol;
    asio::ip::address client;
    Subject subject{};
  };
  /// Returns the timestamps of the log entry that contains the request being answered. Returns null
  /// if there is no such entry, or if another node proposed it.
  using Entry = std::function<const metrics::EntryTimes*()>;

  explicit SlowRequests(asio::io_context& loop) : timer_(loop) {}

  /// Requests that take at least this long are slow. 0 disables the log.
  void set_limit(std::chrono::milliseconds limit) { limit_ = limit; }
  /// Sets the function that returns the time that requests may take in addition to the limit.
  void set_allowance(std::function<std::chrono::microseconds()> allowance) {
    allowance_ = std::move(allowance);
  }
  /// Sets the function that supplies timestamps. By default, only a request's total time is logged.
  void set_entry(Entry entry) { entry_ = std::move(entry); }

  /// Returns true if `request`, which is being answered now, has taken too long. To avoid reading
  /// the clock, uses the timestamps from set_entry() when they are available.
  bool is_slow(const metrics::Request& request) const {
    if (limit_.count() == 0 || !metrics::is_timed(request.operation)) return false;
    const metrics::Clock::duration took = answered_at(entry()) - request.came;
    return took >= limit_ && (!allowance_ || took >= limit_ + allowance_());
  }
  void log(const Request& request);

 private:
  const metrics::EntryTimes* entry() const { return entry_ ? entry_() : nullptr; }
  static metrics::Clock::time_point answered_at(const metrics::EntryTimes* entry) {
    return entry != nullptr ? entry->applied : metrics::Clock::now();
  }
  void end_second();

  std::chrono::milliseconds limit_{0};
  std::function<std::chrono::microseconds()> allowance_;
  Entry entry_;
  /// Runs for one second after a slow request. Until it expires, in_second_ counts the slow
  /// requests.
  asio::steady_timer timer_;
  std::uint64_t in_second_ = 0;
};

}  // namespace ticketd::io
