// The connection that an AppendResponse takes.
#include <doctest/doctest.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "tests/net/network.h"

namespace ticketd::net {
namespace {

raft::Message acknowledgment() {
  return raft::AppendResponse{raft::Term(3), true, raft::Index(5), {}, {}};
}

/// A follower that has dialed its leader. The test plays the leader.
struct Follower {
  Follower() {
    node.transport().set_peers({{member(2), address_of(listener.port())}});
    accept();
  }

  void accept() {
    from_follower = listener.welcome(loop, kWelcome);
    REQUIRE(from_follower);
    REQUIRE(run_until(loop, [&] { return node.ready(); }));
  }
  BareSocket dial(Lane lane = Lane::kControl) {
    Hello hello = node.hello();
    hello.from = member(2);
    hello.to = node.id();
    hello.lane = lane;
    BareSocket socket = BareSocket::dial(loop, node.port());
    socket.write(hello);
    REQUIRE(run_until(loop, [&] { return socket.next().has_value(); }));
    socket.expect(Expected::kControlResponses);
    return socket;
  }
  /// Lets the follower send `message`. Returns true if that is the next frame on `socket`.
  bool arrives_on(BareSocket& socket, const raft::Message& message) {
    node.send(member(2), message);
    std::optional<Frame> frame;
    run_until(loop, [&] { return (frame = socket.next()).has_value(); });
    return frame == Frame(message);
  }

  asio::io_context loop;
  BareListener listener{loop};
  TestNode node{loop, 1};
  std::optional<BareSocket> from_follower;
};

TEST_CASE_FIXTURE(Follower, "only an AppendResponse takes the connection that the leader dialed") {
  BareSocket to_follower = dial();
  CHECK(arrives_on(to_follower, acknowledgment()));
  CHECK(arrives_on(*from_follower, raft::HeartbeatResponse{raft::Term(3), 9}));
  CHECK(arrives_on(*from_follower, raft::VoteResponse{raft::Term(3), false, true}));
}

TEST_CASE_FIXTURE(Follower, "AppendResponses follow the leader's newest control connection") {
  const BareSocket bulk = dial(Lane::kBulk);
  CHECK(arrives_on(*from_follower, acknowledgment()));
  BareSocket older = dial();
  CHECK(arrives_on(older, acknowledgment()));
  BareSocket newer = dial();
  CHECK(arrives_on(newer, acknowledgment()));
  older.close();
  newer.close();
  REQUIRE(run_until(loop, [&] { return node.transport().counters().accepted_connections == 1; }));
  CHECK(arrives_on(*from_follower, acknowledgment()));
}

TEST_CASE_FIXTURE(Follower, "a leader that cannot be dialed gets no AppendResponse") {
  BareSocket to_follower = dial();
  from_follower->close();
  REQUIRE(run_until(loop, [&] { return !node.unreachable.empty(); }));
  node.send(member(2), acknowledgment());
  // A response to a later request shows that nothing was sent before it.
  node.answer = [](const Call&) { return Reply(DoneReply{}); };
  to_follower.write(Frame(Request{1, StatusCall{}}));
  std::optional<Frame> frame;
  REQUIRE(run_until(loop, [&] { return (frame = to_follower.next()).has_value(); }));
  CHECK(std::holds_alternative<Response>(*frame));
}

TEST_CASE("an AppendResponse on an outgoing connection has the right sender and recipient") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode leader(loop, 1);
  leader.transport().set_peers({{member(2), address_of(listener.port())}});
  std::optional<BareSocket> follower = listener.welcome(loop, kWelcome);
  REQUIRE(follower);
  follower->write(Frame(acknowledgment()));
  REQUIRE(run_until(loop, [&] { return !leader.messages.empty(); }));
  CHECK(leader.messages == std::vector{raft::Envelope{member(2), leader.id(), acknowledgment()}});
}

}  // namespace
}  // namespace ticketd::net
