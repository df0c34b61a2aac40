// A server for one protocol: its listening sockets and its connections.
#pragma once

#include <array>
#include <asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "base/metrics/requests.h"
#include "base/result.h"
#include "net/serve/connection.h"
#include "net/serve/encryption.h"
#include "net/serve/limits.h"
#include "net/serve/listener.h"
#include "net/serve/protocol.h"

namespace ticketd::serve {

/// The base class of the front ends. A derived class creates the Protocol of each connection, and
/// adds functions to open and start the server. Use only on the event loop's thread.
class Server {
 public:
  /// Closes all connections immediately. Services must still answer their pending calls before the
  /// event loop is destroyed, but those answers are ignored.
  virtual ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Enables TLS. `encryption` must remain valid until the server is destroyed, or until close()
  /// has called `closed`.
  void use(Encryption& encryption);

  /// Also listens on a Unix socket, whose clients share the limits of the port. Call this at most
  /// once, before turn_away() and start(). Errors name the path and the reason.
  Status listen_on(const UnixEndpoint& endpoint);

  /// Accepts clients and tells them that the node is not ready, until start() is called. Without
  /// this call, clients wait in the backlog until start(). Call this at most once.
  void turn_away();

  /// The port on which the server listens. If port 0 was requested, this is the port that was
  /// chosen. Returns 0 if the server has only a Unix socket.
  std::uint16_t port() const;

  /// Number of connections, including the ones that are being closed.
  std::size_t connections() const;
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
  const Refusals& refusals() const;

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
  class Impl;

  /// Binds and listens. Clients wait in the backlog until turn_away() or start(). `loop` must
  /// outlive the server. Errors name the address and the reason.
  static Result<std::shared_ptr<Impl>> listen(asio::io_context& loop, const Endpoint& endpoint,
                                              const Limits& limits);
  explicit Server(std::shared_ptr<Impl> impl);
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
  /// Creates the protocol of a new connection. The protocol may outlive the server until its
  /// pending calls have ended. Also called before start(), for clients that are turned away.
  virtual std::unique_ptr<Protocol> make_protocol(Connection& connection) = 0;

  /// Shared with pending handlers of the event loop.
  std::shared_ptr<Impl> impl_;
  /// Indexed by Transport.
  std::array<metrics::Requests, 2> requests_;
};

}  // namespace ticketd::serve
