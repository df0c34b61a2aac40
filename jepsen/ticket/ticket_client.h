// The interface between workloads and protocols.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "jepsen/history/event.h"

namespace ticketd::jepsen {

/// A request for tickets, or for the last number that was issued.
struct TicketRequest {
  Function function = Function::kTake;
  /// Empty for the unnamed sequence, which cannot be read.
  std::string sequence;
  /// Number of tickets. 0 is invalid, and nodes must refuse it.
  std::uint32_t count = 1;
  /// Idempotency key. Empty for none.
  std::string key;
  /// If true, the request uses a command or path that does not exist, and nodes must refuse it.
  bool unsupported = false;
  /// Delay after the previous request, if several are sent together.
  std::chrono::microseconds pause{0};

  /// Returns true if nodes must refuse the request. Invalid requests have no effect, so histories
  /// do not contain them.
  bool invalid() const { return unsupported || count == 0; }
};

/// The result of a request, as histories record it.
struct Reply {
  /// kOk, kFail (certainly without effect) or kInfo (outcome unknown).
  EventType type = EventType::kInfo;
  /// The answer; see Event::begin and Event::end.
  std::uint64_t begin = 0, end = 0;
  /// Number of the node that answered, or 0 if none did.
  std::uint32_t node = 0;
  /// Why the request failed, or why its outcome is unknown. Empty if the type is kOk.
  std::string error;
  /// True if a correct ticketd would never give this answer, which makes the run fail. The type is
  /// then kInfo, because the outcome of the request is unknown.
  bool malformed = false;
};

/// Sends requests to the cluster. Use it only on the event loop's thread.
class TicketClient {
 public:
  using Clock = std::chrono::steady_clock;
  using Requests = std::vector<TicketRequest>;
  /// Called with the index of a request and its reply.
  using Callback = std::function<void(std::size_t, const Reply&)>;

  virtual ~TicketClient() = default;

  /// Sends the requests to `node` (counted from 1), which may redirect them. Several requests are
  /// pipelined over one connection, and the node must answer them in order. Calls `on_reply` once
  /// per request before the deadline, in any order. Destroying this object cancels these calls.
  /// `requests` must not be empty, and no earlier request may be pending.
  virtual void ask(std::uint32_t node, Requests requests, Clock::time_point deadline,
                   Callback on_reply) = 0;

  /// Returns true if requests that are sent together take effect in order.
  virtual bool keeps_order() const = 0;

  /// Breaks all connections. The outcome of pending requests is unknown.
  virtual void cut() = 0;
};

}  // namespace ticketd::jepsen
