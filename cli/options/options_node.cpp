// Derives defaults of node options from other options, and checks combinations.
#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "cli/options/option_values.h"
#include "net/access/file.h"
#include "net/io/socket_file.h"
#include "server/join/advertised.h"
#include "server/join/host_advice.h"

namespace ticketd::cli {
namespace {

bool is_on_this_machine(const std::vector<std::string>& cluster) {
  return std::all_of(cluster.begin(), cluster.end(), [](const std::string& address) {
    const std::string host = parse_address(address).value().host;
    return host == "127.0.0.1" || host == "localhost";
  });
}

/// If `option` was not given, sets `mode` to "require" when there is a key or certificate, and to
/// "off" when there is none. Also reports an error if the given mode needs a missing key.
void complete_mode(Option option, bool possible, const char* needs, server::Tls& mode,
                   Values& values) {
  if (!values.given.has(option)) {
    mode = possible ? server::Tls::kRequire : server::Tls::kOff;
  } else if (mode != server::Tls::kOff && !possible) {
    values.wrong(
        formatted("{}: {} needs {}", values.given.named(option), values.text(option), needs));
  }
}

/// A default in a file does not count, because `ticketd config` prints all defaults.
bool is_chosen(const Given& given, Option option) {
  return given.has(option) && (given.origin(option).source != Origin::Source::kFile ||
                               given.all(option).back() != kOptions[option.index()].fallback);
}

void check_times(const server::NodeOptions& node, Values& values) {
  if (node.heartbeat * 3 > node.election_timeout) {
    values.wrong(formatted("--heartbeat: {} ms is more than a third of --election-timeout ({} ms)",
                           node.heartbeat / 1000, node.election_timeout / 1000));
  }
  // Members report their active sessions to the leader every 200 ms. The session timeout must be
  // longer than four of these intervals.
  constexpr std::chrono::seconds kSessionMin{2};
  constexpr std::chrono::seconds kSessionMax{3'600};
  if (node.zookeeper_timeout_min < kSessionMin ||
      node.zookeeper_timeout_min > node.zookeeper_timeout_max ||
      node.zookeeper_timeout_max > kSessionMax) {
    values.wrong(
        formatted("--zookeeper-min-timeout and --zookeeper-max-timeout must be from {}s to {}s, "
                  "and the minimum must not exceed the maximum",
                  kSessionMin.count(), kSessionMax.count()));
  }
}

void check_ports(const server::NodeOptions& node, Values& values) {
  const std::pair<Option, std::uint16_t> ports[] = {
      {Option("raft_port"), node.raft_port},
      {Option("http_port"), node.http_port},
      {Option("redis_port"), node.redis_port.value_or(0)},
      {Option("zookeeper_port"), node.zookeeper_port.value_or(0)}};
  for (const auto& [name, port] : ports) {
    for (const auto& [other, same] : ports) {
      if (port != 0 && port == same && name != other) {
        return values.wrong(
            formatted("{} and {} are both {}", spelled(name), spelled(other), port));
      }
    }
  }
  if (node.redis_admin && !node.serves_redis()) {
    values.wrong("--redis-admin requires --redis-port or --redis-socket");
  }
  if (!node.redis_counters.empty() && !node.serves_redis()) {
    values.wrong("--redis-counters requires --redis-port or --redis-socket");
  }
  if (node.redis_forward && !node.redis_port) values.wrong("--redis-forward requires --redis-port");
  if (!node.zookeeper_super.empty() && !node.serves_zookeeper()) {
    values.wrong("--zookeeper-super requires --zookeeper-port or --zookeeper-socket");
  }
}

void check_sockets(Values& values) {
  constexpr Option kSockets[] = {"http_socket", "redis_socket", "zookeeper_socket"};
  for (const Option name : kSockets) {
    for (const Option other : kSockets) {
      if (values.given.has(name) && name != other && values.text(name) == values.text(other)) {
        return values.wrong(formatted("{} and {} are both {}", spelled(name), spelled(other),
                                      in_quotes(values.text(name))));
      }
    }
  }
}

void check_advertised(const server::NodeOptions& node, Values& values) {
  const auto host = [](const std::optional<Address>& own) { return own ? own->host : ""; };
  const std::pair<Option, std::string> hosts[] = {
      {Option("advertise"), node.advertise},
      {Option("advertise_peer"), host(node.advertise_peer)},
      {Option("advertise_http"), host(node.advertise_http)},
      {Option("advertise_redis"), host(node.advertise_redis)}};
  for (const auto& [option, told] : hosts) {
    if (is_any_address(told)) {
      values.wrong(
          formatted("{}: cannot advertise the wildcard address {}; use an address that members and "
                    "clients can reach",
                    spelled(option), told));
    }
  }
  if (node.advertise_redis && !node.redis_port) {
    values.wrong("--advertise-redis requires --redis-port");
  }
}

void check_security(const server::SecurityOptions& security, Values& values) {
  const tls::CertificateFiles& peer = security.peer_certificate;
  const tls::CertificateFiles& client = security.client_certificate;
  const bool any_of_peer = peer != tls::CertificateFiles{};
  if (!security.cluster_key.empty() && any_of_peer) {
    values.wrong("--cluster-key and --peer-cert cannot be combined: use only one of them");
  }
  if (any_of_peer && (peer.certificate.empty() || peer.ca.empty())) {
    values.wrong(
        "--peer-cert and --peer-ca require each other: a member presents its own certificate, and "
        "uses the CA to verify the other members");
  }
  if (!security.peer_names.empty() && !any_of_peer) {
    values.wrong("--peer-names requires --peer-cert");
  }
  if (client.certificate.empty() && client != tls::CertificateFiles{}) {
    values.wrong("--tls-key and --client-ca require --tls-cert");
  }
  if (security.open_access && !security.access.empty()) {
    values.wrong(
        "--open-access cannot be combined with --access, because it gives everyone full access");
  }
}

}  // namespace

void complete_node(Values& values) {
  const Given& given = values.given;
  server::NodeOptions& node = values.fields.node;
  node.is_election_timeout_given = is_chosen(given, "election_timeout");
  node.is_slow_request_given = is_chosen(given, "slow_request");
  if (given.has("redirect")) node.redirect_sequences = node.redirect;
  // With --cluster, listen on all interfaces by default. That lets all nodes use identical options,
  // without a separate --host for each.
  const bool by_list = given.command == CommandName::kRejoin && given.has("cluster");
  if (by_list && !given.has("host") && !is_on_this_machine(node.cluster)) node.host = "0.0.0.0";
  if (node.host == "0.0.0.0") {
    node.host = server::any_host(by_list ? node.cluster : std::vector<std::string>());
  } else if (node.host == "::" && server::lacks_ipv6()) {
    node.host = "0.0.0.0";
  }
  server::SecurityOptions& security = node.security;
  const bool proves =
      !security.cluster_key.empty() || !security.peer_certificate.certificate.empty();
  const bool serves_tls = !security.client_certificate.certificate.empty();
  complete_mode("peer_tls", proves, "--cluster-key or --peer-cert", security.peer_tls, values);
  complete_mode("client_tls", serves_tls, "--tls-cert", security.client_tls, values);
  if (serves_tls) security.client_hosts = server::client_hosts(node);
}

void check_node(Values& values) {
  const server::NodeOptions& node = values.fields.node;
  check_times(node, values);
  check_ports(node, values);
  check_sockets(values);
  if (node.redis_admin && !node.security.access.empty()) {
    values.wrong(
        "--redis-admin cannot be combined with --access, because it lets every Redis client change "
        "the cluster");
  }
  check_advertised(node, values);
  check_security(node.security, values);
}

void check_files(const Surroundings& surroundings, Values& values) {
  values.parsed("socket_owner", io::find_owner(values.fields.node.socket_owner));
  const std::string& file = values.fields.node.security.access;
  if (file.empty()) return;
  const std::string content = values.parsed("access", surroundings.read_file(file));
  if (!values.fault()) values.parsed("access", access::parse_rules(content, file));
}

}  // namespace ticketd::cli
