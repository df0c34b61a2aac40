// A client's connection to one node, driven by an Asio event loop.
#pragma once

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "base/address.h"
#include "base/result.h"
#include "cli/protocol_clients/connection.h"

namespace ticketd::jepsen {

/// A stream can connect only once. The event loop calls the handlers. A pending handler keeps the
/// stream alive, and gets an error after close().
class Stream : public std::enable_shared_from_this<Stream> {
 public:
  using Done = std::function<void(const Status&)>;

  /// Speaks plain text if `tls` is null.
  Stream(asio::io_context& loop, std::shared_ptr<const tls::Context> tls)
      : socket_(loop), tls_(std::move(tls)) {}
  ~Stream() { close(); }

  /// `address` is an IP address. With TLS, `done` is called after the handshake.
  void connect(const Address& address, Done done);
  /// If the write fails, the next read() fails as well.
  void write(std::string_view bytes);
  /// Waits until the socket is readable, and reads once. Only one read may be pending.
  void read(Done done);
  /// Returns the bytes that were read but not taken yet. Valid until the next read.
  std::string_view received() const { return connection_.received(); }
  void take(std::size_t bytes) { connection_.take(bytes); }
  /// Returns true if the last error was a TLS error: the node does not speak TLS, or refused the
  /// handshake.
  bool is_tls_fault() const { return connection_.is_tls_fault(); }

  /// Returns true if the node has neither closed the connection nor sent more data.
  bool is_idle() const;
  bool closed() const { return !connection_.is_open(); }
  void close();
  /// Resets the connection instead of closing it cleanly.
  void cut();

 private:
  void wait(asio::posix::stream_descriptor::wait_type what, Done done);
  void continue_handshake(Done done);
  void flush();

  /// Watches the descriptor of `connection_`, which owns and closes the descriptor.
  asio::posix::stream_descriptor socket_;
  const std::shared_ptr<const tls::Context> tls_;
  client::Connection connection_;
  bool flushing_ = false;
};

}  // namespace ticketd::jepsen
