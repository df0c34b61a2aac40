#include "server/join/advertised.h"

#include <doctest/doctest.h>

#include <string>

namespace ticketd::server {
namespace {

TEST_CASE("the advertised host and port can be overridden for each protocol") {
  NodeOptions options;
  CHECK(advertised(options, {}, 9000) == "127.0.0.1:9000");
  options.advertise = "tickets.example";
  CHECK(advertised(options, {}, 9000) == "tickets.example:9000");
  CHECK(advertised(options, Address{"peers.example", 0}, 9000) == "peers.example:9000");
  CHECK(advertised(options, Address{"::1", 19000}, 9000) == "[::1]:19000");
}

TEST_CASE("a link-local address is advertised to clients without its IPv6 zone") {
  NodeOptions options;
  options.host = "fe80::5%eth0";
  CHECK(advertised(options, {}, 9000) == "[fe80::5%eth0]:9000");
  CHECK(advertised_to_clients(options, {}, 8000) == "[fe80::5]:8000");
  const raft::Addresses listening{"[::]:9000", {{"http", "[::]:8000"}}};
  CHECK(addresses_for_entry(options, listening, "[fe80::6%eth0]:9000").of("http") ==
        "[fe80::6]:8000");
}

TEST_CASE("client_hosts() returns the hosts on the --cluster list, unless --advertise is set") {
  using Hosts = std::vector<std::string>;
  NodeOptions options;
  CHECK(client_hosts(options) == Hosts{"127.0.0.1"});
  options.cluster = {"a:9000", "b:9000"};
  CHECK(client_hosts(options) == Hosts{"a", "b"});
  options.advertise_http = Address{"http.example", 0};
  CHECK(client_hosts(options) == Hosts{"http.example", "a", "b"});
  options.advertise = "c";
  CHECK(client_hosts(options) == Hosts{"http.example", "c"});
}

/// Returns the error, or an empty string.
std::string fault(const NodeOptions& options) {
  const Status status = check_advertised(options);
  return status ? "" : status.error().message;
}

TEST_CASE("a node must advertise a reachable host for every enabled protocol") {
  NodeOptions options;
  CHECK(fault(options).empty());
  for (const char* any : {"0.0.0.0", "::"}) {
    options = {};
    options.host = any;
    CHECK(fault(options).starts_with("peers cannot reach " + options.host));
    options.advertise_peer = Address{"h", 1};
    CHECK(fault(options).contains("--advertise-http"));
    options.advertise_http = Address{"h", 0};
    CHECK(fault(options).empty());
    options.redis_port = 7000;
    CHECK(fault(options).contains("--advertise-redis"));
    options.advertise = "h";
    CHECK(fault(options).empty());
  }
}

TEST_CASE("commands on the same machine use the address on which the node listens") {
  NodeOptions options;
  options.advertise = "tickets.example";
  CHECK(local_address(options, 9000) == "127.0.0.1:9000");
  options.host = "10.0.0.1";
  CHECK(local_address(options, 9000) == "10.0.0.1:9000");
  options.host = "0.0.0.0";
  CHECK(local_address(options, 9000) == "127.0.0.1:9000");
  options.host = "::";
  CHECK(local_address(options, 9000) == "[::1]:9000");
}

}  // namespace
}  // namespace ticketd::server
