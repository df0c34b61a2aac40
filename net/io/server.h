// A server for one protocol: its listening sockets and its connections.
#pragma once

#include <array>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/lifetime.h"
#include "base/metrics/requests.h"
#include "base/result.h"
#include "net/io/connection.h"
#include "net/io/encryption.h"
#include "net/io/limits.h"
#include "net/io/listener.h"
#include "net/io/protocol.h"
#include "net/io/rounds.h"

namespace ticketd::io {

/// The base class of the front ends. A derived class creates the Protocol of each connection, and
/// adds functions to open and start the server. Use only on the event loop's thread.
///
/// Connections work in slices of time. When a slice is over, the remaining ones queue up, and get
/// one slice in each round of the event loop. Heartbeats and other clients pass in between.
class Server : public Connection::Owner {
 public:
  /// Closes all connections immediately. Services must still answer their pending calls before the
  /// event loop is destroyed, but those answers are ignored.
  virtual ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Enables TLS. `encryption` must remain valid until the server is destroyed, or until close()
  /// has called `closed`.
  void use(Encryption& encryption) { encryption_ = &encryption; }

  /// Also listens on a Unix socket, whose clients share the limits of the port. Call this at most
  /// once, before turn_away() and start(). Errors name the path and the reason.
  Status listen_on(const UnixEndpoint& endpoint) { return listener_->listen_on(endpoint); }

  /// Accepts clients and tells them that the node is not ready, until start() is called. Without
  /// this call, clients wait in the backlog until start(). Call this at most once.
  void turn_away();

  /// The port on which the server listens. If port 0 was requested, this is the port that was
  /// chosen. Returns 0 if the server has only a Unix socket.
  std::uint16_t port() const { return listener_->port(); }

  /// Number of connections, including the ones that are being closed.
  std::size_t connections() const { return connections_.size(); }
  /// Returns true if a new client must displace another one, or is refused.
  bool is_at_limit() const { return connections_.size() >= limits_.connections; }
  /// Number of plain-text or TLS connections. A client that has sent nothing counts as plain text.
  std::size_t connections(Transport transport) const;

  /// Connections that the server rejected since it started.
  struct Refusals {
    /// Rejected because of Limits::connections.
    std::uint64_t above_limit = 0;
    /// Rejected because of Limits::connections_of_address.
    std::uint64_t above_limit_of_address = 0;
    /// Rejected because TLS was unexpected or missing, or because the handshake failed.
    std::uint64_t tls = 0;
  };
  const Refusals& refusals() const { return refusals_; }

  /// Statistics of the requests that were answered since the server started.
  const metrics::Requests& requests(Transport transport) const {
    return requests_[static_cast<std::size_t>(transport)];
  }

  /// Closes the listening sockets. Open connections continue.
  void stop_accepting();

  /// Shuts down gracefully. Stops accepting, and makes the next response on each connection the
  /// last one, if the protocol supports that. Idle connections close after Limits::parting_time.
  /// Busy ones close when their requests are answered, or after a further Limits::close_time. Calls
  /// `closed` from the event loop when all connections are closed. Call this once.
  void close(std::function<void()> closed);

 protected:
  struct Sockets {
    std::shared_ptr<Listener> listener;
    std::shared_ptr<ReadySet> ready_set;
  };

  /// Binds and listens. Clients wait in the backlog until turn_away() or start(). `loop` must
  /// outlive the server. Errors name the address and the reason.
  static Result<Sockets> listen(asio::io_context& loop, const Endpoint& endpoint);
  Server(Sockets sockets, const Limits& limits);
  asio::io_context& loop() const { return loop_; }
  /// Adds these operations to the metrics, with a count of 0.
  void count(const std::vector<const metrics::Operation*>& operations);
  metrics::Requests& requests(Transport transport) {
    return requests_[static_cast<std::size_t>(transport)];
  }

  /// Starts to serve. Call this once.
  void start();
  /// Closes all connections immediately. If Protocol objects use fields of a derived server class,
  /// the destructor of that class must call this.
  void abandon();

  /// Calls `see` for the protocol of each open connection, in no particular order.
  void visit(const std::function<void(const Protocol&)>& see) const;

 private:
  /// Maximum size of a read.
  static constexpr std::size_t kReadBytes = std::size_t{64} * 1024;

  /// Creates the protocol of a new connection. The protocol may outlive the server until its
  /// pending calls have ended. Also called before start(), for clients that are turned away.
  std::unique_ptr<Protocol> make_protocol(Connection& connection) override = 0;
  const Limits& limits() const override { return limits_; }
  bool is_crowded() const override {
    return connections_.size() > limits_.connections - limits_.connections / 10;
  }
  std::span<char> read_buffer() override { return read_buffer_; }
  ReadySet& ready_set() override { return *ready_set_; }
  Encryption* encryption() override { return encryption_; }
  void on_tls_rejected(const Connection& connection, const std::string& why) override;
  void resume_later(std::shared_ptr<Connection> connection) override;
  bool is_slice_over() const override;
  void closed(Connection& connection) override;

  void start_accepting();
  void on_accept(asio::ip::tcp::socket socket);
  void make_room();
  bool has_enough(const asio::ip::address& client);
  void resume();
  void resume_postponed();
  void check_later();
  void check();
  void drain();
  void abandon_all();
  void finish_if_closed();

  asio::io_context& loop_;
  const Limits limits_;
  const std::shared_ptr<Listener> listener_;
  const std::shared_ptr<ReadySet> ready_set_;
  /// Null if TLS is disabled.
  Encryption* encryption_ = nullptr;
  /// False until start() or turn_away(). Clients wait in the backlog until then.
  bool accepting_ = false;
  bool serving_ = false;
  std::array<char, kReadBytes> read_buffer_;

  /// Each connection stores its position in this vector, in Connection::index.
  std::vector<std::shared_ptr<Connection>> connections_;
  /// Index of the last connection that make_room() has examined.
  std::size_t next_candidate_ = 0;
  /// Number of connections per client address. Empty if this number is not limited.
  std::map<asio::ip::address, std::size_t> counts_;
  Connection::Clock::time_point next_warning_{};
  Connection::Clock::time_point next_tls_warning_{};
  Refusals refusals_;
  std::vector<std::shared_ptr<Connection>> to_resume_;
  std::vector<std::shared_ptr<Connection>> resuming_;
  Task resume_task_;
  /// Connections whose slice was over before they were resumed. Unless this is empty, a call of
  /// resume_postponed() is scheduled.
  std::deque<std::shared_ptr<Connection>> postponed_;

  /// Schedules check(). Runs while there are connections.
  asio::steady_timer check_timer_;
  bool checking_ = false;

  asio::steady_timer close_timer_;
  bool closing_ = false;
  std::function<void()> on_closed_;

  /// Indexed by Transport.
  std::array<metrics::Requests, 2> requests_;
  Lifetime lifetime_;
};

}  // namespace ticketd::io
