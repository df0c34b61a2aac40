#include "http/server.h"

#include <ctime>
#include <iterator>
#include <utility>

namespace ticketd::http {

Result<std::unique_ptr<Server>> Server::open(asio::io_context& loop, Options options,
                                             Monitor& monitor) {
  auto sockets = listen(loop, {"HTTP", options.host, options.port});
  if (!sockets) {
    return std::move(sockets).error();
  }
  return std::unique_ptr<Server>(new Server(std::move(*sockets), std::move(options), monitor));
}

Server::Server(Sockets sockets, Options options, Monitor& monitor)
    : io::Server(std::move(sockets), options.limits),
      options_(std::move(options)),
      routes_(monitor_routes(monitor)),
      writer_(options_.server) {
  count({&metrics::kTake, &metrics::kRead, &metrics::kList, &metrics::kAdvance, &metrics::kDelete});
}

void Server::start(std::vector<Route> services) {
  for (const Route& route : services) count(route.operations);
  routes_.insert(routes_.begin(), std::make_move_iterator(services.begin()),
                 std::make_move_iterator(services.end()));
  io::Server::start();
}

std::unique_ptr<io::Protocol> Server::make_protocol(io::Connection& connection) {
  return std::make_unique<Connection>(connection, *this);
}

const ResponseWriter& Server::writer() {
  // The cluster's time costs more than the machine's, so read it only once a second.
  if (const std::time_t second = std::time(nullptr); std::exchange(dated_at_, second) != second) {
    writer_.set_time(static_cast<std::time_t>(options_.wall_clock_ms() / 1'000));
  }
  return writer_;
}

}  // namespace ticketd::http
