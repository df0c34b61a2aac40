#include "net/wire/frame_decoder.h"

#include <doctest/doctest.h>

#include <set>

#include "net/wire/codec.h"
#include "net/wire/protocol_version.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

std::string fault_after(Expected expected, std::string_view bytes) {
  FrameDecoder decoder(expected);
  decoder.feed(bytes);
  const auto next = decoder.next();
  return next ? "" : next.error().message;
}

/// Returns a frame header with this type and length, a valid header check, and the checksum of an
/// empty payload.
std::string header(std::uint8_t type, std::uint32_t length,
                   std::uint8_t version = kProtocolVersion) {
  std::string bytes = encoded(ClientHello{});
  bytes[kTypeOffset] = static_cast<char>(type);
  bytes[kVersionOffset] = static_cast<char>(version);
  const std::uint16_t check = header_check(version, type, length);
  for (std::size_t i = 0; i < 4; ++i) {
    bytes[kLengthOffset + i] = static_cast<char>(length >> (8 * i));
  }
  for (std::size_t i = 0; i < 2; ++i) {
    bytes[kCheckOffset + i] = static_cast<char>(check >> (8 * i));
  }
  return bytes;
}

TEST_CASE("each state of a connection accepts only certain messages") {
  struct Stage {
    Expected expected;
    std::vector<std::string> accepted;
  };
  const std::vector<std::string> requests = {
      "Request Change", "Request Lookup", "Request Listing",  "Request Status", "Request Members",
      "Request Join",   "Request Remove", "Request Transfer", "Request Leave",  "Request Upgrade",
      "Request Service", "Request Backup", "Request Overview", "Request Forward"};
  std::vector<std::string> control = {"VoteRequest",       "VoteResponse",     "AppendRequest",
                                      "AppendResponse",    "MemberStatus",     "HeartbeatRequest",
                                      "HeartbeatResponse", "SnapshotResponse", "TimeoutNowRequest"};
  control.insert(control.end(), requests.begin(), requests.end());
  const std::vector<std::string> responses = {
      "Response Change", "Response Query",    "Response Status", "Response Members",
      "Response Join",   "Response Done",     "Response Error",  "Response Service",
      "Response Backup", "Response Overview", "Response Forward"};
  std::vector<std::string> control_responses = responses;
  control_responses.emplace_back("AppendResponse");
  const std::vector<Stage> stages = {
      {Expected::kHello, {"Hello", "ClientHello", "Probe"}},
      {Expected::kHelloAnswer, {"Welcome", "Refused"}},
      {Expected::kProbeAnswer, {"Refused", "Probed"}},
      {Expected::kControl, control},
      {Expected::kBulk, {"SnapshotRequest", "HeartbeatRequest"}},
      {Expected::kRequests, requests},
      {Expected::kResponses, responses},
      {Expected::kControlResponses, control_responses}};
  for (const Stage& stage : stages) {
    for (const Sample& each : samples()) {
      CAPTURE(static_cast<int>(stage.expected));
      CAPTURE(each.name);
      const bool accepted =
          std::find(stage.accepted.begin(), stage.accepted.end(), each.name) != stage.accepted.end();
      const std::string fault = fault_after(stage.expected, encoded(each.frame));
      CHECK((fault.empty() == accepted));
      CHECK((accepted || fault.find("is not allowed at this point") != std::string::npos));
    }
  }
}

TEST_CASE("expect() takes effect with the next frame") {
  FrameDecoder decoder(Expected::kHello);
  decoder.feed(encoded(ClientHello{}) + encoded(sample("Request Change")));
  CHECK(decoder.next()->has_value());
  decoder.expect(Expected::kRequests);
  CHECK(decoder.next()->has_value());
  decoder.feed(encoded(ClientHello{}));
  CHECK(decoder.next().error().message == "a ClientHello is not allowed at this point");
}

TEST_CASE("a different protocol is recognized by its first bytes") {
  CHECK(fault_after(Expected::kHello, "GET / HTTP/1.1\r\n") ==
        "not the peer protocol: the connection starts with \"GET / HTTP/1.1\\x0d\\x0a\"");
  CHECK(fault_after(Expected::kHello, "\x16").find("not the peer protocol") != std::string::npos);
  CHECK(fault_after(Expected::kHello, "tk") == "");
  const std::string newer = "tktd" + std::string(1, static_cast<char>(kProtocolVersion + 1));
  CHECK(fault_after(Expected::kHello, newer).find("upgrade this one") != std::string::npos);
}

TEST_CASE("an older version is refused, unless the last release sends that message in it") {
  const std::set<std::string> sent_by_last_release{
      "Refused",          "VoteRequest",      "VoteResponse",      "AppendRequest",
      "AppendResponse",   "HeartbeatRequest", "HeartbeatResponse", "SnapshotRequest",
      "SnapshotResponse", "TimeoutNowRequest"};
  for (std::uint8_t version = 0; version < kProtocolVersion; ++version) {
    for (const Sample& each : samples()) {
      CAPTURE(each.name);
      FrameDecoder decoder(Expected::kControl);
      decoder.feed(header(static_cast<std::uint8_t>(type_of(each.frame)), 5, version));
      const auto next = decoder.next();
      const bool is_outdated = version != 9 || !sent_by_last_release.contains(each.name);
      CHECK((!next && next.error().message.ends_with(kUpgradeAdvice)) == is_outdated);
    }
  }
}

TEST_CASE("a damaged version is not taken for an older release") {
  std::string damaged = encoded(sample("HeartbeatRequest"));
  --damaged[kVersionOffset];
  CHECK(fault_after(Expected::kControl, damaged) == "a frame header is damaged");
}

TEST_CASE("unknown types and damaged headers are refused before the payload arrives") {
  CHECK(fault_after(Expected::kControl, header(0x77, 5)) == "frame type 119 is unknown");
  CHECK(fault_after(Expected::kControl, header(0x00, 5)) == "frame type 0 is unknown");
  std::string damaged = header(0x10, 5);
  damaged[kLengthOffset] = 6;
  CHECK(fault_after(Expected::kControl, damaged) == "a frame header is damaged");
}

TEST_CASE("a frame above the size limit is refused as soon as its header arrives") {
  struct Bound {
    Expected expected;
    FrameType type;
    std::size_t max;
  };
  for (const Bound& bound :
       {Bound{Expected::kHello, FrameType::kHello, kHandshakeBytesMax},
        Bound{Expected::kHelloAnswer, FrameType::kRefused, kHandshakeBytesMax},
        Bound{Expected::kRequests, FrameType::kRequest, kRequestBytesMax},
        Bound{Expected::kResponses, FrameType::kResponse, kResponseBytesMax},
        Bound{Expected::kControl, FrameType::kAppendRequest, kMemberBytesMax},
        Bound{Expected::kBulk, FrameType::kSnapshotRequest, kMemberBytesMax}}) {
    const auto type = static_cast<std::uint8_t>(bound.type);
    const auto max = static_cast<std::uint32_t>(bound.max);
    CHECK(fault_after(bound.expected, header(type, max)) == "");
    CHECK(fault_after(bound.expected, header(type, max + 1))
              .find("exceeds the limit of") != std::string::npos);
    CHECK(fault_after(bound.expected, header(type, 0xffffffff)).find("exceeds the limit of") !=
          std::string::npos);
  }
}

TEST_CASE("memory is allocated only for received bytes, whatever length a header claims") {
  FrameDecoder decoder(Expected::kControl);
  decoder.feed(header(static_cast<std::uint8_t>(FrameType::kAppendRequest), kMemberBytesMax));
  CHECK(decoder.next().ok());
  CHECK(decoder.capacity() < 100);
  decoder.feed(std::string(1000, 'x'));
  CHECK(decoder.capacity() < 4000);
}

TEST_CASE("the decoder's buffer stays small, and shrinks again after a large frame") {
  raft::AppendRequest large;
  large.term = raft::Term(1);
  large.entries = {{raft::Index(1), raft::Term(1), raft::EntryType::kCommand,
                    raft::Payload(std::string(4 << 20, 'x'))}};
  const std::string bytes = encoded(raft::Message(large));
  FrameDecoder decoder(Expected::kControl);
  for (std::size_t at = 0; at < bytes.size(); at += 1 << 16) {
    decoder.feed(std::string_view(bytes).substr(at, 1 << 16));
    CHECK(decoder.capacity() <= 2 * bytes.size());
    if (at + (1 << 16) < bytes.size()) {
      CHECK(!decoder.next()->has_value());
    }
  }
  CHECK(decoder.next()->has_value());
  CHECK(!decoder.next()->has_value());
  CHECK(decoder.capacity() == 0);

  const std::string heartbeat = encoded(sample("HeartbeatRequest"));
  for (int i = 0; i < 100'000; ++i) {
    decoder.feed(heartbeat);
    // Part of the next frame always remains, so that the buffer is never empty.
    if (i == 0) {
      decoder.feed(std::string_view(heartbeat).substr(0, 7));
      CHECK(decoder.next()->has_value());
      decoder.feed(std::string_view(heartbeat).substr(7));
    }
    CHECK(decoder.next()->has_value());
  }
  CHECK(decoder.capacity() < 1000);
}

TEST_CASE("a client may send the largest service call, and keeps no buffer of that size") {
  for (const std::size_t bytes : {kUsualRequestBytesMax, services::kMaxCallBytes}) {
    FrameDecoder decoder(Expected::kRequests);
    decoder.feed(encoded(Request{~0ull, ServiceCall{'s', std::string(bytes, 'x'), ~0ull}}));
    CHECK(decoder.next()->has_value());
    CHECK_FALSE(decoder.next()->has_value());
    CHECK(decoder.capacity() == 0);
  }
}

}  // namespace
}  // namespace ticketd::net
