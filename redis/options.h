// Options and limits of the Redis front end.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/text/times.h"
#include "base/version.h"
#include "net/access/guard.h"
#include "net/io/budget.h"
#include "net/io/limits.h"
#include "net/io/slow_requests.h"
#include "redis/counters/counter_keys.h"
#include "redis/limits.h"

namespace ticketd::redis {

/// By default, idle connections are never closed, because Redis clients keep them in pools and
/// expect them to stay open.
inline io::Limits default_limits() { return {.idle_time = std::chrono::milliseconds(0)}; }

struct Options {
  /// An address or a name that resolves to one. If empty, no port is opened.
  std::string host = "127.0.0.1";
  /// 0 chooses a free port.
  std::uint16_t port = 0;
  /// Lets all clients change the cluster (--redis-admin).
  bool remote_admin = false;
  /// Makes a follower forward requests for tickets, instead of replying MOVED (--redis-forward).
  bool forward = false;
  CounterKeys counters{};
  RequestLimits request{};
  TransactionLimits transaction{};
  io::Limits limits = default_limits();
  /// Logs slow requests. Must outlive the server. May be null.
  io::SlowRequests* slow_requests = nullptr;
  /// The access rules.
  std::shared_ptr<access::Guard> guard = std::make_shared<access::Guard>();
  /// The memory for batches that are larger than other requests may be.
  std::shared_ptr<io::Budget> budget = std::make_shared<io::Budget>();
  /// Returns the Unix time that TIME reports, and from which EXPIREAT counts.
  std::function<std::uint64_t()> wall_clock_ms = now_ms;
  /// Returns false while the other members may still correct that time.
  std::function<bool()> is_clock_settled = [] { return true; };
  std::string version{ticketd::version()};
};

}  // namespace ticketd::redis
