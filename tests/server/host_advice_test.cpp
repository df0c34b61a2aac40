#include "server/join/host_advice.h"

#include <doctest/doctest.h>

namespace ticketd::server {
namespace {

/// Resolves host names as on a machine that is called box and was set up by Debian's installer.
std::vector<std::string> debian(const std::string& host) {
  return {host == "box" ? "127.0.1.1" : host == "localhost" ? "127.0.0.1" : "192.0.2.1"};
}

std::size_t count(const std::string& host, const std::string& advertise) {
  return host_warnings(host, advertise, debian).size();
}

}  // namespace

TEST_CASE("a node warns if it listens on a host name that resolves to 127.0.1.1") {
  const auto warnings = host_warnings("box", "", debian);
  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0] ==
        "the host name box resolves to 127.0.1.1 on this machine (see /etc/hosts), an address "
        "that other machines cannot reach: use --host 0.0.0.0 --advertise box");
  // No warning for a name in --advertise, because other machines resolve it themselves.
  CHECK(count("0.0.0.0", "box") == 0);
  CHECK(count("localhost", "") == 0);
}

TEST_CASE("a node warns if it advertises a name with an underscore") {
  CHECK(count("tickets_1", "") == 1);
  CHECK(count("0.0.0.0", "tickets_1") == 1);
  CHECK(count("tickets_1", "tickets-1") == 0);
}

TEST_CASE("a node warns if it advertises a link-local address") {
  CHECK(count("fe80::5%eth0", "") == 1);
  CHECK(count("fe80::5%eth0", "tickets-1") == 0);
}

TEST_CASE("a node listens on :: instead of 0.0.0.0 if the cluster needs IPv6") {
  const auto host = [](const std::vector<std::string>& list, const std::vector<const char*>& own) {
    std::vector<asio::ip::address> addresses;
    addresses.reserve(own.size());
    for (const char* each : own) addresses.push_back(asio::ip::make_address(each));
    return any_host(list, addresses);
  };
  CHECK(host({"a:1"}, {"127.0.0.1", "::1", "10.0.0.1", "fd00::1"}) == "0.0.0.0");
  CHECK(host({"a:1"}, {"127.0.0.1", "::1", "fd00::1"}) == "::");
  CHECK(host({"a:1"}, {"127.0.0.1", "::1", "fe80::1"}) == "0.0.0.0");
  CHECK(host({"10.0.0.2:1", "[fd00::1]:1"}, {"10.0.0.1", "fd00::1"}) == "::");
  CHECK(host({}, {}) == "0.0.0.0");
}

TEST_CASE("a machine lacks IPv6 only if its addresses are known, and all are IPv4") {
  using asio::ip::make_address;
  CHECK(lacks_ipv6({make_address("127.0.0.1"), make_address("10.0.0.1")}));
  CHECK_FALSE(lacks_ipv6({make_address("10.0.0.1"), make_address("::1")}));
  CHECK_FALSE(lacks_ipv6({}));
}

TEST_CASE("look_up() returns a numeric address unchanged") {
  CHECK(look_up("127.0.0.1") == std::vector<std::string>{"127.0.0.1"});
}

}  // namespace ticketd::server
