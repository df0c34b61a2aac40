// Finds out which nodes are running at a list of addresses.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "replica/members/founding.h"
#include "server/security/peer_security.h"

namespace ticketd::server {

/// Probes all addresses in parallel. Blocks until each has answered, or was silent for two seconds.
/// `self` is this process's id (see net::Probed::process).
std::vector<replica::ProbeResult> probe_all(const std::vector<std::string>& list,
                                            const net::Security& security, std::uint64_t self = 0);

/// Calls probe_all() periodically on its own thread.
class Prober {
 public:
  Prober(asio::io_context& loop, const PeerSecurity& security, std::uint64_t self = 0)
      : loop_(loop), security_(security), self_(self), timer_(loop) {}

  /// Calls `wanted` every second to get a list of addresses to probe, which may be empty. Passes
  /// the results to `seen`. Both run on the loop.
  void start(std::function<std::vector<std::string>()> wanted,
             std::function<void(const std::vector<replica::ProbeResult>&)> seen);
  /// Begins the first round now, instead of in a second. Call this right after start().
  void hurry() { timer_.cancel(); }
  /// Stops probing. The functions that were passed to start() are not called again.
  void stop();

 private:
  void wait();
  void probe(const std::vector<std::string>& list);

  asio::io_context& loop_;
  const PeerSecurity& security_;
  const std::uint64_t self_;
  asio::steady_timer timer_;
  std::function<std::vector<std::string>()> wanted_;
  std::function<void(const std::vector<replica::ProbeResult>&)> seen_;
  bool stopped_ = false;
  /// Last, so that the destructor first waits until the current probes have ended.
  std::jthread thread_;
};

}  // namespace ticketd::server
