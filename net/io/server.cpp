#include "net/io/server.h"

#include <algorithm>
#include <asio/post.hpp>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/log/logger.h"
#include "base/text/format.h"

namespace ticketd::io {

namespace {

/// Maximum number of refused connections that are kept open to tell the client the reason. Further
/// refused connections are closed without a message.
constexpr std::size_t kRefusedAtOnce = 100;
/// Minimum interval between warnings about TLS, because clients with the wrong settings keep
/// reconnecting.
constexpr std::chrono::minutes kBetweenTlsWarnings{1};
/// A ticket needs two rounds of the event loop, and may wait for five slices in each.
constexpr std::chrono::milliseconds kSlice{1};
constexpr std::chrono::milliseconds kShortestCheck{5};
constexpr std::chrono::milliseconds kLongestCheck{1000};

std::chrono::milliseconds check_interval(const Limits& limits) {
  auto shortest = std::min(
      {limits.request_time, limits.stalled_time, limits.linger_time, limits.authentication_time});
  if (limits.idle_time.count() != 0) {
    shortest = std::min(shortest, limits.idle_time);
  }
  return std::clamp(shortest / 4, kShortestCheck, kLongestCheck);
}

}  // namespace

Server::Server(Sockets sockets, const Limits& limits)
    : loop_(sockets.ready_set->loop()),
      limits_(limits),
      listener_(std::move(sockets.listener)),
      ready_set_(std::move(sockets.ready_set)),
      resume_task_(loop_, [this] { resume(); }),
      check_timer_(loop_),
      close_timer_(loop_) {}

Server::~Server() { abandon(); }

void Server::start() {
  ENSURE(!serving_);
  serving_ = true;
  if (!accepting_) {  // turn_away() may have started accepting already
    start_accepting();
  }
}

void Server::turn_away() {
  ENSURE(!serving_ && !accepting_);
  start_accepting();
}

void Server::start_accepting() {
  accepting_ = true;
  ready_set_->start();
  // Capturing `this` is safe, because this object owns the listener and stops it in abandon().
  listener_->start([this](asio::ip::tcp::socket socket) { on_accept(std::move(socket)); });
}

void Server::on_accept(asio::ip::tcp::socket socket) {
  const std::size_t limit = limits_.connections;
  if (connections_.size() >= limit) {
    ++refusals_.above_limit;
    make_room();
  }
  const bool above = connections_.size() >= limit;
  if (above && connections_.size() - limit >= kRefusedAtOnce) {
    return;
  }
  const asio::ip::address client = client_of(socket).address();
  if (has_enough(client)) {
    return;
  }
  const std::shared_ptr<Connection> connection =
      std::make_shared<Connection>(std::move(socket), *this);
  if (limits_.connections_of_address != 0) {
    ++counts_[client];
    connection->charged_address = client;
  }
  connection->index = connections_.size();
  connections_.push_back(connection);
  check_later();
  if (above) {
    connection->refuse(Reason::kTooManyConnections);
  } else if (serving_) {
    connection->serve();
  } else {
    connection->refuse(Reason::kNotServing);
  }
}

/// Makes room for a new client by closing a connection that gives way. Examines only a few
/// candidates, to limit the cost.
void Server::make_room() {
  constexpr std::size_t kCandidates = 16;
  const Connection::Clock::time_point now = Connection::Clock::now();
  for (std::size_t left = std::min(kCandidates, connections_.size()); left > 0; --left) {
    next_candidate_ = (next_candidate_ + 1) % connections_.size();
    const std::shared_ptr<Connection> connection = connections_[next_candidate_];
    if (connection->evict_if_silent(now)) return;
  }
}

/// Returns true if the client's address has reached its connection limit. Without that limit, one
/// machine that leaks connections could lock out all others.
bool Server::has_enough(const asio::ip::address& client) {
  const auto found = counts_.find(client);
  if (found == counts_.end() || found->second < limits_.connections_of_address) {
    return false;
  }
  ++refusals_.above_limit_of_address;
  const Connection::Clock::time_point now = Connection::Clock::now();
  if (now >= next_warning_) {
    next_warning_ = now + kBetweenWarnings;
    logger::warn("rejecting {} on port {}: limit of {} connections per address reached",
                 client.to_string(), port(), found->second);
  }
  return true;
}

void Server::on_tls_rejected(const Connection& connection, const std::string& why) {
  ++refusals_.tls;
  const Connection::Clock::time_point now = Connection::Clock::now();
  if (now >= next_tls_warning_) {
    next_tls_warning_ = now + kBetweenTlsWarnings;
    const std::string who =
        connection.is_unix()
            ? "a client of a Unix socket"
            : formatted("{} on port {}", connection.client().address().to_string(), port());
    logger::warn("rejecting {}: {}", who, why);
  }
}

std::size_t Server::connections(Transport transport) const {
  return static_cast<std::size_t>(
      std::count_if(connections_.begin(), connections_.end(),
                    [&](const auto& each) { return each->transport() == transport; }));
}

/// Resumes connections after the current task, so that responses from the same batch are written
/// together.
void Server::resume_later(std::shared_ptr<Connection> connection) {
  to_resume_.push_back(std::move(connection));
  resume_task_.schedule();
}

bool Server::is_slice_over() const {
  return Connection::Clock::now() - ready_set_->time() >= kSlice;
}

void Server::resume() {
  resuming_.swap(to_resume_);
  ready_set_->read_clock();
  for (const std::shared_ptr<Connection>& connection : resuming_) {
    if (!is_slice_over()) {
      connection->resume();
      continue;
    }
    postponed_.push_back(connection);
    if (postponed_.size() == 1) {
      asio::post(loop_, lifetime_.guard([this] { resume_postponed(); }));
    }
  }
  resuming_.clear();
}

void Server::resume_postponed() {
  ready_set_->read_clock();
  while (!postponed_.empty()) {
    const std::shared_ptr<Connection> connection = std::move(postponed_.front());
    postponed_.pop_front();
    connection->resume();
    if (!postponed_.empty() && is_slice_over()) {
      return asio::post(loop_, lifetime_.guard([this] { resume_postponed(); }));
    }
  }
}

void Server::closed(Connection& connection) {
  const std::size_t index = connection.index;
  ENSURE(connections_.at(index).get() == &connection);
  // Keep the connection alive until the end of this call.
  const std::shared_ptr<Connection> gone = std::move(connections_[index]);
  if (const auto count = counts_.find(gone->charged_address);
      count != counts_.end() && --count->second == 0) {
    counts_.erase(count);
  }
  if (index + 1 < connections_.size()) {
    connections_[index] = std::move(connections_.back());
    connections_[index]->index = index;
  }
  connections_.pop_back();
  finish_if_closed();
}

void Server::check_later() {
  if (checking_ || connections_.empty()) {
    return;
  }
  checking_ = true;
  check_timer_.expires_after(check_interval(limits_));
  check_timer_.async_wait(lifetime_.guard([this](const asio::error_code& cancelled) {
    checking_ = false;
    if (!cancelled) {
      check();
      check_later();
    }
  }));
}

/// Checks the timeouts of all connections. One timer for all of them is cheaper than one for each
/// request.
void Server::check() {
  const Connection::Clock::time_point now = Connection::Clock::now();
  // Iterate backward, because closing a connection moves the last element into its position. A
  // forward loop would skip that element.
  for (std::size_t i = connections_.size(); i > 0; --i) {
    const std::shared_ptr<Connection> connection = connections_[i - 1];
    connection->check_time(now);
  }
}

void Server::visit(const std::function<void(const Protocol&)>& see) const {
  for (const std::shared_ptr<Connection>& connection : connections_) {
    see(connection->protocol());
  }
}

void Server::stop_accepting() {
  listener_->accept_waiting();
  listener_->stop();
}

void Server::close(std::function<void()> closed) {
  ENSURE(!closing_);
  closing_ = true;
  on_closed_ = std::move(closed);
  stop_accepting();
  for (const std::shared_ptr<Connection>& connection : connections_) {
    connection->close_after_next_response();
  }
  if (connections_.empty()) {
    finish_if_closed();
    return;
  }
  close_timer_.expires_after(limits_.parting_time);
  close_timer_.async_wait(lifetime_.guard([this](const asio::error_code& cancelled) {
    if (!cancelled) {
      drain();
    }
  }));
}

void Server::drain() {
  for (std::size_t i = connections_.size(); i > 0; --i) {
    const std::shared_ptr<Connection> connection = connections_[i - 1];
    connection->drain();
  }
  if (connections_.empty()) {
    return;
  }
  close_timer_.expires_after(limits_.close_time);
  close_timer_.async_wait(lifetime_.guard([this](const asio::error_code& cancelled) {
    if (!cancelled) {
      abandon_all();
      finish_if_closed();
    }
  }));
}

void Server::finish_if_closed() {
  if (!closing_ || !connections_.empty() || !on_closed_) {
    return;
  }
  close_timer_.cancel();
  ready_set_->stop();
  asio::post(loop_, std::exchange(on_closed_, nullptr));
}

void Server::abandon_all() {
  for (const std::shared_ptr<Connection>& connection : connections_) {
    connection->abandon();
  }
  connections_.clear();
  counts_.clear();
}

void Server::abandon() {
  on_closed_ = nullptr;
  listener_->stop();
  abandon_all();
  ready_set_->stop();
  check_timer_.cancel();
  close_timer_.cancel();
  // Destroy these connections now, because a protocol's destructor may use its server.
  to_resume_.clear();
  postponed_.clear();
}

Result<Server::Sockets> Server::listen(asio::io_context& loop, const Endpoint& endpoint) {
  auto listener = Listener::open(loop, endpoint);
  if (!listener.ok()) {
    return std::move(listener).error();
  }
  auto ready_set = ReadySet::open(loop);
  if (!ready_set.ok()) {
    return std::move(ready_set).error();
  }
  return Sockets{std::move(*listener), std::move(*ready_set)};
}

void Server::count(const std::vector<const metrics::Operation*>& operations) {
  for (metrics::Requests& each : requests_) {
    for (const metrics::Operation* operation : operations) each.of(operation);
  }
}

}  // namespace ticketd::io
