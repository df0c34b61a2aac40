// A blocking connection to the peer port.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/clock.h"
#include "net/security.h"
#include "net/wire/frame_decoder.h"

namespace ticketd::net {

/// One connection of the functions in net/exchange.h. Call connect(), secure() and handshake(), and
/// then make any number of requests. Discard the object after an error. Not thread-safe.
class Exchange {
 public:
  Exchange(std::string name, const Security& security, bool speaks_tls)
      : name_(std::move(name)), security_(security), speaks_tls_(speaks_tls), socket_(loop_) {}

  asio::error_code reach(const asio::ip::tcp::endpoint& endpoint, Clock::time_point deadline);

  Status connect(const asio::ip::tcp::endpoint& endpoint, Clock::time_point deadline);

  /// Performs the TLS handshake, if this side uses TLS.
  Status secure(Clock::time_point deadline);

  Status handshake(std::optional<std::uint64_t> cluster_id, Clock::time_point deadline);

  Result<Probed> probe(const Probe& message, Clock::time_point deadline);

  /// Sends nothing, and waits until the peer closes the connection.
  Status leave(Clock::time_point deadline);

  /// Returns true if the node has replied recently. If it owes no reply, it must neither have
  /// closed the connection nor have sent anything since.
  bool is_usable();
  bool has_pending_calls() const { return !pending_.empty(); }
  const std::string& name() const { return name_; }

  /// Returns true if the handshake took too long for this side, or for the node.
  bool timed_out() const;
  /// Returns true if the peer closed the connection instead of answering.
  bool hung_up() const { return hung_up_; }
  /// Returns true if a node has refused the TLS handshake.
  bool declined() const { return declined_; }
  /// Returns true if the peer refused our certificate.
  bool is_refused() const { return channel_ != nullptr && channel_->is_refused(); }
  /// Returns true if the peer is on this machine.
  bool stays_here() const { return stays_here_; }
  bool connected() const { return connected_at_.has_value(); }
  /// Returns true if a node answered, but does not use the caller's cluster key.
  bool barred() const { return barred_; }
  /// Unset if no node has answered the handshake.
  const std::optional<Welcome>& welcome() const { return welcome_; }

  /// Sends the call, unless an equal one is pending.
  Status send(const Call& call, Clock::time_point deadline);

  /// Calls send(), and waits for the reply. A backup may take any time on a thin link, so its
  /// deadline moves for as long as bytes arrive.
  Result<Reply> request(const Call& call, Clock::time_point deadline);

 private:
  /// A call that was sent, and whose reply request() has not returned yet.
  struct Pending {
    std::uint64_t id = 0;
    Call call;
    std::optional<Reply> reply;
  };

  /// Runs one asynchronous operation. Returns timed_out, and closes the socket, if it does not end
  /// by the deadline.
  template <class Operation>
  asio::error_code run(Clock::time_point deadline, Operation&& operation);

  Status write(const std::string& bytes, Clock::time_point deadline);

  /// Reads once, and passes the data to the decoder.
  Status read(Clock::time_point deadline);

  Status decrypt(std::string_view received, Clock::time_point deadline);

  /// Sends a frame and waits for the answer.
  Result<Frame> say(const Frame& frame, Clock::time_point deadline);

  Status write_frame(const Frame& frame, Clock::time_point deadline);

  /// Fails once the deadline has passed, and nothing has arrived for `silence`.
  Result<Frame> read_frame(Clock::time_point deadline, Clock::duration silence);

  std::string advice_if_hung_up() const;
  static std::string describe(const asio::error_code& error);

  const std::string name_;
  const Security security_;
  const bool speaks_tls_;
  asio::io_context loop_;
  asio::ip::tcp::socket socket_;
  /// Null for plain text.
  std::unique_ptr<tls::Channel> channel_;
  FrameDecoder decoder_{Expected::kHelloAnswer};
  bool hung_up_ = false;
  bool declined_ = false;
  bool stays_here_ = false;
  bool timed_out_ = false;
  std::optional<Clock::time_point> connected_at_;
  bool barred_ = false;
  std::optional<Welcome> welcome_;
  std::list<Pending> pending_;
  std::uint64_t last_id_ = 0;
  Clock::time_point replied_at_;
};

}  // namespace ticketd::net
