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
  send(0, kPatient);  // empties the queue
  CHECK(send(kSent + PeerLink::kHeldCallsMax + 1, kPatient) == kSent);
  CHECK(unanswered == kSent + PeerLink::kHeldCallsMax);
}

TEST_CASE("a large call that was held back for too long is refused as busy, and never sent") {
  const ServiceCall large{'s', std::string(PeerLink::kLargeBytesMax / 2, 'x')};
  std::optional<CallResult> result;
  TcpOptions options = TestNode::defaults();
  options.election_timeout = 5'000'000;
  asio::io_context loop;
  TestNode caller(loop, 1, options);
  TestNode silent(loop, 2, options);
  caller.connect_to(silent);
  REQUIRE(run_until(loop, [&] { return caller.ready(); }));
  for (int call = 0; call < 2; ++call) {
    caller.transport().call(silent.id(), large, 60'000'000, [](const CallResult& /*result*/) {});
  }
  // The refusal must come well before the deadline, which is beyond the patience of run_until().
  caller.transport().call(silent.id(), large, 11'000'000,
                          [&result](const CallResult& its) { result = its; });
  REQUIRE(run_until(loop, [&] { return result.has_value(); }));
  CHECK(std::get<ErrorReply>(std::get<Reply>(*result)).code == services::Reason::kBusy);
  CHECK(silent.requests.size() <= 2);
}

TEST_CASE("repetitions of a large call do not pile up on a link that is too slow for it") {
  const ServiceCall large{'s', std::string(PeerLink::kLargeBytesMax / 2, 'x')};
  TcpOptions options = TestNode::defaults();
  options.election_timeout = 60'000'000;
  asio::io_context loop;
  BareListener listener(loop, 4'096);
  TestNode caller(loop, 1, options);
  caller.transport().set_peers({{member(2), address_of(listener.port())}});
  const std::optional<BareSocket> never_read = listener.welcome(loop, kWelcome);
  REQUIRE(run_until(loop, [&] { return caller.ready(); }));
  for (const bool is_sent : {true, false, false}) {
    std::optional<CallResult> result;
    caller.transport().call(member(2), large, 200'000,
                            [&result](const CallResult& its) { result = its; });
    REQUIRE(run_until(loop, [&] { return result.has_value(); }));
    CHECK((result == CallResult(CallFailure::kNoReply)) == is_sent);
  }
}

TEST_CASE("small calls are limited by number, and by the bytes of the send queue") {
  TcpOptions options = TestNode::defaults();
  options.election_timeout = 60'000'000;
  Call call = StatusCall{};
  std::size_t limit = 0;
  SUBCASE("by number") { limit = PeerLink::kPendingCallsMax; }
  SUBCASE("by bytes") {
    call = ServiceCall{'s', std::string(1'000, 'x')};
    options.max_queue_bytes = 3'500;
    limit = 3;
  }
  std::size_t not_sent = 0;
  asio::io_context loop;
  BareListener listener(loop);
  TestNode caller(loop, 1, options);
  caller.transport().set_peers({{member(2), address_of(listener.port())}});
  const std::optional<BareSocket> never_read = listener.welcome(loop, kWelcome);
  REQUIRE(run_until(loop, [&] { return caller.ready(); }));
  for (std::size_t i = 0; i < limit + 2; ++i) {
    caller.transport().call(member(2), call, 60'000'000, [&not_sent](const CallResult& result) {
      if (result == CallResult(CallFailure::kNotSent)) ++not_sent;
    });
  }
  loop.poll();
  CHECK(not_sent == 2);
}

}  // namespace
}  // namespace ticketd::net
