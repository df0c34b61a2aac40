#include "net/wire/codec.h"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include "net/wire/frame_decoder.h"
#include "tests/net/filler.h"
#include "tests/net/samples.h"

namespace ticketd::net {
namespace {

/// Returns a state in which a connection accepts frames of this type.
Expected expected_for(FrameType type) {
  switch (type) {
    case FrameType::kHello:
    case FrameType::kClientHello:
    case FrameType::kProbe:
      return Expected::kHello;
    case FrameType::kProbed:
      return Expected::kProbeAnswer;
    case FrameType::kWelcome:
    case FrameType::kRefused:
      return Expected::kHelloAnswer;
    case FrameType::kSnapshotRequest:
      return Expected::kBulk;
    case FrameType::kResponse:
      return Expected::kResponses;
    default:
      return Expected::kControl;
  }
}

FrameDecoder decoder_for(const Frame& frame) { return FrameDecoder(expected_for(type_of(frame))); }

constexpr int kFramesPerSeed = 50;

void check_round_trip(const Frame& frame) {
  const std::string bytes = encoded(frame);
  FrameDecoder decoder = decoder_for(frame);
  decoder.feed(bytes);
  const Result<std::optional<Frame>> first = decoder.next();
  RC_ASSERT(first.ok());
  RC_ASSERT(first->has_value());
  RC_ASSERT(**first == frame);
  const Result<std::optional<Frame>> second = decoder.next();
  RC_ASSERT(second.ok());
  RC_ASSERT(!second->has_value());
}

TEST_CASE("every message survives encoding and decoding") {
  for (const Sample& each : samples()) {
    CAPTURE(each.name);
    FrameDecoder decoder = decoder_for(each.frame);
    decoder.feed(encoded(each.frame));
    const Result<std::optional<Frame>> next = decoder.next();
    REQUIRE_MESSAGE(next.ok(), fault(next.ok() ? Result<Frame>(Frame()) : next.error()));
    REQUIRE(next->has_value());
    CHECK(**next == each.frame);
  }
  CHECK(rc::check("random messages", [] {
    Random random(*rc::gen::arbitrary<std::uint64_t>());
    for (int i = 0; i < kFramesPerSeed; ++i) {
      check_round_trip(random_frame(random));
    }
  }));
}

TEST_CASE("frames are decoded no matter where the stream is split") {
  CHECK(rc::check("any cuts", [] {
    Random random(*rc::gen::arbitrary<std::uint64_t>());
    std::vector<Frame> sent;
    std::string bytes;
    while (sent.size() < 5) {
      Frame frame = random_frame(random);
      if (expected_for(type_of(frame)) == Expected::kControl) {
        encode(frame, bytes);
        sent.push_back(std::move(frame));
      }
    }
    FrameDecoder decoder(Expected::kControl);
    std::vector<Frame> received;
    for (std::size_t at = 0; at < bytes.size();) {
      const std::size_t piece = std::min(bytes.size() - at, random.between(1, 60));
      decoder.feed(std::string_view(bytes).substr(at, piece));
      at += piece;
      for (auto next = decoder.next(); *next; next = decoder.next()) {
        received.push_back(std::move(**next));
      }
    }
    RC_ASSERT(received == sent);
    RC_ASSERT(decoder.buffered() == 0U);
  }));
}

TEST_CASE("the decoder returns a frame only after its last byte has arrived") {
  for (const Sample& each : samples()) {
    const std::string bytes = encoded(each.frame);
    FrameDecoder decoder = decoder_for(each.frame);
    for (const char byte : bytes) {
      const auto next = decoder.next();
      REQUIRE(next.ok());
      CHECK(!next->has_value());
      decoder.feed({&byte, 1});
    }
    CHECK(decoder.next()->has_value());
  }
}

TEST_CASE("the decoder detects any flipped bit in a frame") {
  for (const Sample& each : samples()) {
    const std::string bytes = encoded(each.frame);
    for (std::size_t bit = 0; bit < bytes.size() * 8; ++bit) {
      CAPTURE(each.name);
      CAPTURE(bit);
      std::string damaged = bytes;
      damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
      FrameDecoder decoder = decoder_for(each.frame);
      decoder.feed(damaged);
      CHECK(!decoder.next().ok());
      // After the error, the decoder also refuses intact frames, because it does not know where
      // they begin.
      decoder.feed(bytes);
      CHECK(!decoder.next().ok());
    }
  }
}

/// Inserts, changes or cuts off a few random bytes.
std::string edited(std::string payload, Random& random) {
  for (std::uint64_t edits = random.below(4); edits > 0; --edits) {
    const std::size_t at = random.below(payload.size() + 1);
    const char byte = static_cast<char>(random.below(256));
    const std::uint64_t kind = random.below(5);
    if (kind == 0) {
      payload.insert(at, 1, byte);
    } else if (kind == 1) {
      payload.resize(at);
    } else if (at < payload.size()) {
      payload[at] = byte;
    }
  }
  return payload;
}

TEST_CASE("encoding a decoded payload restores the same bytes") {
  // The payloads are edited at random, to imitate a faulty sender whose checksums are still
  // correct.
  int taken = 0;
  int refused = 0;
  CHECK(rc::check("any payload", [&] {
    Random random(*rc::gen::arbitrary<std::uint64_t>());
    for (int i = 0; i < kFramesPerSeed; ++i) {
      const Frame frame = random_frame(random);
      const std::string payload = edited(payload_of(frame), random);
      const Result<Frame> decoded = decode(type_of(frame), payload);
      if (decoded) {
        ++taken;
        RC_ASSERT(payload_of(*decoded) == payload);
      } else {
        ++refused;
        RC_ASSERT(!decoded.error().message.empty());
      }
    }
  }));
  CHECK(taken > 100);
  CHECK(refused > 100);
}

TEST_CASE("a payload that is too short or too long is refused, and the error names the message") {
  for (const Sample& each : samples()) {
    CAPTURE(each.name);
    const FrameType type = type_of(each.frame);
    const std::string payload = payload_of(each.frame);
    for (std::size_t size = 0; size < payload.size(); ++size) {
      CHECK(!decode(type, payload.substr(0, size)).ok());
    }
    const std::string late = fault(decode(type, payload + '\0'));
    CHECK(late.find(to_string(type)) != std::string::npos);
    CHECK(late.find("1 bytes after its end") != std::string::npos);
  }
}

TEST_CASE("a configuration is decoded only once") {
  int configurations = 0;
  for (const Sample& each : samples()) {
    const Result<Frame> decoded = decode(type_of(each.frame), payload_of(each.frame));
    const auto* message = std::get_if<raft::Message>(&decoded.value());
    const auto* append = message ? std::get_if<raft::AppendRequest>(message) : nullptr;
    for (const raft::Entry& entry : append ? append->entries : raft::Entries()) {
      if (entry.type != raft::EntryType::kConfiguration) continue;
      ++configurations;
      // Both calls must return the same object, because the configuration was decoded only once,
      // when the frame was read.
      CHECK(&entry.payload.configuration().members() == &entry.payload.configuration().members());
    }
  }
  CHECK(configurations > 0);
}

}  // namespace
}  // namespace ticketd::net
