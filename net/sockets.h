// Features that Asio lacks: Linux socket options, and non-blocking name resolution.
#pragma once

#include <asio/ip/tcp.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "net/clock.h"

namespace ticketd::net {

using Endpoints = std::vector<asio::ip::tcp::endpoint>;
using Resolve = std::function<void(const Address&, std::function<void(Result<Endpoints>)>)>;

/// Sends small messages immediately (TCP_NODELAY).
void send_at_once(int socket);

/// Makes the kernel close the connection if data is not acknowledged for this long
/// (TCP_USER_TIMEOUT). By default, the kernel waits for a quarter of an hour.
void break_when_unacknowledged(int socket, Clock::duration limit);

/// Number of bytes in the kernel that the peer has not acknowledged (SIOCOUTQ), or nullopt if the
/// socket is broken.
std::optional<std::size_t> unacknowledged_bytes(int socket);

/// Returns HOST:PORT of the peer, for log and error messages. Port 0 means that it is unknown.
std::string remote_name(const asio::ip::tcp::endpoint& endpoint);

/// Returns the endpoint without a name lookup. Returns nullopt if `address` has a host name instead
/// of an IP address.
std::optional<asio::ip::tcp::endpoint> literal_endpoint(const Address& address);

/// Replaces the zone of a link-local IPv6 endpoint with the zone of `host`, the address on which
/// this node listens. Use this for endpoints received from another machine, because a zone is only
/// valid on its own machine. Returns `endpoint` unchanged unless both addresses are link-local.
asio::ip::tcp::endpoint in_zone_of(const std::string& host, asio::ip::tcp::endpoint endpoint);

/// Returns true if this machine has that address.
bool is_local(const asio::ip::address& address);

/// Resolves a host name or IP address on a new thread, and calls `done` there. getaddrinfo() cannot
/// be interrupted and may hang for tens of seconds. With one thread per lookup, a slow lookup
/// delays neither other lookups nor the exit of the process.
void resolve_on_thread(const Address& address, std::function<void(Result<Endpoints>)> done);

/// Resolves HOST:PORT. Blocks, but not beyond the deadline.
Result<Endpoints> resolve_by(const std::string& text, Clock::time_point deadline);

}  // namespace ticketd::net
