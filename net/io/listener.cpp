#include "net/io/listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <asio/error.hpp>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "base/log/logger.h"
#include "base/text/format.h"

namespace ticketd::io {

namespace {

using asio::ip::tcp;

/// Number of attempts to find a port that is free on all addresses.
constexpr int kPortAttempts = 20;

/// Sets the keep-alive options of a listening socket. Accepted sockets inherit them.
void find_dead_clients(int socket) {
  struct Setting {
    int level, option, value;
  };
  for (const Setting& set : {Setting{SOL_SOCKET, SO_KEEPALIVE, 1},
                             {IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveSeconds},
                             {IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveProbeSeconds},
                             {IPPROTO_TCP, TCP_KEEPCNT, kKeepAliveProbes}}) {
    ENSURE_EQ(::setsockopt(socket, set.level, set.option, &set.value, sizeof set.value), 0);
  }
}

asio::error_code open_door(tcp::acceptor& acceptor, const tcp::endpoint& endpoint) {
  asio::error_code error;
  const auto attempt = [&error](auto&& step) {
    if (!error) {
      step();
    }
  };
  attempt([&] { acceptor.open(endpoint.protocol(), error); });
  // Without this, a restarted node could not bind its port while old connections are in TIME_WAIT.
  attempt([&] { acceptor.set_option(tcp::acceptor::reuse_address(true), error); });
  attempt([&] { find_dead_clients(acceptor.native_handle()); });
  attempt([&] { acceptor.bind(endpoint, error); });
  attempt([&] { acceptor.listen(tcp::acceptor::max_listen_connections, error); });
  return error;
}

}  // namespace

Result<std::shared_ptr<Listener>> Listener::open(asio::io_context& loop, const Endpoint& endpoint) {
  auto listener = std::make_shared<Listener>(loop, endpoint.name);
  if (endpoint.host.empty()) {
    return listener;
  }
  asio::error_code error;
  const auto resolved =
      tcp::resolver(loop).resolve(endpoint.host, std::to_string(endpoint.port),
                                  tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error) {
    return Error{formatted("cannot resolve {} address {}: {}", endpoint.name,
                           to_string(Address{endpoint.host, endpoint.port}), error.message())};
  }
  std::set<asio::ip::address> addresses;
  for (const auto& entry : resolved) {
    addresses.insert(entry.endpoint().address());
  }
  Result<void> status;
  for (int attempt = 0; attempt < (endpoint.port == 0 ? kPortAttempts : 1); ++attempt) {
    status = listener->bind(endpoint.host, addresses, endpoint.port);
    if (status) {
      return listener;
    }
  }
  return status.error();
}

Result<void> Listener::bind(const std::string& host, const std::set<asio::ip::address>& addresses,
                            std::uint16_t port) {
  sockets_.clear();
  port_ = port;
  const std::string what =
      formatted("cannot listen on {} address {}", name_, to_string(Address{host, port_}));
  Error failure{what + ": it has no address"};
  for (const asio::ip::address& address : addresses) {
    tcp::acceptor acceptor(loop_);
    if (const asio::error_code error = open_door(acceptor, {address, port_})) {
      const std::string where = to_string(Address{address.to_string(), port_});
      failure = Error{formatted("{}, address {}: {}", what, where, error.message())};
      if (error == asio::error::address_in_use) {
        return failure;
      }
      continue;
    }
    asio::error_code ignored;
    port_ = acceptor.local_endpoint(ignored).port();
    sockets_.push_back({std::move(acceptor), asio::steady_timer(loop_)});
  }
  if (sockets_.empty()) {
    return failure;
  }
  return {};
}

Status Listener::listen_on(const UnixEndpoint& endpoint) {
  ENSURE(!on_accept_ && !file_);
  const std::string what = formatted("cannot listen on {} socket {}: ", name_, endpoint.path);
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) {
    return Error{what + std::strerror(errno)};
  }
  tcp::acceptor acceptor(loop_);
  asio::error_code error;
  acceptor.assign(tcp::v4(), socket, error);
  if (error) {
    ::close(socket);
    return Error{what + error.message()};
  }
  auto file = SocketFile::listen(socket, endpoint);
  if (!file) {
    return Error{what + file.error().message};
  }
  file_ = *std::move(file);
  sockets_.push_back(
      {.acceptor = std::move(acceptor), .pause = asio::steady_timer(loop_), .is_unix = true});
  return {};
}

void Listener::start(OnAccept on_accept) {
  ENSURE(!on_accept_);
  on_accept_ = std::move(on_accept);
  for (std::size_t index = 0; index < sockets_.size() && !stopped_; ++index) {
    accept(index);
  }
}

void Listener::accept_waiting() {
  if (!on_accept_ || stopped_) {
    return;
  }
  file_.reset();  // remove the socket file, so that no new client can connect
  for (ListenSocket& listening : sockets_) {
    asio::error_code error;
    listening.acceptor.non_blocking(true, error);
    while (!error || error == asio::error::connection_aborted) {
      tcp::socket socket(loop_);
      listening.acceptor.accept(socket, error);
      if (!error) {
        hand_over(listening, std::move(socket));
      }
    }
  }
}

void Listener::stop() {
  stopped_ = true;
  file_.reset();
  for (ListenSocket& listening : sockets_) {
    asio::error_code ignored;
    listening.acceptor.close(ignored);
    listening.pause.cancel();
  }
}

void Listener::accept(std::size_t index) {
  sockets_[index].acceptor.async_accept(
      [self = shared_from_this(), index](const asio::error_code& error, tcp::socket socket) {
        if (!self->stopped_) {
          self->on_accepted(index, error, std::move(socket));
        }
      });
}

void Listener::on_accepted(std::size_t index, const asio::error_code& error, tcp::socket socket) {
  if (error && error != asio::error::connection_aborted) {
    pause(index, error);
    return;
  }
  if (!error) {
    hand_over(sockets_[index], std::move(socket));
  }
  if (!stopped_) {
    accept(index);
  }
}

void Listener::hand_over(const ListenSocket& listening, tcp::socket socket) {
  asio::error_code gone;
  socket.non_blocking(true, gone);
  if (!gone && !listening.is_unix) {
    socket.set_option(tcp::no_delay(true), gone);
  }
  if (!gone) {
    on_accept_(std::move(socket));
  }
}

/// Pauses accepting after an error. When descriptors or memory run out, the client stays in the
/// backlog and accept() fails again immediately, so the loop would spin without a pause. Other
/// errors are not expected, and are handled in the same way.
void Listener::pause(std::size_t index, const asio::error_code& error) {
  ++failures_;
  const auto now = std::chrono::steady_clock::now();
  if (now >= next_warning_) {
    next_warning_ = now + kBetweenWarnings;
    logger::warn("pausing accept() on the {} {}: {}", name_,
                 sockets_[index].is_unix ? "socket" : "port", error.message());
  }
  asio::steady_timer& timer = sockets_[index].pause;
  timer.expires_after(kAcceptPause);
  timer.async_wait([self = shared_from_this(), index](const asio::error_code& cancelled) {
    if (!cancelled && !self->stopped_) {
      self->accept(index);
    }
  });
}

}  // namespace ticketd::io
