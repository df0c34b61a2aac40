// Connections with programs of the last release, and of older ones.
#include <doctest/doctest.h>

#include <fstream>
#include <future>
#include <iterator>

#include "base/bytes.h"
#include "net/exchange.h"
#include "tests/net/network.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

std::string frame_in(std::uint8_t version, FrameType type, std::string_view payload) {
  const auto length = static_cast<std::uint32_t>(payload.size());
  ByteWriter out;
  out.bytes(kMagic);
  out.u8(version);
  out.u8(static_cast<std::uint8_t>(type));
  out.u16(header_check(version, static_cast<std::uint8_t>(type), length));
  out.u32(length);
  out.u64(payload_checksum(out.view(), payload));
  out.bytes(payload);
  return out.take();
}

/// Returns a frame as release 2.0.0 sends it in version 9.
std::string recorded_in_version_9(const std::string& name) {
  std::ifstream in(TICKETD_SOURCE_DIR "/tests/fuzz/codec/corpus/9/" + name, std::ios::binary);
  const std::string recorded(std::istreambuf_iterator<char>(in), {});
  return frame_in(9, static_cast<FrameType>(recorded.at(1)), recorded.substr(2));
}

BareSocket dial_as_member(asio::io_context& loop, TestNode& node, Lane lane) {
  Hello hello = node.hello();
  hello.from = member(2);
  hello.to = node.id();
  hello.lane = lane;
  BareSocket socket = BareSocket::dial(loop, node.port());
  socket.write(hello);
  REQUIRE(run_until(loop, [&] { return socket.next().has_value(); }));
  return socket;
}

TEST_CASE("the Raft messages that the last release has queued in version 9 arrive") {
  asio::io_context loop;
  TestNode node(loop, 1);
  BareSocket control = dial_as_member(loop, node, Lane::kControl);
  control.write(recorded_in_version_9("voterequest"));
  REQUIRE(run_until(loop, [&] { return node.messages.size() == 1; }));
  BareSocket bulk = dial_as_member(loop, node, Lane::kBulk);
  bulk.write(recorded_in_version_9("snapshotrequest"));
  REQUIRE(run_until(loop, [&] { return node.messages.size() == 2; }));
  CHECK(Frame(node.messages[0].message) == sample("VoteRequest"));
  CHECK(Frame(node.messages[1].message) == sample("SnapshotRequest"));
}

TEST_CASE("a message waits for the connection, but a report does not") {
  asio::io_context loop;
  TestNode a(loop, 1);
  TestNode b(loop, 2);
  a.connect_to(b);
  a.transport().send(b.id(), std::get<MemberStatus>(sample("MemberStatus")));
  a.send(b.id(), numbered(7));
  REQUIRE(run_until(loop, [&] { return b.messages.size() == 1; }));
  CHECK(b.statuses.empty());
}

TEST_CASE("a listener hangs up on a first frame of an older version, without an answer") {
  asio::io_context loop;
  TestNode node(loop, 1);
  node.transport().answer_probes([](const Probe&) { return Probed{}; });
  for (std::uint8_t version = 2; version < kProtocolVersion; ++version) {
    for (const Frame& first : {Frame(node.hello()), Frame(ClientHello{}), Frame(Probe{})}) {
      BareSocket dialer = BareSocket::dial(loop, node.port());
      dialer.write(first, version);
      REQUIRE(run_until(loop, [&] { return dialer.is_closed(); }));
      CHECK(dialer.bytes_read() == 0);
    }
  }
  CHECK(node.hellos.empty());
}

Frame receive(asio::io_context& loop, BareSocket& socket) {
  std::optional<Frame> frame;
  REQUIRE(run_until(loop, [&] { return (frame = socket.next()).has_value(); }));
  return *frame;
}

/// Accepts a connection, and reads its first frame.
BareSocket accept_hello(asio::io_context& loop, BareListener& listener) {
  std::optional<BareSocket> dialer;
  REQUIRE(run_until(loop, [&] { return (dialer = listener.accept()).has_value(); }));
  receive(loop, *dialer);
  return *std::move(dialer);
}

void hang_up_on_hello(asio::io_context& loop, BareListener& listener) {
  CHECK(accept_hello(loop, listener).version() == kProtocolVersion);
}

Outcome ask_at(std::uint16_t port, const Call& call) {
  const Clock::time_point deadline = Clock::now() + std::chrono::seconds(10);
  return ask(address_of(port), call, std::nullopt, deadline, deadline, Security(), deadline);
}

TEST_CASE("a message that has waited for the connection has the newest version") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  a.send(member(2), numbered(7));
  BareSocket peer = *listener.welcome(loop, kWelcome);
  CHECK(receive(loop, peer) == Frame(numbered(7)));
  CHECK(peer.version() == kProtocolVersion);
}

TEST_CASE("a command shows a refusal that the last release sends in version 9") {
  asio::io_context loop;
  BareListener listener(loop);
  auto called = std::async(std::launch::async, ask_at, listener.port(), StatusCall{});
  BareSocket dialer = accept_hello(loop, listener);
  dialer.write(recorded_in_version_9("refused"));
  CHECK(called.get().reply.error().message.ends_with("refuses the connection: removed"));
}

TEST_CASE("a probe survives a dropped handshake") {
  asio::io_context loop;
  BareListener listener(loop);
  auto probed = std::async(std::launch::async, [address = address_of(listener.port())] {
    return probe(address, Clock::now() + std::chrono::seconds(10), Security());
  });
  hang_up_on_hello(loop, listener);
  BareSocket dialer = accept_hello(loop, listener);
  Probed answer;
  answer.process = 7;
  dialer.write(answer);
  CHECK(probed.get()->front().node->process == 7);
}

TEST_CASE("if a member hangs up on the Hello, the reason names the release to go through") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  hang_up_on_hello(loop, listener);
  CHECK(run_until(loop,
                  [&] { return a.transport().unreachable(member(2)).contains(kUpgradeAdvice); }));
}

TEST_CASE("a member that has once sent a Welcome is not suspected of being older") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  listener.welcome(loop, kWelcome)->close();
  // The second Hello shows that the node has noticed the failure of the first.
  for (int i = 0; i < 2; ++i) hang_up_on_hello(loop, listener);
  const std::string reason = a.transport().unreachable(member(2));
  CHECK(!reason.empty());
  CHECK(!reason.contains(kUpgradeAdvice));
}

TEST_CASE("a command survives dropped handshakes, and names the release if all are dropped") {
  for (const int dropped : {1, 2, 3, 4}) {
    asio::io_context loop;
    BareListener listener(loop);
    auto called = std::async(std::launch::async, ask_at, listener.port(), StatusCall{});
    for (int i = 0; i < dropped; ++i) hang_up_on_hello(loop, listener);
    if (dropped < 4) listener.welcome(loop, kWelcome)->close();
    const std::string reason = called.get().reply.error().message;
    CHECK(reason.starts_with("no reply") == (dropped < 4));
    CHECK((reason.contains(kUpgradeAdvice)) == (dropped == 4));
  }
}

}  // namespace
}  // namespace ticketd::net
