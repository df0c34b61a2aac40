// Nodes of two versions in one cluster. They communicate in the older version.
#include <doctest/doctest.h>

#include "tests/net/network.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

/// Returns the next connection to the listener, after reading its handshake.
std::optional<BareSocket> accept_handshake(asio::io_context& loop, BareListener& listener) {
  std::optional<BareSocket> accepted;
  const bool accepted_one = run_until(loop, [&] {
    if (!accepted) accepted = listener.accept();
    return accepted && accepted->next().has_value();
  });
  return accepted_one ? std::move(accepted) : std::nullopt;
}

TEST_CASE("if a member hangs up during the handshake, it is redialed with an older protocol") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  a.send(member(2), numbered(7));  // queued until there is a connection
  std::optional<BareSocket> old_member;
  for (std::uint8_t version = kProtocolVersion; version >= kOldestProtocolVersion; --version) {
    if (old_member) old_member->close();
    old_member = accept_handshake(loop, listener);
    REQUIRE(old_member);
    CHECK(old_member->heard_version() == version);
  }
  old_member->speak(kOldestProtocolVersion);
  old_member->expect(Expected::kControl);
  old_member->write(Welcome{kCluster, member(2), 1, raft::Index(1)});
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  const auto status = std::get<MemberStatus>(sample("MemberStatus"));
  a.transport().send(member(2), status);
  a.transport().send(raft::Envelope{a.id(), member(2), large(300 << 10)});

  std::vector<Frame> received;
  REQUIRE(run_until(loop, [&] {
    if (auto frame = old_member->next()) {
      CHECK(old_member->heard_version() == kOldestProtocolVersion);
      received.push_back(std::move(*frame));
    }
    return received.size() == 3;
  }));
  CHECK(received[0] == Frame(numbered(7)));
  CHECK(std::get<MemberStatus>(received[1]).applied_index == status.applied_index);
  CHECK_FALSE(std::get<MemberStatus>(received[1]).uptime_us);
  CHECK_FALSE(std::get<MemberStatus>(received[1]).disk_short);
  CHECK(received[2] ==
        Frame(large(300 << 10)));  // version 2 has no separate lane for large entries
}

TEST_CASE("each round of connection attempts starts with the newest protocol version") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  for (int attempt = 0; attempt < 2; ++attempt) {
    for (std::uint8_t version = kProtocolVersion; version >= kOldestProtocolVersion; --version) {
      const auto connection = accept_handshake(loop, listener);
      REQUIRE(connection);
      CHECK(connection->heard_version() == version);
    }
  }
}

TEST_CASE("a single broken handshake does not downgrade the protocol version of a known member") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  std::optional<BareSocket> peer = accept_handshake(loop, listener);
  REQUIRE(peer);
  peer->write(Welcome{kCluster, member(2), 1, raft::Index(1)});
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  const std::uint8_t newest = kProtocolVersion;
  for (const std::uint8_t version : {newest, newest, std::uint8_t{newest - 1}}) {
    peer->close();
    peer = accept_handshake(loop, listener);
    REQUIRE(peer);
    CHECK(peer->heard_version() == version);
  }
}

TEST_CASE("a link ends up with the newest version of any release, however many handshakes break") {
  for (raft::LogFormat format = raft::kOldestLogFormat; format <= raft::kNewestLogFormat;
       ++format) {
    const auto newest =
        static_cast<std::uint8_t>(kOldestProtocolVersion + (format - raft::kOldestLogFormat));
    for (int broken = 0; broken <= 2 * kProtocolVersion; ++broken) {
      CAPTURE(format);
      CAPTURE(broken);
      asio::io_context loop;
      BareListener listener(loop);
      TestNode a(loop, 1);
      a.transport().set_peers({{member(2), address_of(listener.port())}});
      std::optional<BareSocket> peer;
      int handshakes = 0;
      REQUIRE(run_until(loop, [&] {
        if (std::optional<BareSocket> next = listener.accept()) {
          peer = std::move(next);
          peer->expect(Expected::kHello);
        }
        if (peer && peer->next()) {
          if (handshakes++ < broken || peer->heard_version() > newest) {
            peer.reset();
          } else {
            peer->speak(peer->heard_version());
            peer->write(Welcome{kCluster, member(2), format, raft::Index(1)});
          }
        }
        return a.ready();
      }));
      CHECK(a.transport().speaks(member(2), newest));
    }
  }
}

TEST_CASE("a member of an earlier release gets a large entry and later ones on the bulk lane") {
  asio::io_context loop;
  BareListener listener(loop);
  TcpOptions patient = TestNode::defaults();
  patient.election_timeout = 5'000'000;
  TestNode a(loop, 1, patient);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  const auto accept_as_old_member = [&](Expected lane) {
    std::optional<BareSocket> peer;
    while (!peer || peer->heard_version() >= kOldestVersionOfLinkReports) {
      peer.reset();
      peer = accept_handshake(loop, listener);
      REQUIRE(peer);
    }
    peer->speak(peer->heard_version());
    peer->write(kWelcome);
    peer->expect(lane);
    return *std::move(peer);
  };
  const auto receives = [&loop](BareSocket& peer, const raft::Message& message) {
    std::optional<Frame> frame;
    return run_until(loop, [&] { return (frame = peer.next()).has_value(); }) &&
           frame == Frame(message);
  };
  BareSocket control = accept_as_old_member(Expected::kControl);
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  const std::vector sent{large(100, 1), large(1 << 20, 2), large(100, 3), numbered(1)};
  for (const raft::Message& message : sent) a.send(member(2), message);
  CHECK((receives(control, sent[0]) && receives(control, sent[3])));
  BareSocket bulk = accept_as_old_member(Expected::kBulk);
  CHECK((receives(bulk, sent[1]) && receives(bulk, sent[2])));
}

TEST_CASE("a node does not send a call that the member's protocol version does not support") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  std::optional<BareSocket> old_member;
  while (!old_member || old_member->heard_version() > kOldestProtocolVersion) {
    if (old_member) old_member->close();
    old_member = accept_handshake(loop, listener);
    REQUIRE(old_member);
  }
  old_member->speak(kOldestProtocolVersion);
  old_member->write(Welcome{kCluster, member(2), 1, raft::Index(1)});
  REQUIRE(run_until(loop, [&] { return a.ready(); }));
  std::optional<CallResult> result;
  a.transport().call(member(2), std::get<Request>(sample("Request Service")).call, 5'000'000,
                     [&](const CallResult& each) { result = each; });
  REQUIRE(run_until(loop, [&] { return result.has_value(); }));
  REQUIRE(std::holds_alternative<CallFailure>(*result));
  CHECK(std::get<CallFailure>(*result) == CallFailure::kNotSent);
}

TEST_CASE("a listener replies in the protocol version of the dialer") {
  asio::io_context loop;
  TestNode node(loop, 2);
  node.answer = [](const Call&) {
    return Reply(std::get<Response>(sample("Response Status")).reply);
  };
  for (std::uint8_t version = kOldestProtocolVersion; version <= kProtocolVersion; ++version) {
    BareSocket client = BareSocket::dial(loop, node.port());
    client.speak(version);
    client.write(ClientHello{});
    std::optional<Frame> answer;
    REQUIRE(run_until(loop, [&] { return (answer = client.next()).has_value(); }));
    CHECK(client.heard_version() == version);
    client.expect(Expected::kResponses);
    client.write(Request{1, StatusCall{}});
    REQUIRE(run_until(loop, [&] { return (answer = client.next()).has_value(); }));
    CHECK(client.heard_version() == version);
    const auto& reply = std::get<StatusReply>(std::get<Response>(*answer).reply);
    CHECK(reply.members[0].status->uptime_us.has_value() == (version >= 3));
    CHECK(reply.members[1].unreachable.empty() == (version < 3));
    CHECK(reply.status_of(200) == (version < 5 ? "" : version < 6 ? "\x2a" : "\x2a\x2b"));
  }
}

}  // namespace
}  // namespace ticketd::net
