// Listening sockets. When the process runs out of descriptors, accepting pauses instead of
// spinning.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "net/io/socket_file.h"

namespace ticketd::io {

/// Pause after a failed accept(). Clients wait in the backlog.
inline constexpr std::chrono::milliseconds kAcceptPause{100};

/// Minimum interval between warnings about accept(). A process with only one free descriptor would
/// otherwise log a warning after every accepted client.
inline constexpr std::chrono::seconds kBetweenWarnings{10};

/// TCP keep-alive detects a dead client after kKeepAliveSeconds + kKeepAliveProbes *
/// kKeepAliveProbeSeconds. The probes also keep idle connections open in routers and load
/// balancers, whose idle timeout is at least 240 s.
inline constexpr int kKeepAliveSeconds = 60;
inline constexpr int kKeepAliveProbeSeconds = 20;
inline constexpr int kKeepAliveProbes = 3;

struct Endpoint {
  /// Name for messages, such as "HTTP".
  std::string name;
  /// An IP address or a host name. If empty, no port is opened.
  std::string host;
  /// 0 chooses a port that is free on all addresses.
  std::uint16_t port = 0;
};

/// Listens on one port at every address of a host, and optionally on a Unix socket. Use only on the
/// event loop's thread.
class Listener : public std::enable_shared_from_this<Listener> {
 public:
  /// Called with each accepted socket. Unix sockets are also wrapped in a tcp::socket, so use
  /// client_of() instead of remote_endpoint() to get the client's address.
  using OnAccept = std::function<void(asio::ip::tcp::socket)>;

  /// Binds and listens. Skips addresses that this machine does not have, but fails if no address
  /// remains.
  static Result<std::shared_ptr<Listener>> open(asio::io_context& loop, const Endpoint& endpoint);
  /// Called only by open(), which also binds the sockets.
  Listener(asio::io_context& loop, std::string name) : loop_(loop), name_(std::move(name)) {}

  /// Also listens on a Unix socket. Call this at most once, before start().
  Status listen_on(const UnixEndpoint& endpoint);

  /// Passes each client to `on_accept`, as a non-blocking socket. TCP sockets have TCP_NODELAY and
  /// keep-alive.
  void start(OnAccept on_accept);
  /// Accepts all clients in the backlog. Call this before stop(). Otherwise stop() would reset the
  /// connections of these clients, and they could not know whether their first request was carried
  /// out.
  void accept_waiting();
  /// Closes the sockets, and removes the socket file. `on_accept` is not called afterwards.
  void stop();

  std::uint16_t port() const { return port_; }
  /// Number of failed accept() calls.
  std::uint64_t failures() const { return failures_; }

 private:
  struct ListenSocket {
    asio::ip::tcp::acceptor acceptor;
    asio::steady_timer pause;
    bool is_unix = false;
  };

  Result<void> bind(const std::string& host, const std::set<asio::ip::address>& addresses,
                    std::uint16_t port);
  void accept(std::size_t index);
  void on_accepted(std::size_t index, const asio::error_code& error, asio::ip::tcp::socket socket);
  void hand_over(const ListenSocket& listening, asio::ip::tcp::socket socket);
  void pause(std::size_t index, const asio::error_code& error);

  asio::io_context& loop_;
  const std::string name_;
  std::vector<ListenSocket> sockets_;
  /// Null without a Unix socket. Must be destroyed before sockets_.
  std::unique_ptr<SocketFile> file_;
  OnAccept on_accept_;
  std::uint16_t port_ = 0;
  std::uint64_t failures_ = 0;
  /// Earliest time at which the next accept failure is logged.
  std::chrono::steady_clock::time_point next_warning_{};
  bool stopped_ = false;
};

}  // namespace ticketd::io
