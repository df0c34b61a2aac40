// Loopback ports for servers in tests.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <string>

#include "base/check.h"

namespace ticketd::client {

/// Returns a socket that is bound to a free port and does not listen yet. Stores its HOST:PORT in
/// `name`.
inline int bind_to_free_port(std::string& name) {
  const int bound = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const any = static_cast<sockaddr*>(static_cast<void*>(&address));
  socklen_t bytes = sizeof address;
  ENSURE(::bind(bound, any, bytes) == 0 && ::getsockname(bound, any, &bytes) == 0);
  name = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  return bound;
}

}  // namespace ticketd::client
