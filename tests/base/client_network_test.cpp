#include "base/client_network.h"

#include <doctest/doctest.h>

namespace ticketd {

TEST_CASE("network_of() keeps an IPv4 address, and reduces an IPv6 address to its /64") {
  const auto network = [](const char* address) {
    return network_of(asio::ip::make_address(address)).to_string();
  };
  CHECK(network("10.0.0.7") == "10.0.0.7");
  CHECK(network("::ffff:10.0.0.7") == "::ffff:10.0.0.7");
  CHECK(network("2001:db8:1:2:3:4:5:6") == "2001:db8:1:2::");
  CHECK(network("fe80::1%1") == "fe80::");
}

}  // namespace ticketd
