// Sends the requests of one series client.
#pragma once

#include <asio/io_context.hpp>
#include <atomic>
#include <chrono>
#include <memory>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "client/parsed.h"
#include "jepsen/cluster/security.h"
#include "jepsen/history/step.h"
#include "jepsen/stream.h"

namespace ticketd::jepsen::series {

/// A blocking client that keeps one connection to each node. Its sockets belong to the network
/// namespace of the thread that calls ask(). Other threads may call only cut().
class SeriesClient {
 public:
  using Clock = std::chrono::steady_clock;

  /// `nodes` are IP addresses and ports of the chosen protocol, starting with node 1.
  SeriesClient(bool uses_redis, std::vector<Address> nodes, Credentials credentials);

  bool uses_redis() const { return uses_redis_; }

  /// Sends the request in `step` to Step::node, and stores the outcome in `step`. Returns an error
  /// if the answer is malformed.
  Status ask(Step& step, Clock::time_point deadline);

  /// Breaks all connections. The outcome of a pending request is unknown.
  void cut() { is_cut_ = true; }

 private:
  /// Also sends the token of a Redis client.
  Status connect(Stream& stream, const Address& node);
  /// Reads until `take` finds a whole answer, and returns the result of `use(answer)`.
  template <class Answer, class Use>
  Status receive(Stream& stream, client::Parsed (*take)(std::string_view&, Answer&), Use use);
  /// Calls `begin` with a handler, and returns the handler's argument. Closes the stream at the
  /// deadline, and after cut().
  template <class Begin>
  Status wait_for(Stream& stream, Begin begin);

  const bool uses_redis_;
  const std::vector<Address> nodes_;
  const Credentials credentials_;
  asio::io_context loop_;
  std::vector<std::shared_ptr<Stream>> streams_;
  std::atomic<bool> is_cut_ = false;

  // The current request.
  Clock::time_point deadline_;
  bool is_malformed_ = false;
};

}  // namespace ticketd::jepsen::series
