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

/// Returns a sample as the last release queues it while it waits for a connection.
std::string queued_by_last_release(const std::string& name) {
  std::ifstream in(TICKETD_SOURCE_DIR "/tests/fuzz/codec/corpus/2/" + name, std::ios::binary);
  const std::string recorded(std::istreambuf_iterator<char>(in), {});
  return frame_in(kFirstProtocolVersion, static_cast<FrameType>(recorded.at(1)),
                  recorded.substr(2));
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

TEST_CASE("messages that the last release has queued arrive, and its queued reports are skipped") {
  asio::io_context loop;
  TestNode node(loop, 1);
  BareSocket control = dial_as_member(loop, node, Lane::kControl);
  const std::string report = queued_by_last_release("memberstatus");
  control.write(report + report + queued_by_last_release("voterequest"));
  REQUIRE(run_until(loop, [&] { return node.messages.size() == 1; }));
  BareSocket bulk = dial_as_member(loop, node, Lane::kBulk);
  bulk.write(queued_by_last_release("snapshotrequest"));
  REQUIRE(run_until(loop, [&] { return node.messages.size() == 2; }));
  CHECK(Frame(node.messages[0].message) == sample("VoteRequest"));
  CHECK(Frame(node.messages[1].message) == sample("SnapshotRequest"));
  CHECK(node.statuses.empty());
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

TEST_CASE("an older dialer is told to go through the last release, in a version that it reads") {
  asio::io_context loop;
  TestNode node(loop, 1);
  for (std::uint8_t version = kFirstProtocolVersion; version < kPreviousProtocolVersion;
       ++version) {
    for (const FrameType type : {FrameType::kHello, FrameType::kClientHello, FrameType::kProbe}) {
      BareSocket dialer = BareSocket::dial(loop, node.port());
      dialer.write(frame_in(version, type, ""));
      std::optional<Frame> answer;
      REQUIRE(run_until(loop, [&] { return (answer = dialer.next()).has_value(); }));
      const Refused& refused = std::get<Refused>(*answer);
      CHECK(refused.message.ends_with(kUpgradeAdvice));
      CHECK(dialer.version() == 2);
      CHECK(run_until(loop, [&] { return dialer.is_closed(); }));
    }
  }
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

/// Returns the version of the first frame.
std::uint8_t hang_up_on_hello(asio::io_context& loop, BareListener& listener) {
  return accept_hello(loop, listener).version();
}

/// Hangs up on the newest version, and welcomes the previous one.
BareSocket welcome_as_last_release(asio::io_context& loop, BareListener& listener) {
  CHECK(hang_up_on_hello(loop, listener) == kProtocolVersion);
  BareSocket dialer = accept_hello(loop, listener);
  CHECK(dialer.version() == kPreviousProtocolVersion);
  dialer.write(Welcome{kCluster, member(2), raft::kOldestWrittenLogFormat, raft::Index(1)},
               kPreviousProtocolVersion);
  dialer.expect(Expected::kControl);
  return dialer;
}

Outcome ask_at(std::uint16_t port, const Call& call) {
  const Clock::time_point deadline = Clock::now() + std::chrono::seconds(10);
  return ask(address_of(port), call, std::nullopt, deadline, deadline, Security(), deadline);
}

TEST_CASE("a member is spoken to in the version of its release, which may change at any time") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  a.send(member(2), numbered(7));
  bool is_first = true;
  for (const bool is_upgraded : {false, true, false, false, true, true}) {
    BareSocket peer =
        is_upgraded ? *listener.welcome(loop, kWelcome) : welcome_as_last_release(loop, listener);
    if (std::exchange(is_first, false)) {
      CHECK(receive(loop, peer) == Frame(numbered(7)));
      CHECK(peer.version() == kPreviousProtocolVersion);
    }
    REQUIRE(run_until(loop, [&] { return a.ready(); }));
    a.transport().send(member(2), std::get<MemberStatus>(sample("MemberStatus")));
    CHECK(std::holds_alternative<MemberStatus>(receive(loop, peer)));
    CHECK(peer.version() == (is_upgraded ? kProtocolVersion : kPreviousProtocolVersion));
    peer.close();
    REQUIRE(run_until(loop, [&] { return a.ready(0); }));
  }
}

TEST_CASE("a listener answers each first frame in the dialer's version") {
  asio::io_context loop;
  TestNode node(loop, 1);
  node.transport().answer_probes([](const Probe&) { return Probed{}; });
  for (const std::uint8_t version : {kPreviousProtocolVersion, kProtocolVersion}) {
    Hello hello = node.hello();
    if (version < kProtocolVersion) hello.newest_format = raft::kOldestWrittenLogFormat;
    for (const Frame& first : {Frame(hello), Frame(ClientHello{}), Frame(Probe{})}) {
      for (const bool refuses : {false, true}) {
        node.refusal = refuses ? std::optional(Refused{}) : std::nullopt;
        BareSocket dialer = BareSocket::dial(loop, node.port());
        if (std::holds_alternative<Probe>(first)) dialer.expect(Expected::kProbeAnswer);
        dialer.write(first, version);
        const Frame answer = receive(loop, dialer);
        CHECK(dialer.version() == version);
        if (const auto* probed = std::get_if<Probed>(&answer)) {
          CHECK(is_from_this_release(*probed) == (version < kProtocolVersion));
        }
      }
    }
  }
}

TEST_CASE("a Hello of this release in the previous version is neither heard nor answered") {
  asio::io_context loop;
  TestNode node(loop, 1);
  BareSocket dialer = BareSocket::dial(loop, node.port());
  dialer.write(node.hello(), kPreviousProtocolVersion);
  REQUIRE(run_until(loop, [&] { return dialer.is_closed(); }));
  CHECK(dialer.bytes_read() == 0);
  CHECK(node.hellos.empty());
}

TEST_CASE("a probe accepts an answer in the previous version only from the last release") {
  for (const bool is_this_release : {false, true}) {
    asio::io_context loop;
    BareListener listener(loop);
    auto probed = std::async(std::launch::async, [address = address_of(listener.port())] {
      return probe(address, Clock::now() + std::chrono::seconds(10), Security());
    });
    Probed answer;
    answer.process = 9;
    if (is_this_release) mark_as_this_release(answer);
    CHECK(hang_up_on_hello(loop, listener) == kProtocolVersion);
    accept_hello(loop, listener).write(answer, kPreviousProtocolVersion);
    if (is_this_release) {
      BareSocket dialer = accept_hello(loop, listener);
      CHECK(dialer.version() == kProtocolVersion);
      answer.process = 10;
      dialer.write(answer);
    }
    CHECK(probed.get()->front().node->process == (is_this_release ? 10 : 9));
  }
}

TEST_CASE("a command that has stepped down by mistake sends its call in the newest version") {
  asio::io_context loop;
  BareListener listener(loop);
  auto called = std::async(std::launch::async, ask_at, listener.port(), StatusCall{});
  const Welcome welcome{kCluster, member(2), raft::kNewestLogFormat, raft::Index(1)};
  hang_up_on_hello(loop, listener);
  accept_hello(loop, listener).write(welcome, kPreviousProtocolVersion);
  BareSocket dialer = *listener.welcome(loop, welcome);
  dialer.write(Response{std::get<Request>(receive(loop, dialer)).id, DoneReply{}});
  CHECK(dialer.version() == kProtocolVersion);
  CHECK(called.get().reply.ok());
}

TEST_CASE("each call of a member or a command reaches the last release, or is refused at once") {
  for (const Sample& each : samples()) {
    const auto* request = std::get_if<Request>(&each.frame);
    if (request == nullptr) continue;
    CAPTURE(each.name);
    asio::io_context loop;
    BareListener listener(loop);
    const auto refusal =
        refusal_if_too_new(request->call, kPreviousProtocolVersion, address_of(listener.port()));
    const Reply expected = refusal ? Reply(*refusal) : Reply(DoneReply{"done"});
    const auto serve = [&](BareSocket& peer) {
      if (refusal) return;
      peer.write(Response{std::get<Request>(receive(loop, peer)).id, expected}, peer.version());
      CHECK(peer.version() == kPreviousProtocolVersion);
    };

    auto called = std::async(std::launch::async, ask_at, listener.port(), request->call);
    BareSocket command = welcome_as_last_release(loop, listener);
    serve(command);
    CHECK(*called.get().reply == expected);

    TestNode a(loop, 1);
    a.transport().set_peers({{member(2), address_of(listener.port())}});
    BareSocket peer = welcome_as_last_release(loop, listener);
    REQUIRE(run_until(loop, [&] { return a.ready(); }));
    std::optional<CallResult> result;
    a.transport().call(member(2), request->call, 10'000'000,
                       [&result](CallResult given) { result = std::move(given); });
    serve(peer);
    REQUIRE(run_until(loop, [&] { return result.has_value(); }));
    CHECK(std::get<Reply>(*result) == expected);
  }
}

TEST_CASE("if a member hangs up on the Hello, the reason names the release to go through") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  CHECK(hang_up_on_hello(loop, listener) == kProtocolVersion);
  CHECK(hang_up_on_hello(loop, listener) == kPreviousProtocolVersion);
  CHECK(run_until(loop,
                  [&] { return a.transport().unreachable(member(2)).contains(kUpgradeAdvice); }));
}

TEST_CASE("a member that has once sent a Welcome is not suspected of being older") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  listener.welcome(loop, kWelcome)->close();
  // The third Hello shows that the node has noticed the failure of both versions.
  for (int i = 0; i < 3; ++i) hang_up_on_hello(loop, listener);
  const std::string reason = a.transport().unreachable(member(2));
  CHECK(!reason.empty());
  CHECK(!reason.contains(kUpgradeAdvice));
}

TEST_CASE("a command survives dropped handshakes, and names the release if all are dropped") {
  for (const int dropped : {1, 2, 3, 4}) {
    asio::io_context loop;
    BareListener listener(loop);
    auto called = std::async(std::launch::async, [address = address_of(listener.port())] {
      const Clock::time_point deadline = Clock::now() + std::chrono::seconds(10);
      return ask(address, StatusCall{}, std::nullopt, deadline, deadline, Security(), deadline);
    });
    for (int i = 0; i < dropped; ++i) hang_up_on_hello(loop, listener);
    if (dropped < 4) listener.welcome(loop, kWelcome)->close();
    const std::string reason = called.get().reply.error().message;
    CHECK(reason.starts_with("no reply") == (dropped < 4));
    CHECK((reason.contains(kUpgradeAdvice)) == (dropped == 4));
  }
}

}  // namespace
}  // namespace ticketd::net
