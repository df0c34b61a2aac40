// Limits of a server and its connections, for all protocols.
#pragma once

#include <chrono>
#include <cstddef>

namespace ticketd::io {

inline constexpr std::size_t kConnectionsMax = 10'000;

/// Limits and timeouts of a server. Timeouts may fire up to one check interval late, and the idle
/// timeout up to two. The check interval is a quarter of the shortest timeout, but at least 5 ms.
struct Limits {
  /// Maximum number of open connections. At this limit, a new client displaces one that has sent
  /// nothing yet, has not authenticated, or has got its last response. If no such client is found,
  /// the new one is refused with a message. The last tenth is kept for requests that do not wait.
  std::size_t connections = kConnectionsMax;
  /// Maximum number of connections per client address. Further connections are closed without a
  /// message. 0 disables this limit.
  std::size_t connections_of_address = 0;
  /// Maximum number of pending requests per connection. Reading pauses at this limit.
  std::size_t pipeline = 1024;
  /// Maximum number of output bytes per connection. Counts unsent responses, and space reserved for
  /// the responses to pending requests. Reading pauses at this limit.
  std::size_t output_bytes = std::size_t{256} * 1024;
  /// Time limit for receiving a request, from its first to its last byte.
  std::chrono::milliseconds request_time{10'000};
  /// Connections that send no request for this long are closed. 0 disables this timeout, but TCP
  /// keep-alive still detects dead clients (see Listener).
  std::chrono::milliseconds idle_time{0};
  /// Time limit for a client that must authenticate before it may do anything. When the server is
  /// at its connection limit, the client gets only a tenth of this time.
  std::chrono::milliseconds authentication_time{30'000};
  /// The connection is closed if a response is pending and the client reads nothing for this long.
  std::chrono::milliseconds stalled_time{10'000};
  /// After the last response, the server reads and drops further input, until this much time has
  /// passed or linger_bytes have arrived. Otherwise the client might receive a reset instead of the
  /// response.
  std::chrono::milliseconds linger_time{2'000};
  std::size_t linger_bytes = std::size_t{1024} * 1024;
  /// After Server::close(), each client has this long to send one last request. The response
  /// announces that the connection will be closed.
  std::chrono::milliseconds parting_time{1'000};
  /// Additional time for pending requests to finish after parting_time.
  std::chrono::milliseconds close_time{5'000};
};

}  // namespace ticketd::io
