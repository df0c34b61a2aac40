// Messages between well-behaved members.
#include <doctest/doctest.h>

#include "tests/net/network.h"

namespace ticketd::net {
namespace {

/// A node with two connections from one member on the same lane.
struct DialedTwice {
  DialedTwice() {
    Hello hello = b.hello();
    hello.from = member(1);
    hello.to = b.id();
    for (BareSocket* socket : {&first, &second}) {
      socket->write(hello);
      REQUIRE(run_until(loop, [&] { return socket->next().has_value(); }));
    }
  }

  asio::io_context loop;
  TestNode b{loop, 2};
  BareSocket first = BareSocket::dial(loop, b.port());
  BareSocket second = BareSocket::dial(loop, b.port());
};

TEST_CASE("messages arrive complete, in order, and with the right sender and recipient") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  b.connect_to(a);
  REQUIRE(run_until(loop, [&] { return a.ready() && b.ready(); }));
  constexpr std::uint64_t kCount = 10'000;
  for (std::uint64_t i = 0; i < kCount; ++i) {
    a.send(b.id(), numbered(i));
    b.send(a.id(), numbered(i));
  }
  REQUIRE(
      run_until(loop, [&] { return a.messages.size() == kCount && b.messages.size() == kCount; }));
  for (std::uint64_t i = 0; i < kCount; ++i) {
    REQUIRE(b.messages[i] == raft::Envelope{a.id(), b.id(), numbered(i)});
    REQUIRE(a.messages[i] == raft::Envelope{b.id(), a.id(), numbered(i)});
  }
  CHECK(a.transport().counters().messages_dropped == 0);
  CHECK(a.unreachable.empty());
}

TEST_CASE("Raft messages of every type, and status messages, arrive unchanged") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  const std::vector<raft::Message> sent = {
      raft::VoteRequest{raft::Term(3), raft::Index(2), raft::Term(2), true, false},
      raft::VoteResponse{raft::Term(3), true, true},
      large(1 << 20),
      raft::AppendResponse{raft::Term(3), true, raft::Index(5), {}, {}},
      numbered(9),
      raft::HeartbeatResponse{raft::Term(3), 9},
      raft::SnapshotResponse{raft::Term(3), {raft::Index(1), raft::Term(1)}, 7, 8, false},
      raft::TimeoutNowRequest{raft::Term(3)}};
  for (const raft::Message& message : sent) {
    // There is no connection yet, so the messages wait for the first connection attempt.
    a.send(b.id(), message);
  }
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  const MemberStatus status{raft::Index(5), 1, 2, 3, true, 4};
  a.transport().send(b.id(), status);
  REQUIRE(run_until(loop, [&] { return b.statuses.size() == 1; }));
  REQUIRE(b.messages.size() == sent.size());
  for (std::size_t i = 0; i < sent.size(); ++i) {
    CHECK(b.messages[i].message == sent[i]);
  }
  CHECK(b.statuses[0] == std::pair(a.id(), status));
}

TEST_CASE_FIXTURE(DialedTwice,
                  "the older of two connections still works if the member closes the newer one") {
  second.close();
  CHECK(run_until(loop, [&] {
    first.write(Frame(numbered(5)));
    return !b.messages.empty();
  }));
}

TEST_CASE("the handshake carries both member ids, the dialer's addresses and the lane") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  a.send(b.id(), chunk(0));
  REQUIRE(run_until(loop, [&] { return b.messages.size() == 1; }));
  REQUIRE(b.hellos.size() == 2);
  Hello expected = a.hello();
  expected.to = b.id();
  CHECK(b.hellos[0] == expected);
  expected.lane = Lane::kBulk;
  CHECK(b.hellos[1] == expected);
}

TEST_CASE("a heartbeat waits behind a large entry, whose parts are reported meanwhile") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  a.send(b.id(), numbered(1));
  a.send(b.id(), chunk(0, 256 << 10));
  REQUIRE(run_until(loop, [&] { return b.messages.size() == 2; }));
  CHECK(b.streamed == 0);
  a.send(b.id(), large(1 << 20));
  a.send(b.id(), numbered(2));
  REQUIRE(run_until(loop, [&] { return b.messages.size() == 4; }));
  CHECK(b.messages.back().message == numbered(2));
  CHECK(b.streamed > 0);
  b.stop();
  REQUIRE(run_until(loop, [&] { return !a.disconnected.empty(); }));
  CHECK(a.suspected == std::vector{member(2)});
}

TEST_CASE("a far member gets time to answer, and copies of heartbeats while entries are queued") {
  asio::io_context loop;
  BareListener listener(loop, 4'096);
  TestNode a(loop, 1);
  a.peers_margin = 60'000'000;
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  const std::chrono::microseconds too_long(2 * kElectionTimeout);
  run_for(loop, too_long);
  const std::optional<BareSocket> never_read = listener.welcome(loop, kWelcome);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  a.send(member(2), numbered(1));
  a.send(member(2), large(1 << 20));
  run_for(loop, too_long);
  CHECK(a.unreachable.empty());
  std::optional<BareSocket> bulk;
  REQUIRE(run_until(loop, [&] {
    a.send(member(2), numbered(2));
    return (bulk = listener.accept()).has_value();
  }));
  std::optional<Frame> frame;
  const auto has_next = [&] { return (frame = bulk->next()).has_value(); };
  REQUIRE(run_until(loop, has_next));
  const Hello hello = std::get<Hello>(*frame);
  bulk->write(kWelcome);
  bulk->expect(Expected::kBulk);
  REQUIRE(run_until(loop, has_next));
  CHECK(frame == Frame(numbered(2)));

  TestNode b(loop, 2);
  BareSocket relay = BareSocket::dial(loop, b.port());
  relay.write(hello);
  relay.write(*frame);
  CHECK(run_until(loop, [&] { return b.overtakers.size() == 1; }));
}

TEST_CASE("snapshot chunks use the bulk lane, which is connected only while it is needed") {
  asio::io_context loop;
  TcpOptions options = TestNode::defaults();
  options.idle_timeout = 100'000;
  TestNode a(loop, 1, options);
  TestNode b(loop, 2);
  a.connect_to(b);
  REQUIRE(run_until(loop, [&] { return a.ready(1); }));
  for (std::uint64_t i = 0; i < 100; ++i) {
    a.send(b.id(), chunk(i));
    a.send(b.id(), numbered(i));
  }
  CHECK(run_until(loop, [&] { return a.ready(2); }));
  REQUIRE(run_until(loop, [&] { return b.messages.size() == 200; }));
  std::uint64_t chunks = 0;
  std::uint64_t others = 0;
  for (const raft::Envelope& each : b.messages) {
    if (const auto* request = std::get_if<raft::SnapshotRequest>(&each.message)) {
      CHECK(request->chunk.offset == chunks++);
    } else {
      CHECK(number_of(each) == others++);
    }
  }
  CHECK(run_until(loop, [&] { return a.ready(1); }));
  CHECK(a.unreachable.empty());
  a.send(b.id(), chunk(100));
  CHECK(run_until(loop, [&] { return b.messages.size() == 201; }));
}

TEST_CASE("a node reconnects to a restarted peer, and reports the disconnection once") {
  asio::io_context loop;
  TestNode a(loop, 1);
  auto b = std::make_unique<TestNode>(loop, 2);
  a.connect_to(*b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  TcpOptions same_port = TestNode::defaults();
  same_port.port = b->port();
  b.reset();
  REQUIRE(run_until(loop, [&] { return !a.unreachable.empty(); }));
  run_for(loop, 2 * to_duration(kElectionTimeout));
  b = std::make_unique<TestNode>(loop, 2, same_port);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  a.send(b->id(), numbered(1));
  CHECK(run_until(loop, [&] { return b->messages.size() == 1; }));
  CHECK(a.unreachable == std::vector{b->id()});
}

TEST_CASE("a peer counts as disconnected when no connection in either direction is left") {
  asio::io_context loop;
  TestNode a(loop, 1);
  auto b = std::make_unique<TestNode>(loop, 2);
  const raft::MemberId id = b->id();
  a.connect_to(*b);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));

  Hello hello = a.hello();  // the test uses this Hello to pose as the peer
  hello.from = id;
  hello.to = a.id();
  const auto dial = [&](Lane lane) {
    hello.lane = lane;
    BareSocket socket = BareSocket::dial(loop, a.port());
    socket.write(hello);
    REQUIRE(run_until(loop, [&] { return socket.next().has_value(); }));
    return socket;
  };
  const std::chrono::milliseconds moment(20);

  BareSocket control = dial(Lane::kControl);
  control.close();
  REQUIRE(run_until(loop, [&] { return !a.answers_lost.empty(); }));
  run_for(loop, moment);
  CHECK(a.disconnected.empty());  // the outgoing connection is still open
  CHECK(a.answers_lost == std::vector{id});

  control = dial(Lane::kControl);
  BareSocket bulk = dial(Lane::kBulk);
  b.reset();
  REQUIRE(run_until(loop, [&] { return !a.unreachable.empty(); }));
  run_for(loop, moment);
  CHECK(a.disconnected.empty());  // the incoming connection is still open
  control.close();
  REQUIRE(run_until(loop, [&] { return !a.disconnected.empty(); }));
  CHECK(a.disconnected == std::vector{id});
  // The node also closes the bulk connection, so that old data cannot make the peer look alive.
  CHECK(run_until(loop, [&] { return bulk.is_closed(); }));
}

TEST_CASE("a peer counts as disconnected only if a new connection to it also fails") {
  asio::io_context loop;
  TestNode a(loop, 1);
  const raft::MemberId id = member(2);
  const Welcome welcome{kCluster, id, 1, raft::Index(1)};
  auto listener = std::make_unique<BareListener>(loop);
  a.transport().set_peers({{id, address_of(listener->port())}});
  std::optional<BareSocket> connection = listener->welcome(loop, welcome);
  const std::chrono::milliseconds soon(kElectionTimeout / 1'000 / 2);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  // Keep the connection up for a while, because the node backs off after a short-lived connection.
  run_for(loop, 3 * soon);
  connection->close();
  connection = listener->welcome(loop, welcome);
  run_for(loop, 3 * soon);
  CHECK(a.ready());
  CHECK(a.unreachable.size() == 1);
  CHECK(a.disconnected.empty());

  connection->close();  // from now on the listener accepts connections, but does not respond
  Clock::duration before = loop_time();
  REQUIRE(run_until(loop, [&] { return !a.disconnected.empty(); }));
  CHECK(loop_time() - before < soon);

  connection = listener->welcome(loop, welcome);
  REQUIRE(connection);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  listener.reset();  // from now on nothing listens
  connection->close();
  before = loop_time();
  REQUIRE(run_until(loop, [&] { return a.disconnected.size() == 2; }));
  CHECK(loop_time() - before < soon);
}

/// Refuses the node until its backoff lasts at least the returned time.
Clock::duration prolong_backoff(asio::io_context& loop, TestNode& node, BareListener& peer) {
  for (std::size_t refusals = 1; refusals <= 9; ++refusals) {
    std::optional<BareSocket> accepted;
    REQUIRE(run_until(loop, [&] { return (accepted = peer.accept()).has_value(); }));
    accepted->write(Refused{Refused::Reason::kUnknownMember, kCluster, raft::Index(1), "not yet"});
    REQUIRE(run_until(loop, [&] { return node.refusals.size() == refusals; }));
  }
  return std::chrono::milliseconds(1'280);
}

TEST_CASE("the dial backoff for a peer ends as soon as that peer connects to this node") {
  asio::io_context loop;
  TcpOptions long_backoff = TestNode::defaults();
  long_backoff.election_timeout = 60'000'000;  // backoff of up to 30 s
  BareListener nobody(loop);
  TestNode b(loop, 2);
  TestNode a(loop, 1, long_backoff);
  a.transport().set_peers({{b.id(), address_of(nobody.port())}});
  prolong_backoff(loop, a, nobody);
  const Clock::duration before = loop_time();
  b.connect_to(a);
  std::optional<BareSocket> accepted;
  REQUIRE(run_until(loop, [&] { return (accepted = nobody.accept()).has_value(); }));
  CHECK(loop_time() - before < std::chrono::milliseconds(500));
}

TEST_CASE("a new connection that breaks is dialed again at once, but not twice in a row") {
  asio::io_context loop;
  TcpOptions long_backoff = TestNode::defaults();
  long_backoff.election_timeout = 60'000'000;
  BareListener peer(loop);
  TestNode node(loop, 1, long_backoff);
  node.transport().set_peers({{member(2), address_of(peer.port())}});
  const Clock::duration backoff = prolong_backoff(loop, node, peer);
  const auto connect_and_break = [&] {
    const std::optional<BareSocket> connection = peer.welcome(loop, kWelcome);
    REQUIRE(run_until(loop, [&] { return node.ready(); }));
    return loop_time();
  };
  const Clock::duration first = connect_and_break();
  CHECK(connect_and_break() - first < backoff);
  run_for(loop, std::chrono::milliseconds(100));
  CHECK_FALSE(peer.accept().has_value());
}

TEST_CASE("set_peers() redials a peer that has moved, and disconnects a removed peer") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode old_node(loop, 2);
  TestNode new_node(loop, 2);
  TestNode c(loop, 3);
  a.transport().set_peers({old_node.as_peer(), c.as_peer()});
  REQUIRE(run_until(loop, [&] { return a.ready(2); }));
  a.transport().set_peers({new_node.as_peer(), c.as_peer()});
  REQUIRE(run_until(loop, [&] { return a.ready(2); }));
  a.send(member(2), numbered(1));
  CHECK(run_until(loop, [&] { return new_node.messages.size() == 1; }));
  CHECK(old_node.messages.empty());
  CHECK(c.hellos.size() == 1);  // the connection to c was never interrupted
  CHECK(a.unreachable == std::vector{member(2)});

  a.transport().set_peers({new_node.as_peer()});
  CHECK(a.ready(1));
  CHECK(run_until(loop, [&] { return c.transport().counters().accepted_connections == 0; }));
  a.send(c.id(), numbered(1));
  CHECK(a.transport().counters().messages_dropped == 1);
}

TEST_CASE_FIXTURE(DialedTwice, "a member's new connection replaces its old one on the same lane") {
  CHECK(run_until(loop, [&] { return first.is_closed(); }));
  second.write(Frame(numbered(5)));
  CHECK(run_until(loop, [&] { return b.messages.size() == 1; }));
  CHECK(b.transport().counters().accepted_connections == 1);
}

TEST_CASE("a removed peer is disconnected, and is refused when it reconnects") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  b.connect_to(a);
  REQUIRE(run_until(loop, [&] { return a.ready() && b.ready(); }));
  b.refusal = Refused{Refused::Reason::kRemoved, kCluster, raft::Index(99), "removed"};
  b.transport().set_peers({});
  CHECK(run_until(loop, [&] { return !a.refusals.empty(); }));
  CHECK(a.refusals[0] == *b.refusal);
}

TEST_CASE("listening fails immediately if the port is in use or the address is not local") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TcpOptions taken = TestNode::defaults();
  taken.port = a.port();
  const auto again = TcpTransport::open(loop, taken);
  REQUIRE(!again.ok());
  CHECK(again.error().message ==
        "cannot listen on peer address " + address_of(a.port()) + ", address " +
            address_of(a.port()) + ": Address already in use");
  TcpOptions elsewhere = TestNode::defaults();
  elsewhere.host = "203.0.113.1";
  CHECK(!TcpTransport::open(loop, elsewhere).ok());
}

}  // namespace
}  // namespace ticketd::net
