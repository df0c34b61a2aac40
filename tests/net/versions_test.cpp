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
  for (std::uint8_t version = kFirstProtocolVersion; version < kProtocolVersion; ++version) {
    for (const FrameType type : {FrameType::kHello, FrameType::kClientHello, FrameType::kProbe}) {
      BareSocket dialer = BareSocket::dial(loop, node.port());
      dialer.write(frame_in(version, type, ""));
      std::optional<Frame> answer;
      REQUIRE(run_until(loop, [&] { return (answer = dialer.next()).has_value(); }));
      const Refused& refused = std::get<Refused>(*answer);
      CHECK(refused.message.ends_with(kUpgradeAdvice));
      std::string first_version;
      encode_for_any_release(refused, first_version);
      CHECK(first_version[kVersionOffset] == 2);
      CHECK(dialer.bytes_read() == first_version.size());
      CHECK(run_until(loop, [&] { return dialer.is_closed(); }));
    }
  }
}

void hang_up_on_hello(asio::io_context& loop, BareListener& listener) {
  std::optional<BareSocket> dialer;
  REQUIRE(run_until(loop, [&] {
    if (!dialer) dialer = listener.accept();
    return dialer && dialer->next().has_value();
  }));
  dialer->close();
}

TEST_CASE("if a member hangs up on the Hello, the reason names the release to go through") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  hang_up_on_hello(loop, listener);
  CHECK(run_until(loop, [&] {
    return a.transport().unreachable(member(2)).find(kUpgradeAdvice) != std::string::npos;
  }));
}

TEST_CASE("a member that has once sent a Welcome is not suspected of being older") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  listener.welcome(loop, kWelcome)->close();
  // The second Hello shows that the node has noticed the first failure.
  hang_up_on_hello(loop, listener);
  hang_up_on_hello(loop, listener);
  const std::string reason = a.transport().unreachable(member(2));
  CHECK(!reason.empty());
  CHECK(reason.find(kUpgradeAdvice) == std::string::npos);
}

TEST_CASE("a command survives dropped handshakes, and names the release if all are dropped") {
  for (const int dropped : {1, 2, 3}) {
    asio::io_context loop;
    BareListener listener(loop);
    auto called = std::async(std::launch::async, [address = address_of(listener.port())] {
      const Clock::time_point deadline = Clock::now() + std::chrono::seconds(10);
      return ask(address, StatusCall{}, std::nullopt, deadline, deadline, Security(), deadline);
    });
    for (int i = 0; i < dropped; ++i) hang_up_on_hello(loop, listener);
    if (dropped < 3) listener.welcome(loop, kWelcome)->close();
    const std::string reason = called.get().reply.error().message;
    CHECK(reason.starts_with("no reply") == (dropped < 3));
    CHECK((reason.find(kUpgradeAdvice) != std::string::npos) == (dropped == 3));
  }
}

}  // namespace
}  // namespace ticketd::net
