#include "server/join/host_advice.h"

#include <ifaddrs.h>
#include <netinet/in.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cstring>

#include "base/text/format.h"

namespace ticketd::server {
namespace {

/// Debian's installer maps the machine's host name to this address in /etc/hosts.
constexpr const char* kDebianOwnName = "127.0.1.1";

}  // namespace

std::vector<std::string> look_up(const std::string& host) {
  asio::io_context loop;
  asio::ip::tcp::resolver resolver(loop);
  asio::error_code error;
  std::vector<std::string> addresses;
  for (const auto& found : resolver.resolve(host, "", error)) {
    addresses.push_back(found.endpoint().address().to_string());
  }
  return addresses;
}

std::vector<asio::ip::address> own_addresses() {
  std::vector<asio::ip::address> addresses;
  ifaddrs* found = nullptr;
  if (::getifaddrs(&found) != 0) return addresses;
  for (const ifaddrs* each = found; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr) continue;
    asio::ip::tcp::endpoint endpoint;
    const int family = each->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    std::memcpy(endpoint.data(), each->ifa_addr,
                family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    addresses.push_back(endpoint.address());
  }
  ::freeifaddrs(found);
  return addresses;
}

std::string any_host(const std::vector<std::string>& cluster,
                     const std::vector<asio::ip::address>& own) {
  const bool lists_ipv6 = std::any_of(cluster.begin(), cluster.end(),
                                      [](const auto& entry) { return entry.starts_with('['); });
  bool has_ipv4 = false, has_ipv6 = false;
  for (const asio::ip::address& address : own) {
    if (address.is_loopback()) continue;
    has_ipv4 = has_ipv4 || address.is_v4();
    has_ipv6 = has_ipv6 || (address.is_v6() && !address.to_v6().is_link_local());
  }
  return lists_ipv6 || (has_ipv6 && !has_ipv4) ? "::" : "0.0.0.0";
}

bool lacks_ipv6(const std::vector<asio::ip::address>& own) {
  // An empty list means that the addresses could not be read.
  return !own.empty() &&
         std::none_of(own.begin(), own.end(), [](const auto& each) { return each.is_v6(); });
}

std::vector<std::string> host_warnings(const std::string& host, const std::string& advertise,
                                       const LookUp& addresses_of) {
  std::vector<std::string> warnings;
  const std::string& told = advertise.empty() ? host : advertise;
  if (told.contains('_')) {
    warnings.push_back(
        formatted("the host name {} contains '_', and some HTTP clients do not follow redirects to "
                  "such names: set a different name or an address with --advertise HOST",
                  told));
  }
  if (told.contains('%')) {
    warnings.push_back(
        formatted("the link-local address {} does not work on other machines: set a different "
                  "address or a name with --advertise HOST",
                  told));
  }
  const std::vector<std::string> addresses = addresses_of(host);
  // Warn only about --host. The name in --advertise is resolved on other machines, so it does not
  // matter what it resolves to here.
  if (host != kDebianOwnName && std::ranges::contains(addresses, kDebianOwnName)) {
    warnings.push_back(
        formatted("the host name {} resolves to {} on this machine (see /etc/hosts), an address "
                  "that other machines cannot reach: use --host 0.0.0.0 --advertise {}",
                  host, kDebianOwnName, told));
  }
  return warnings;
}

}  // namespace ticketd::server
