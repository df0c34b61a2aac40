// Sends one request at a time, and finds out whether it was done, not done, or may have been done.
#pragma once

#include <asio/io_context.hpp>
#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "cli/protocol_clients/http.h"
#include "cli/protocol_clients/parsed.h"
#include "cli/protocol_clients/redis.h"
#include "jepsen/cluster/security.h"
#include "jepsen/history/step.h"
#include "jepsen/stream.h"

namespace ticketd::jepsen {

/// An HTTP request without the host and the token, which the client adds.
struct HttpCall {
  const char* method = "GET";
  std::string target;
  /// Additional headers, each with its CRLF.
  const char* headers = "";
  std::string body{};
};

/// Keeps one connection to each node. Use a client for either HTTP or the Redis protocol. Its
/// sockets belong to the network namespace of the thread that asks. Other threads may call only
/// cut().
class BlockingClient {
 public:
  using Clock = std::chrono::steady_clock;
  /// Stores the outcome in the step. Returns an error if ticketd never gives this answer.
  template <class Answer>
  using Interpret = Status (*)(const Answer&, Step&);

  /// `nodes` are IP addresses and ports of the protocol, starting with node 1.
  BlockingClient(std::vector<Address> nodes, Credentials credentials);

  /// Sends the request to Step::node, and passes the answer to `interpret`. Without an answer, the
  /// step fails if nothing was sent, and otherwise its outcome is unknown. Returns an error if the
  /// answer is malformed.
  Status ask_http(Step& step, const HttpCall& call, Interpret<client::HttpAnswer> interpret,
                  Clock::time_point deadline);
  Status ask_redis(Step& step, const std::string& command, Interpret<client::RedisReply> interpret,
                   Clock::time_point deadline);

  /// Breaks all connections. The outcome of a pending request is unknown.
  void cut() { is_cut_ = true; }

 private:
  template <class Answer>
  using Parse = client::Parsed (*)(std::string_view&, Answer&);

  template <class Answer>
  Status ask(Step& step, const std::string& request, Parse<Answer> parse,
             Interpret<Answer> interpret, Clock::time_point deadline);
  /// Sends the token, if there is one, on a new Redis connection.
  Status authenticate(Stream& stream);
  /// Reads until `parse` finds a whole answer, and returns the result of `use(answer)`.
  template <class Answer, class Use>
  Status receive(Stream& stream, Parse<Answer> parse, Use use);
  /// Calls `begin` with a handler, and returns the handler's argument. Closes the stream at the
  /// deadline, and after cut().
  template <class Begin>
  Status wait_for(Stream& stream, Begin begin);

  const std::vector<Address> nodes_;
  const Credentials credentials_;
  asio::io_context loop_;
  std::vector<std::shared_ptr<Stream>> streams_;
  std::atomic<bool> is_cut_ = false;

  // The current request.
  Clock::time_point deadline_;
  bool is_malformed_ = false;
};

}  // namespace ticketd::jepsen
