// A client connection for any protocol.
#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "net/tls/channel.h"

namespace ticketd::client {

struct Endpoint {
  /// HOST:PORT in canonical form, or unix:PATH. Unix sockets cannot be used with TLS.
  std::string name;
  sockaddr_storage address{};
  socklen_t address_bytes = 0;
};

/// Resolves HOST:PORT to one or more addresses. Blocks during the lookup.
Result<std::vector<Endpoint>> resolve(std::string_view server);

/// A non-blocking connection with its buffers, in plain text or with TLS. Not thread-safe. The
/// owner waits for the socket with epoll, poll or Asio:
///
///   connection.open(endpoint, tls);           // then wait until the socket is writable
///   connection.finish_connecting();
///   connection.unsent() += request;
///   connection.send();                        // then wait until it is readable
///   connection.receive();
///   connection.take(parse(connection.received()));
///
/// After an error, close() the connection. It can be opened again.
class Connection {
 public:
  Connection() = default;
  ~Connection() { close(); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Starts to connect. Requires a closed connection. Uses plain text if `tls` is null.
  Status open(const Endpoint& server, std::shared_ptr<const tls::Context> tls);
  /// Call this when the socket is writable for the first time.
  Status finish_connecting() const;
  void close();
  bool is_open() const { return descriptor_ >= 0; }
  int descriptor() const { return descriptor_; }

  /// Returns false during a TLS handshake. Call send() and receive() to continue the handshake.
  bool is_ready() const { return !channel_ || channel_->is_open(); }
  /// Returns true if the last error was a TLS error. open() resets this.
  bool is_tls_fault() const { return is_tls_fault_; }

  /// Returns the buffer for requests. Append them here at any time. They are sent when the
  /// connection is ready.
  std::string& unsent() { return unsent_; }
  /// Sends as much data as the socket accepts now.
  Status send();
  /// Returns true if send() should be called again when the socket is writable.
  bool wants_to_send() const { return !sealed_.empty() || (is_ready() && !unsent_.empty()); }

  /// Reads from the socket once. Returns no error if nothing has arrived.
  Status receive();
  /// Returns the received data that take() has not removed yet. Valid until the next receive().
  std::string_view received() const { return std::string_view(received_).substr(taken_); }
  void take(std::size_t bytes) { taken_ += bytes; }

 private:
  int descriptor_ = -1;
  std::string unsent_;
  std::string received_;
  std::size_t taken_ = 0;  // taken_ <= received_.size()

  /// Null for plain text.
  std::unique_ptr<tls::Channel> channel_;
  /// Encrypted bytes to send.
  std::string sealed_;
  bool is_tls_fault_ = false;
};

}  // namespace ticketd::client
