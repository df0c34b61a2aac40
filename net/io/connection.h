// The connection of one client, for any protocol.
#pragma once

#include <asio/ip/tcp.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "net/io/encryption.h"
#include "net/io/limits.h"
#include "net/io/protocol.h"
#include "net/io/ready_set.h"
#include "net/io/secure_socket.h"

namespace ticketd::io {

/// Moves bytes between a client's socket (plain text or TLS) and a Protocol, and enforces the
/// limits and timeouts in Limits.
///
/// Every event handler ends with a call of advance(), which parses input, writes the responses that
/// are ready, and decides what to wait for next. A protocol calls call_begun() before it passes a
/// request to a service, and call_ended() when it has the answer. Responses that become ready
/// together are written together, because the owner calls resume() after all of them.
///
/// Created by Server, and kept alive by shared_ptr until it is closed and all calls into services
/// have ended. Use only on the event loop's thread.
class Connection final : public std::enable_shared_from_this<Connection>,
                         private SecureSocket::User {
 public:
  using Clock = SecureSocket::Clock;

  /// The interface between a connection and its server.
  class Owner {
   public:
    /// Creates the protocol of `connection`. Called by the constructor of Connection.
    virtual std::unique_ptr<Protocol> make_protocol(Connection& connection) = 0;
    virtual const Limits& limits() const = 0;
    /// Returns true if the server is close to Limits::connections.
    virtual bool is_crowded() const = 0;
    /// Returns the buffer for reading from sockets. All connections share it, because each one
    /// parses or copies its data before the next one reads.
    virtual std::span<char> read_buffer() = 0;
    virtual ReadySet& ready_set() = 0;
    /// Returns the TLS settings and state, or null if the server does not use TLS.
    virtual Encryption* encryption() = 0;
    /// Called when a client is rejected because of a TLS problem: unexpected TLS, missing TLS, or a
    /// failed handshake. `why` is the reason, as text for the log.
    virtual void on_tls_rejected(const Connection& connection, const std::string& why) = 0;
    /// Calls resume() soon, but not from within this call.
    virtual void resume_later(std::shared_ptr<Connection> connection) = 0;
    /// Returns true if the connections have used up their time, so that other work must run first.
    virtual bool is_slice_over() const = 0;
    /// Called when the connection has been closed. The connection never calls its owner again.
    virtual void closed(Connection& connection) = 0;

   protected:
    ~Owner() = default;
  };

  /// `socket` must be connected and non-blocking. If `owner` is destroyed before the connection, it
  /// must call abandon() first.
  Connection(asio::ip::tcp::socket socket, Owner& owner);

  // --- For the owner -----------------------------------------------------------------------------
  /// Serves the client until it disconnects or a limit is exceeded.
  void serve();
  /// Sends the reason and closes the connection. If Protocol::answers_refused() returns true, the
  /// protocol handles one request first.
  void refuse(Reason why);
  /// Writes the responses that are ready, and reads remaining data from the socket.
  void resume();
  /// Enforces the timeouts. Call this periodically.
  void check_time(Clock::time_point now);
  /// Closes the connection if its client is still silent or unauthenticated after a grace period,
  /// or if its last response was sent. Returns true if it was closed. The server calls this to make
  /// room for a new client.
  bool evict_if_silent(Clock::time_point now);
  /// Makes the next response the last one, if the protocol can announce that (HTTP: `Connection:
  /// close`).
  void close_after_next_response();
  /// Accepts no new requests, and closes when all pending ones are answered.
  void drain();
  /// Closes immediately, without calling the owner.
  void abandon();
  const Protocol& protocol() const { return *protocol_; }
  /// Number of bytes in output() that the socket has not taken yet.
  std::size_t unsent() const { return out_.size() - sent_; }
  /// Index in the owner's list of connections.
  std::size_t index = 0;
  /// The client address that the owner charges this connection to (see
  /// Limits::connections_of_address).
  asio::ip::address charged_address;

  // --- For the protocol --------------------------------------------------------------------------
  /// Returns true if responses can still be written.
  bool serving() const { return closing_ < Closing::kLingering; }
  /// Returns true if the connection will be closed, so that the next response should be its last.
  bool parting() const { return closing_ >= Closing::kParting; }
  /// Returns true if the client has closed the connection, or at least its sending side.
  bool client_has_left() const { return !serving() || socket_.has_hung_up(); }
  const Limits& limits() const { return limits_; }
  /// Returns true if few connections are left. A request must then not wait for an event. The
  /// client that causes the event may need one of them. Requires serving().
  bool is_crowded() const { return owner_->is_crowded(); }
  /// Returns true if further work must wait for write_soon(). That may be so whenever the caller
  /// is a service's callback. Protocol::write_ready() normally begins with time left.
  bool is_slice_over() const { return owner_ != nullptr && owner_->is_slice_over(); }
  /// Returns the reason if the client is being refused. In that case the protocol may answer one
  /// short request.
  std::optional<Reason> refusal() const { return refusal_; }
  /// Returns the start time of the server's current batch of reads or writes. Cheaper than reading
  /// the clock. Requires serving().
  Clock::time_point batch_time() const { return owner_->ready_set().time(); }
  Transport transport() const { return socket_.transport(); }
  /// The client's address and port (see Socket::client()).
  asio::ip::tcp::endpoint client() const { return socket_.client(); }
  /// Returns true if the client came through a Unix socket. Such a client cannot follow a redirect.
  bool is_unix() const { return socket_.is_unix(); }
  /// Time since the last request or response, with the precision of check_time().
  Clock::duration idle_time(Clock::time_point now) const {
    return idle_since_ ? now - *idle_since_ : Clock::duration::zero();
  }
  /// Call this when a complete request was received.
  void note_request();
  /// Accepts no more requests, and closes when the pending ones are answered.
  void end_input() { input_ended_ = true; }
  /// Like end_input(), for a large request that was refused before its end. Most clients read only
  /// after they have sent everything. So input of any size is dropped, for Limits::request_time.
  void end_large_input() { input_ended_ = lingers_long_ = true; }
  /// Drops unsent responses, and closes the connection soon.
  void discard();
  /// Returns the output buffer. A protocol may append a response directly if no earlier response is
  /// still pending.
  std::string& output() { return out_; }
  /// Schedules Protocol::write_ready(). Use this for unsolicited output, such as events.
  void write_soon();
  /// Call this before calling a service. Keeps the connection and its protocol alive until
  /// call_ended(). Both may be destroyed during call_ended().
  void call_begun();
  void call_ended();

 private:
  /// The stages of closing, in order. Stages may be skipped.
  enum class Closing {
    kNo,
    /// The next response will be the last one (see close_after_next_response()).
    kParting,
    /// No new requests are accepted (see drain()).
    kDraining,
    /// The last response was sent. Further input is dropped.
    kLingering,
    kClosed,
  };

  bool join();
  void end(Reason why);
  void advance();
  void parse(std::string_view& input);
  void send();
  void drop_sent();
  void settle();
  void time_request(bool running);
  void check_idle(Clock::time_point now);
  void check_refused(Clock::duration idle);
  void linger();
  void close();

  void on_ready(bool writable_again) override;
  void on_handshake() override;
  std::size_t message_bytes(std::string_view bytes) const override {
    return protocol_->message_bytes(bytes);
  }
  void wait_readable();
  void read_if_ready();
  void read();
  bool may_start_tls() const;
  void on_first_bytes(std::string_view bytes);
  void on_bytes(std::string_view bytes);
  void on_end();
  void on_failure();
  void drop(std::size_t bytes);

  bool full(const Load& load) const;
  bool wants_bytes(const Load& load) const;
  bool drained(const Load& load) const;
  void mark_if_last();
  void later();

  Owner* owner_;
  const Limits& limits_;
  SecureSocket socket_;
  const Clock::time_point opened_ = Clock::now();
  /// True once the client has sent data.
  bool begun_ = false;
  Closing closing_ = Closing::kNo;
  std::optional<Reason> refusal_;

  /// Input that arrived while there was no room or time for more requests. Holds at most one read
  /// buffer plus one TLS record.
  std::string input_;
  /// True if no more input is parsed, not even the rest of a partial request.
  bool input_ended_ = false;
  bool discards_ = false;
  bool parsing_ = false;
  /// True if the connection is waiting for input.
  bool reading_ = false;
  std::string out_;
  /// Number of sent bytes at the front of out_.
  std::size_t sent_ = 0;
  bool resume_due_ = false;

  /// Number of pending calls into services.
  std::size_t calls_ = 0;
  std::shared_ptr<Connection> held_by_calls_;

  /// Start of the idle period. To avoid reading the clock, requests and responses just clear this
  /// field. The next check_time() sets it again.
  std::optional<Clock::time_point> idle_since_;
  /// When the first byte of a partial request arrived. Unset if there is no partial request.
  std::optional<Clock::time_point> request_began_;
  Clock::time_point linger_until_{};
  std::size_t lingered_bytes_ = 0;
  bool lingers_long_ = false;

  /// Must be the last member, because the protocol's constructor may use the other members.
  const std::unique_ptr<Protocol> protocol_;
};

}  // namespace ticketd::io
