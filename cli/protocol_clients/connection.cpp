#include "cli/protocol_clients/connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::client {

namespace {

constexpr std::size_t kRoomBytes = 256 << 10;

/// Converts an errno value to a Status. EAGAIN and EINTR count as success.
Status status_of(int fault) {
  if (fault == EAGAIN || fault == EWOULDBLOCK || fault == EINTR) return {};
  return Error{std::strerror(fault)};
}

}  // namespace

Result<std::vector<Endpoint>> resolve(std::string_view server) {
  const Result<Address> address = parse_address(server);
  if (!address) return address.error();
  const std::string name = to_string(*address);
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int fault =
      ::getaddrinfo(address->host.c_str(), std::to_string(address->port).c_str(), &wanted, &found);
  if (fault != 0) return Error{formatted("cannot resolve {}: {}", name, ::gai_strerror(fault))};
  std::vector<Endpoint> endpoints;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    Endpoint& endpoint = endpoints.emplace_back(Endpoint{name, {}, each->ai_addrlen});
    std::memcpy(&endpoint.address, each->ai_addr, each->ai_addrlen);
  }
  ::freeaddrinfo(found);
  return endpoints;
}

Status Connection::open(const Endpoint& server, std::shared_ptr<const tls::Context> tls) {
  ENSURE(!is_open());
  is_tls_fault_ = false;
  descriptor_ = ::socket(server.address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (!is_open()) return Error{std::strerror(errno)};
  const int on = 1;
  ::setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const void* const address = &server.address;
  if (::connect(descriptor_, static_cast<const sockaddr*>(address), server.address_bytes) != 0 &&
      errno != EINPROGRESS) {
    const int fault = errno;
    close();
    return Error{std::strerror(fault)};
  }
  if (!tls) return {};
  channel_ = tls::Channel::dial(std::move(tls), parse_address(server.name)->host);
  return channel_->open({}, received_, sealed_);
}

Status Connection::finish_connecting() const {
  int fault = 0;
  socklen_t bytes = sizeof fault;
  if (::getsockopt(descriptor_, SOL_SOCKET, SO_ERROR, &fault, &bytes) != 0) fault = errno;
  return fault == 0 ? Status() : Error{std::strerror(fault)};
}

void Connection::close() {
  if (is_open()) ::close(std::exchange(descriptor_, -1));
  unsent_.clear();
  received_.clear();
  taken_ = 0;
  channel_.reset();
  sealed_.clear();
}

Status Connection::send() {
  // Encrypt new data only when all earlier data was sent, so that sealed_ stays small if the server
  // is slow.
  if (channel_ && channel_->is_open() && sealed_.empty()) {
    channel_->seal(unsent_, sealed_);
    unsent_.clear();
  }
  std::string& bytes = channel_ ? sealed_ : unsent_;
  if (bytes.empty()) return {};
  const ssize_t sent = ::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (sent < 0) return status_of(errno);
  bytes.erase(0, static_cast<std::size_t>(sent));
  return {};
}

Status Connection::receive() {
  received_.erase(0, std::exchange(taken_, 0));
  static thread_local std::array<char, kRoomBytes> room;
  const ssize_t came = ::recv(descriptor_, room.data(), room.size(), 0);
  if (came < 0) return status_of(errno);
  if (came == 0) return Error{"the server closed the connection"};
  const std::string_view bytes(room.data(), static_cast<std::size_t>(came));
  if (!channel_) {
    received_.append(bytes);
    return {};
  }
  Status opened = channel_->open(bytes, received_, sealed_);
  is_tls_fault_ = !opened;
  // Send even after a TLS error, so that the server receives the alert with the reason.
  Status sent = send();
  return opened ? sent : opened;
}

}  // namespace ticketd::client
