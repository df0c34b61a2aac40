// Parses and formats HOST:PORT.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ticketd {

/// A host and a port. The host is a name, an IPv4 address, or an IPv6 address without brackets.
struct Address {
  std::string host;
  std::uint16_t port = 0;

  bool operator==(const Address&) const = default;
};

/// Parses a number from 1 to 65535.
std::optional<std::uint16_t> parse_port(std::string_view text);
/// Parses HOST:PORT or [IPV6]:PORT.
Result<Address> parse_address(std::string_view text);
/// Parses a host without a port, such as the value of --host. An IPv6 address may have brackets.
Result<std::string> parse_host(std::string_view text);
/// Returns true for localhost, 127.0.0.0/8 and ::1.
bool is_loopback(std::string_view host);
/// Returns HOST:PORT, with brackets around an IPv6 address.
std::string to_string(const Address& address);

/// Returns the addresses as one text, such as "a:9000,b:9000".
std::string with_commas(const std::vector<std::string>& addresses);

}  // namespace ticketd
