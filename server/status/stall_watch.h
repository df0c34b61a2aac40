// Measures the lag of the event loop.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>

#include "base/metrics/histogram.h"

namespace ticketd::server {

/// Sets a timer ten times a second, and records how late it fires. The cost does not depend on the
/// number of events.
class StallWatch {
 public:
  explicit StallWatch(asio::io_context& loop) : timer_(loop) {}

  /// Watches until stop().
  void start();
  void stop() { timer_.cancel(); }

  const metrics::Histogram& delays() const { return delays_; }

 private:
  asio::steady_timer timer_;
  metrics::Histogram delays_{metrics::kFineBuckets};
};

}  // namespace ticketd::server
