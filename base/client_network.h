// Normalizes the addresses of clients.
#pragma once

#include <algorithm>
#include <asio/ip/address.hpp>

namespace ticketd {

/// Returns the IPv4 address of a client that has reached a port on "::" with one.
inline asio::ip::address unmapped(const asio::ip::address& client) {
  if (!client.is_v6() || !client.to_v6().is_v4_mapped()) return client;
  return asio::ip::make_address_v4(asio::ip::v4_mapped, client.to_v6());
}

/// Returns the /64 network of an IPv6 address, because one client usually controls a whole /64.
/// Returns IPv4 addresses unchanged.
inline asio::ip::address network_of(const asio::ip::address& client) {
  if (!client.is_v6() || client.to_v6().is_v4_mapped()) return client;
  auto bytes = client.to_v6().to_bytes();
  std::fill(bytes.begin() + bytes.size() / 2, bytes.end(), 0);
  return asio::ip::address_v6(bytes);
}

}  // namespace ticketd
