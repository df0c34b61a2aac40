// Connections with programs of the last release, and of older ones.
#include <doctest/doctest.h>

#include <fstream>
#include <iterator>

#include "base/bytes.h"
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

TEST_CASE("if a member hangs up on the Hello, the reason names the release to go through") {
  asio::io_context loop;
  BareListener listener(loop);
  TestNode a(loop, 1);
  a.transport().set_peers({{member(2), address_of(listener.port())}});
  std::optional<BareSocket> older;
  REQUIRE(run_until(loop, [&] {
    if (!older) older = listener.accept();
    return older && older->next().has_value();
  }));
  older->close();
  CHECK(run_until(loop, [&] {
    return a.transport().unreachable(member(2)).find(kUpgradeAdvice) != std::string::npos;
  }));
}

}  // namespace
}  // namespace ticketd::net
