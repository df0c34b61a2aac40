#include "net/serve/server.h"

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <map>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/log/logger.h"

namespace ticketd::serve {

namespace {

/// Maximum size of a read.
constexpr std::size_t kReadBytes = std::size_t{64} * 1024;
/// Maximum number of refused connections that are kept open to tell the client the reason. Further
/// refused connections are closed without a message.
constexpr std::size_t kRefusedAtOnce = 100;
/// Minimum interval between warnings about TLS, because clients with the wrong settings keep
/// reconnecting.
constexpr std::chrono::minutes kBetweenTlsWarnings{1};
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

class Server::Impl final : public Connection::Owner, public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& loop, const Limits& limits, std::shared_ptr<Listener> listener,
       std::shared_ptr<ReadySet> ready_set);

  void use(Encryption& encryption) { encryption_ = &encryption; }
  Status listen_on(const UnixEndpoint& endpoint) { return listener_->listen_on(endpoint); }
  void turn_away(Server& server);
  void start(Server& server);
  void stop_accepting() {
    listener_->accept_waiting();
    listener_->stop();
  }
  void close(std::function<void()> closed);
  void destroy();
  std::uint16_t port() const { return listener_->port(); }
  std::size_t connections() const { return connections_.size(); }
  std::size_t connections(Transport transport) const;
  const Refusals& refusals() const { return refusals_; }
  void visit(const std::function<void(const Protocol&)>& see) const;

  std::unique_ptr<Protocol> make_protocol(Connection& connection) override {
    return server_->make_protocol(connection);
  }
  const Limits& limits() const override { return limits_; }
  bool is_crowded() const override {
    return connections_.size() > limits_.connections - limits_.connections / 10;
  }
  std::span<char> read_buffer() override { return read_buffer_; }
  ReadySet& ready_set() override { return *ready_set_; }
  Encryption* encryption() override { return encryption_; }
  void on_tls_rejected(const Connection& connection, const std::string& why) override;
  void resume_later(std::shared_ptr<Connection> connection) override;
  void closed(Connection& connection) override;

 private:
  void start_accepting(Server& server);
  void on_accept(asio::ip::tcp::socket socket);
  void make_room();
  bool has_enough(const asio::ip::address& client);
  void resume();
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
  /// Null until start() or turn_away(). Clients wait in the backlog until then.
  Server* server_ = nullptr;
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

  /// Schedules check(). Runs while there are connections.
  asio::steady_timer check_timer_;
  bool checking_ = false;

  asio::steady_timer close_timer_;
  bool closing_ = false;
  std::function<void()> on_closed_;
};

Server::Impl::Impl(asio::io_context& loop, const Limits& limits, std::shared_ptr<Listener> listener,
                   std::shared_ptr<ReadySet> ready_set)
    : loop_(loop),
      limits_(limits),
      listener_(std::move(listener)),
      ready_set_(std::move(ready_set)),
      check_timer_(loop),
      close_timer_(loop) {}

void Server::Impl::start(Server& server) {
  ENSURE(!serving_);
  serving_ = true;
  if (server_ == nullptr) {  // turn_away() may have started accepting already
    start_accepting(server);
  }
}

void Server::Impl::turn_away(Server& server) {
  ENSURE(!serving_ && server_ == nullptr);
  start_accepting(server);
}

void Server::Impl::start_accepting(Server& server) {
  server_ = &server;
  ready_set_->start();
  // Capturing `this` is safe, because this object owns the listener and stops it in destroy().
  listener_->start([this](asio::ip::tcp::socket socket) { on_accept(std::move(socket)); });
}

void Server::Impl::on_accept(asio::ip::tcp::socket socket) {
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
void Server::Impl::make_room() {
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
bool Server::Impl::has_enough(const asio::ip::address& client) {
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

void Server::Impl::on_tls_rejected(const Connection& connection, const std::string& why) {
  ++refusals_.tls;
  const Connection::Clock::time_point now = Connection::Clock::now();
  if (now >= next_tls_warning_) {
    next_tls_warning_ = now + kBetweenTlsWarnings;
    const std::string who = connection.is_unix() ? "a client of a Unix socket"
                                                 : connection.client().address().to_string() +
                                                       " on port " + std::to_string(port());
    logger::warn("rejecting {}: {}", who, why);
  }
}

std::size_t Server::Impl::connections(Transport transport) const {
  return static_cast<std::size_t>(
      std::count_if(connections_.begin(), connections_.end(),
                    [&](const auto& each) { return each->transport() == transport; }));
}

/// Resumes connections after the current handler, so that responses from the same batch are written
/// together.
void Server::Impl::resume_later(std::shared_ptr<Connection> connection) {
  to_resume_.push_back(std::move(connection));
  if (to_resume_.size() == 1) {
    asio::post(loop_, [self = shared_from_this()] { self->resume(); });
  }
}

void Server::Impl::resume() {
  resuming_.swap(to_resume_);
  ready_set_->read_clock();
  for (const std::shared_ptr<Connection>& connection : resuming_) {
    connection->resume();
  }
  resuming_.clear();
}

void Server::Impl::closed(Connection& connection) {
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

void Server::Impl::check_later() {
  if (checking_ || connections_.empty()) {
    return;
  }
  checking_ = true;
  check_timer_.expires_after(check_interval(limits_));
  check_timer_.async_wait([self = shared_from_this()](const asio::error_code& cancelled) {
    self->checking_ = false;
    if (!cancelled) {
      self->check();
      self->check_later();
    }
  });
}

/// Checks the timeouts of all connections. One timer for all of them is cheaper than one for each
/// request.
void Server::Impl::check() {
  const Connection::Clock::time_point now = Connection::Clock::now();
  // Iterate backward, because closing a connection moves the last element into its position. A
  // forward loop would skip that element.
  for (std::size_t i = connections_.size(); i > 0; --i) {
    const std::shared_ptr<Connection> connection = connections_[i - 1];
    connection->check_time(now);
  }
}

void Server::Impl::visit(const std::function<void(const Protocol&)>& see) const {
  for (const std::shared_ptr<Connection>& connection : connections_) {
    see(connection->protocol());
  }
}

void Server::Impl::close(std::function<void()> closed) {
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
  close_timer_.async_wait([self = shared_from_this()](const asio::error_code& cancelled) {
    if (!cancelled) {
      self->drain();
    }
  });
}

void Server::Impl::drain() {
  for (std::size_t i = connections_.size(); i > 0; --i) {
    const std::shared_ptr<Connection> connection = connections_[i - 1];
    connection->drain();
  }
  if (connections_.empty()) {
    return;
  }
  close_timer_.expires_after(limits_.close_time);
  close_timer_.async_wait([self = shared_from_this()](const asio::error_code& cancelled) {
    if (!cancelled) {
      self->abandon_all();
      self->finish_if_closed();
    }
  });
}

void Server::Impl::finish_if_closed() {
  if (!closing_ || !connections_.empty() || !on_closed_) {
    return;
  }
  close_timer_.cancel();
  ready_set_->stop();
  asio::post(loop_, std::exchange(on_closed_, nullptr));
}

void Server::Impl::abandon_all() {
  for (const std::shared_ptr<Connection>& connection : connections_) {
    connection->abandon();
  }
  connections_.clear();
  counts_.clear();
}

void Server::Impl::destroy() {
  on_closed_ = nullptr;
  listener_->stop();
  abandon_all();
  ready_set_->stop();
  check_timer_.cancel();
  close_timer_.cancel();
  // Destroy these connections now, because a protocol's destructor may use its server.
  to_resume_.clear();
}

Result<std::shared_ptr<Server::Impl>> Server::listen(asio::io_context& loop,
                                                     const Endpoint& endpoint,
                                                     const Limits& limits) {
  auto listener = Listener::open(loop, endpoint);
  if (!listener.ok()) {
    return std::move(listener).error();
  }
  auto ready_set = ReadySet::open(loop);
  if (!ready_set.ok()) {
    return std::move(ready_set).error();
  }
  return std::make_shared<Impl>(loop, limits, std::move(*listener), std::move(*ready_set));
}

Server::Server(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

void Server::count(const std::vector<const metrics::Operation*>& operations) {
  for (metrics::Requests& each : requests_) {
    for (const metrics::Operation* operation : operations) each.of(operation);
  }
}

Server::~Server() { abandon(); }
void Server::abandon() { impl_->destroy(); }
void Server::use(Encryption& encryption) { impl_->use(encryption); }
Status Server::listen_on(const UnixEndpoint& endpoint) { return impl_->listen_on(endpoint); }
void Server::turn_away() { impl_->turn_away(*this); }
void Server::start() { impl_->start(*this); }
std::uint16_t Server::port() const { return impl_->port(); }
std::size_t Server::connections() const { return impl_->connections(); }
std::size_t Server::connections(Transport transport) const { return impl_->connections(transport); }
const Server::Refusals& Server::refusals() const { return impl_->refusals(); }
void Server::visit(const std::function<void(const Protocol&)>& see) const { impl_->visit(see); }
void Server::stop_accepting() { impl_->stop_accepting(); }
void Server::close(std::function<void()> closed) { impl_->close(std::move(closed)); }

}  // namespace ticketd::serve
