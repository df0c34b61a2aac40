// Lock requests over HTTP (docs/locks.md).
#pragma once

#include <atomic>
#include <chrono>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "client/connection.h"
#include "client/http.h"
#include "jepsen/cluster/security.h"
#include "jepsen/lock/history.h"

namespace ticketd::jepsen::lock {

/// Sets the type, error and number of `step` from `answer`. Returns an error if a correct ticketd
/// would never give this answer.
Status interpret(const client::HttpAnswer& answer, Step& step);

/// A blocking client that keeps one connection to each node. Its sockets belong to the network
/// namespace of the thread that calls ask(). Other threads may call only cut().
class HttpClient {
 public:
  using Clock = std::chrono::steady_clock;

  /// `nodes` are IP addresses and HTTP ports, starting with node 1.
  HttpClient(std::vector<Address> nodes, Credentials credentials);

  /// Sends the request in `step` to Step::node, and stores the outcome in `step`. A request to take
  /// a lock waits in the lock's queue for up to `wait`. Returns an error if the answer is
  /// malformed.
  Status ask(Step& step, std::chrono::milliseconds wait, Clock::time_point deadline);

  /// Breaks all connections. The outcome of a pending request is unknown.
  void cut() { is_cut_ = true; }

 private:
  Status connect(client::Connection& connection, const Address& node, Clock::time_point deadline);
  /// Sends pending data, and receives once.
  Status exchange(client::Connection& connection, Clock::time_point deadline);
  /// Waits for one of the poll() `events`. Fails at the deadline, and after cut().
  Status wait_for(const client::Connection& connection, short events, Clock::time_point deadline);

  const std::vector<Address> nodes_;
  const Credentials credentials_;
  std::vector<client::Connection> connections_;
  std::atomic<bool> is_cut_ = false;
};

}  // namespace ticketd::jepsen::lock
