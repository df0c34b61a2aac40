// Warns about host names and addresses that only work on this machine.
#pragma once

#include <asio/ip/address.hpp>
#include <functional>
#include <string>
#include <vector>

namespace ticketd::server {

/// Resolves a host name on this machine. Returns an empty list if that fails.
using LookUp = std::function<std::vector<std::string>(const std::string& host)>;
std::vector<std::string> look_up(const std::string& host);

/// Returns the addresses of all network interfaces.
std::vector<asio::ip::address> own_addresses();

/// Returns the wildcard address on which to listen, normally "0.0.0.0". Returns "::" (IPv4 and
/// IPv6) if the --cluster list has IPv6 addresses, or if the machine has only IPv6 addresses. `own`
/// lists the machine's addresses.
std::string any_host(const std::vector<std::string>& cluster,
                     const std::vector<asio::ip::address>& own = own_addresses());

/// Returns true if IPv6 is turned off, so that not even the loopback interface has such an address.
bool lacks_ipv6(const std::vector<asio::ip::address>& own = own_addresses());

/// Returns warnings about the values of --host and --advertise. `advertise` is empty if that option
/// is unset.
std::vector<std::string> host_warnings(const std::string& host, const std::string& advertise,
                                       const LookUp& addresses_of = look_up);

}  // namespace ticketd::server
