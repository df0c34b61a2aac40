// The HTTP/1.1 front end. docs/reference/http.md describes the API.
#pragma once

#include <asio/io_context.hpp>
#include <memory>
#include <span>
#include <vector>

#include "base/result.h"
#include "http/connection.h"
#include "http/options.h"
#include "http/response.h"
#include "http/router.h"
#include "http/routes/monitor.h"
#include "net/io/server.h"

namespace ticketd::http {

/// Serves HTTP clients on one port. Owns their connections. Use only on the event loop's thread.
class Server final : public io::Server {
 public:
  /// Starts to listen (see io::Server::listen()), and serves the monitoring routes. `monitor`
  /// must stay valid until the server is destroyed or close() has called back.
  static Result<std::unique_ptr<Server>> open(asio::io_context& loop, Options options,
                                              Monitor& monitor);

  /// Starts to serve. Call this once. The services behind these routes must stay valid until the
  /// server is destroyed or close() has called back.
  void start(std::vector<Route> services);
  const Options& options() const { return options_; }

  // --- For connections ---------------------------------------------------------------------------

  std::span<const Route> routes() const { return routes_; }
  /// Returns the response writer, after updating its time for the Date header.
  const ResponseWriter& writer();
  using io::Server::requests;

 private:
  Server(Sockets sockets, Options options, Monitor& monitor);

  std::unique_ptr<io::Protocol> make_protocol(io::Connection& connection) override;

  const Options options_;
  std::vector<Route> routes_;
  ResponseWriter writer_;
  std::time_t dated_at_ = 0;
};

}  // namespace ticketd::http
