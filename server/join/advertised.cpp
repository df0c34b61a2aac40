#include "server/join/advertised.h"

#include <algorithm>
#include <asio/ip/address.hpp>

#include "base/text/format.h"

namespace ticketd::server {

namespace {

std::optional<asio::ip::address> any_address(const std::string& host) {
  asio::error_code error;
  const asio::ip::address address = asio::ip::make_address(host, error);
  return !error && address.is_unspecified() ? std::optional(address) : std::nullopt;
}

std::string without_zone(const std::string& host) { return host.substr(0, host.find('%')); }

const std::string& advertised_host(const NodeOptions& options, const std::optional<Address>& own) {
  if (own) {
    return own->host;
  }
  return options.advertise.empty() ? options.host : options.advertise;
}

Status check(const NodeOptions& options, const std::optional<Address>& own, const char* who,
             const char* option) {
  const std::string& host = advertised_host(options, own);
  if (!any_address(host)) {
    return {};
  }
  return Error{formatted(
      "{} cannot reach {}: set a reachable address with --advertise HOST or {} HOST[:PORT]", who,
      host, option)};
}

}  // namespace

std::string advertised(const NodeOptions& options, const std::optional<Address>& own,
                       std::uint16_t port) {
  return to_string(
      Address{advertised_host(options, own), own && own->port != 0 ? own->port : port});
}

std::string advertised_to_clients(const NodeOptions& options, const std::optional<Address>& own,
                                  std::uint16_t port) {
  return to_string(Address{without_zone(advertised_host(options, own)),
                           own && own->port != 0 ? own->port : port});
}

raft::Addresses addresses_for_entry(const NodeOptions& options, raft::Addresses listening,
                                    const std::string& entry) {
  const Result<Address> peer = parse_address(entry);
  listening.peer = entry;
  if (!peer || !options.advertise.empty()) {
    return listening;
  }
  for (raft::FrontEnd& front_end : listening.front_ends) {
    const auto& own = front_end.name == "http" ? options.advertise_http : options.advertise_redis;
    if (const Result<Address> address = parse_address(front_end.address); address && !own) {
      front_end.address = to_string(Address{without_zone(peer->host), address->port});
    }
  }
  return listening;
}

std::vector<std::string> client_hosts(const NodeOptions& options) {
  std::vector<std::string> hosts;
  const auto add = [&](const std::string& host) {
    if (!std::ranges::contains(hosts, host)) hosts.push_back(host);
  };
  for (const auto* own : {&options.advertise_http, &options.advertise_redis}) {
    if (*own || !options.advertise.empty() || options.cluster.empty()) {
      add(advertised_host(options, *own));
      continue;
    }
    for (const std::string& entry : options.cluster) {
      if (const Result<Address> peer = parse_address(entry)) add(peer->host);
    }
  }
  return hosts;
}

bool is_wildcard(const std::string& address) {
  const Result<Address> parsed = parse_address(address);
  return parsed && any_address(parsed->host);
}

Status check_advertised(const NodeOptions& options) {
  Status status = check(options, options.advertise_peer, "peers", "--advertise-peer");
  if (status) {
    status = check(options, options.advertise_http, "HTTP clients", "--advertise-http");
  }
  if (status && options.redis_port) {
    status = check(options, options.advertise_redis, "Redis clients", "--advertise-redis");
  }
  return status;
}

std::string local_address(const NodeOptions& options, std::uint16_t port) {
  const auto any = any_address(options.host);
  const std::string loopback = any && any->is_v6() ? "::1" : "127.0.0.1";
  return to_string(Address{any ? loopback : options.host, port});
}

}  // namespace ticketd::server
