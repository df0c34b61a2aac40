// The limits of the large calls that a member sends and holds back.
#include <doctest/doctest.h>

#include <string>

#include "net/peer_link.h"
#include "tests/net/network.h"

namespace ticketd::net {
namespace {

TEST_CASE("large calls are limited by bytes and by number, also after others have timed out") {
  constexpr std::size_t kSent = PeerLink::kLargeBytesMax / PeerLink::kLargeCallBytes;
  constexpr raft::Micros kPatient = 60'000'000;
  const ServiceCall large{'s', std::string(PeerLink::kLargeCallBytes, 'x'), kPatient};
  std::size_t unanswered = 0;
  TcpOptions options = TestNode::defaults();
  options.election_timeout = 5'000'000;
  asio::io_context loop;
  TestNode caller(loop, 1, options);
  TestNode silent(loop, 2, options);
  caller.connect_to(silent);
  REQUIRE(run_until(loop, [&] { return caller.ready(); }));
  // Returns the number of large calls that arrive ahead of a later message.
  const auto send = [&](std::size_t calls, raft::Micros timeout) {
    const std::size_t before = silent.requests.size();
    for (unanswered += calls; calls > 0; --calls) {
      caller.transport().call(silent.id(), large, timeout,
                              [&unanswered](const CallResult& /*result*/) { --unanswered; });
    }
    silent.messages.clear();
    caller.send(silent.id(), numbered(1));
    REQUIRE(run_until(loop, [&] { return !silent.messages.empty(); }));
    return silent.requests.size() - before;
  };
  send(kSent, 20'000);
  REQUIRE(run_until(loop, [&] { return unanswered == 0; }));
  CHECK(send(kSent + PeerLink::kHeldCallsMax + 1, kPatient) == kSent);
  CHECK(unanswered == kSent + PeerLink::kHeldCallsMax);
}

}  // namespace
}  // namespace ticketd::net
