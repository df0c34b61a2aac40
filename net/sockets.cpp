#include "net/sockets.h"

#include <linux/sockios.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <cstring>
#include <future>
#include <memory>
#include <system_error>
#include <thread>

#include "base/text/format.h"
#include "base/thread_name.h"

namespace ticketd::net {

using asio::ip::tcp;

// Errors of setsockopt() are ignored, because a broken socket fails at its next use.

void send_at_once(int socket) {
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

void break_when_unacknowledged(int socket, Clock::duration limit) {
  const auto limit_ms = std::chrono::duration_cast<std::chrono::milliseconds>(limit).count();
  const int option = static_cast<int>(std::clamp<std::int64_t>(limit_ms, 1, 3'600'000));
  ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &option, sizeof option);
}

std::optional<std::size_t> unacknowledged_bytes(int socket) {
  int bytes = 0;
  if (::ioctl(socket, SIOCOUTQ, &bytes) != 0 || bytes < 0) {
    return std::nullopt;
  }
  return static_cast<std::size_t>(bytes);
}

std::string remote_name(const tcp::endpoint& endpoint) {
  if (endpoint.port() == 0) {
    return "a disconnected peer";
  }
  return to_string(Address{endpoint.address().to_string(), endpoint.port()});
}

std::optional<tcp::endpoint> literal_endpoint(const Address& address) {
  asio::error_code error;
  const asio::ip::address literal = asio::ip::make_address(address.host, error);
  if (error) {
    return std::nullopt;
  }
  return tcp::endpoint(literal, address.port);
}

tcp::endpoint in_zone_of(const std::string& host, tcp::endpoint endpoint) {
  asio::error_code error;
  const asio::ip::address own = asio::ip::make_address(host, error);
  if (error || !own.is_v6() || !own.to_v6().is_link_local() || !endpoint.address().is_v6() ||
      !endpoint.address().to_v6().is_link_local()) {
    return endpoint;
  }
  asio::ip::address_v6 there = endpoint.address().to_v6();
  there.scope_id(own.to_v6().scope_id());
  return {there, endpoint.port()};
}

bool is_local(const asio::ip::address& address) {
  asio::io_context loop;
  asio::error_code error;
  tcp::socket socket(loop);
  socket.open(tcp::endpoint(address, 0).protocol(), error);
  if (!error) {
    socket.bind(tcp::endpoint(address, 0), error);
  }
  return !error;
}

namespace {

/// Uses only the C library. The resolver thread may still be running at process exit, when Asio's
/// static objects are destroyed.
Result<Endpoints> resolve(const Address& address) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int error =
      ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found);
  if (error != 0) {
    return Error{
        formatted("cannot resolve the host name '{}': {}", address.host, ::gai_strerror(error))};
  }
  Endpoints endpoints;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    tcp::endpoint endpoint;
    if (each->ai_addrlen <= endpoint.capacity()) {
      std::memcpy(endpoint.data(), each->ai_addr, each->ai_addrlen);
      endpoint.resize(each->ai_addrlen);
      endpoints.push_back(endpoint);
    }
  }
  ::freeaddrinfo(found);
  return endpoints;
}

}  // namespace

void resolve_on_thread(const Address& address, std::function<void(Result<Endpoints>)> done) {
  try {
    std::thread([address, done] {
      name_this_thread("resolver");
      done(resolve(address));
    }).detach();
  } catch (const std::system_error& error) {
    done(Error{std::string("cannot start a thread to resolve a host name: ") + error.what()});
  }
}

Result<Endpoints> resolve_by(const std::string& text, Clock::time_point deadline) {
  const Result<Address> parsed = parse_address(text);
  if (!parsed) {
    return parsed.error();
  }
  const Address& address = *parsed;
  if (const auto literal = literal_endpoint(address)) {
    return Endpoints{*literal};
  }
  // The promise is shared with the resolver thread, which may still run after the timeout.
  const auto promise = std::make_shared<std::promise<Result<Endpoints>>>();
  std::future<Result<Endpoints>> found = promise->get_future();
  resolve_on_thread(address,
                    [promise](Result<Endpoints> each) { promise->set_value(std::move(each)); });
  if (found.wait_until(deadline) != std::future_status::ready) {
    return Error{formatted("the host name '{}' could not be resolved in time", address.host)};
  }
  return found.get();
}

}  // namespace ticketd::net
