#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cli/load/time.h"
#include "cli/load/work.h"
#include "net/tls/context.h"

namespace ticketd::load {

inline constexpr std::uint64_t kClientsMax = 20'000;
inline constexpr std::uint64_t kPipelineMax = 10'000;
inline constexpr std::uint64_t kRateMax = 10'000'000;

struct Options {
  /// Addresses as HOST:PORT or unix:PATH, at least one.
  std::vector<std::string> nodes;
  Work work;
  /// The TLS context (Context::for_load()), or null for plain text. Without TLS, tokens are sent
  /// only to servers on this machine.
  std::shared_ptr<const tls::Context> tls{};
  /// Number of connections, from 1 to kClientsMax.
  std::uint64_t clients = 1;
  /// Maximum number of pending requests per connection, from 1 to kPipelineMax.
  std::uint64_t pipeline = 1;
  /// Requests per second, up to kRateMax. They are sent on a schedule that does not wait for
  /// answers (open loop). If the rate is 0, a new request is sent whenever an answer arrives
  /// (closed loop).
  std::uint64_t rate = 0;
  /// Duration of the warm-up. Its requests do not count.
  Nanos warm_up = kSecond;
  /// The measurement ends after this time or this number of requests, whichever comes first. 0
  /// means no limit.
  Nanos time = 10 * kSecond;
  std::uint64_t requests = 0;
  /// Time limit for each reply. The search for the first node may take twice as long.
  Nanos timeout = 5 * kSecond;
  /// If this flag becomes true, the run ends early and returns its report. May be null.
  const std::atomic<bool>* stop = nullptr;
};

}  // namespace ticketd::load
