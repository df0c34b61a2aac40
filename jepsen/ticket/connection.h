// A persistent client connection to one node.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/result.h"
#include "jepsen/cluster/security.h"
#include "jepsen/stream.h"
#include "jepsen/ticket/protocol.h"

namespace ticketd::jepsen {

/// Connects on the first request, and reconnects if the node has closed the connection. Pending
/// handlers keep this object alive, but do nothing after close().
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  using Clock = TicketClient::Clock;

  enum class Failure {
    kNotSent,    ///< no part of the requests was sent
    kBroken,     ///< part of the requests may have been sent
    kMalformed,  ///< the node sent an invalid answer, or too many answers
  };

  /// Called with the index of a request and its answer. Once all requests have been answered, ask()
  /// may be called again.
  using Answered = std::function<void(std::size_t, const Answer&)>;
  /// Called if the remaining requests will not be answered.
  using Failed = std::function<void(Failure, const std::string&)>;

  /// `address` must be an IP address.
  Connection(asio::io_context& loop, const Protocol& protocol, Address address,
             Credentials credentials);

  /// Sends the requests. There must be at least one, and no earlier request may be pending.
  /// `requests` must stay valid until each one has been answered or has failed.
  void ask(const TicketClient::Requests& requests, Clock::time_point deadline, Answered answered,
           Failed failed);

  /// Closes the connection without reporting pending requests.
  void close();

  /// Resets the connection. Pending requests fail.
  void cut();

 private:
  void connect();
  /// Sends `text`, then the unsent requests. Waits for TicketRequest::pause before each request.
  void send(std::string text = {});
  void receive();
  void take_answers();
  /// Handles the reply to AUTH, if one is expected. Returns false if that reply is still
  /// incomplete.
  bool take_auth_reply();
  /// Handles the next answer if it is complete. Returns true if the received data may contain
  /// another one.
  bool take_answer();
  void complete(const Answer& answer);
  /// Reports the pending requests as failed. Call this on a stream error or timeout.
  void fail(const std::string& why);
  void end(Failure failure, const std::string& why);

  struct Asked {
    const TicketClient::Requests& requests;
    Answered answered;
    Failed failed;
  };

  asio::io_context& loop_;
  const Protocol& protocol_;
  const Address address_;
  const Credentials credentials_;
  /// Null before the first request.
  std::shared_ptr<Stream> stream_;
  asio::steady_timer timer_, pause_;
  /// Incremented when a batch of requests ends. Handlers of earlier batches do nothing.
  std::uint64_t round_ = 0;
  /// Number of requests that may have been sent.
  std::size_t sent_ = 0;
  /// True while waiting for the reply to AUTH.
  bool auth_pending_ = false;
  std::optional<Asked> asked_;
  /// Number of answers received.
  std::size_t answered_ = 0;
};

}  // namespace ticketd::jepsen
