#include "redis/server.h"

#include <asio/post.hpp>
#include <map>
#include <utility>

#include "base/check.h"
#include "redis/connection.h"
#include "services/lock/request.h"

namespace ticketd::redis {

Result<std::unique_ptr<Server>> Server::open(asio::io_context& loop, Options options) {
  auto sockets = listen(loop, {"Redis", options.host, options.port});
  if (!sockets) {
    return std::move(sockets).error();
  }
  return std::unique_ptr<Server>(new Server(std::move(*sockets), std::move(options)));
}

Server::Server(Sockets sockets, Options options)
    : io::Server(std::move(sockets), options.limits),
      options_(std::move(options)) {
  count({&metrics::kTake, &metrics::kRead, &lock::kChangeOperation, &lock::kReadOperation});
  if (!options_.counters.empty()) count({&metrics::kAdvance, &metrics::kDelete});
}

void Server::start(ticket::Api& service, timestamp::Api& timestamps, Operations& operations,
                   Transact transact, SeriesApi series) {
  ENSURE(service_ == nullptr);
  started_ = std::chrono::steady_clock::now();
  service_ = &service;
  if (const CounterKeys& counters = options_.counters; !counters.empty()) {
    service_ = &counter_guard_.emplace(service, operations, transact, counters.allow_delete());
  }
  timestamps_ = &timestamps;
  operations_ = &operations;
  transact_ = std::move(transact);
  series_ = std::move(series);
  count({&series::kChangeOperation, &series::kReadOperation, &series::kTakeOperation,
         &series::kBatchOperation, &metrics::kTimestamp});
  io::Server::start();
}

/// Runs a lock transaction. A script that uses no locks completes immediately, and a long pipeline
/// of such scripts could delay heartbeats. So if a transaction completes immediately, `done` is
/// postponed to the next turn of the event loop.
void Server::transact(std::function<bool(lock::Draft&)> attempt, lock::Done done) {
  const auto has_returned = std::make_shared<bool>(false);
  transact_(std::move(attempt),
            [&loop = loop(), has_returned, done = std::move(done)](lock::Answer answer) {
              if (*has_returned) return done(std::move(answer));
              asio::post(loop, [done, answer = std::move(answer)] { done(answer); });
            });
  *has_returned = true;
}

std::unique_ptr<io::Protocol> Server::make_protocol(io::Connection& connection) {
  return std::make_unique<Connection>(connection, *this);
}

std::string Server::describe_all() {
  std::map<std::uint64_t, std::string> lines;
  visit([&](const io::Protocol& each) {
    const auto& connection = static_cast<const Connection&>(each);  // created by make_protocol()
    lines.emplace(connection.dispatcher().session().id, connection.dispatcher().own_line());
  });
  std::string all;
  for (const auto& [number, line] : lines) {
    all += line;
  }
  return all;
}

bool Server::awaits_clocks() const {
  constexpr std::chrono::seconds kWaitMax{2};
  return !options_.is_clock_settled() && std::chrono::steady_clock::now() < started_ + kWaitMax;
}

}  // namespace ticketd::redis
