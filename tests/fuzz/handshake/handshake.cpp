// libFuzzer target for the frames of a connection on either side, starting with the handshake.
//
// The first byte of an input contains settings. Bit 0 selects the side of the connection. If bit 1
// is set, versions, header checks and checksums are corrected first, because a fuzzer rarely
// guesses them. The other bits set how many bytes are fed to the decoder at a time.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/check.h"
#include "net/wire/codec.h"
#include "net/wire/frame_decoder.h"
#include "tests/fuzz/input.h"

namespace ticketd::net {
namespace {

/// Corrects the header and the checksum of each frame, and stops at a frame with an impossible
/// length. Replaces unsupported versions with the newest one.
void correct_checksums(std::string& bytes) {
  for (std::size_t at = 0; at + kHeaderBytes <= bytes.size();) {
    char& written = bytes[at + kVersionOffset];
    if (written != kQueuedFramesVersion) written = kProtocolVersion;
    ByteReader in(std::string_view(bytes).substr(at + kVersionOffset));
    const std::uint8_t version = in.u8();
    const std::uint8_t type = in.u8();
    in.u16();
    const std::uint32_t length = in.u32();
    const std::uint16_t check = header_check(version, type, length);
    bytes[at + kCheckOffset] = static_cast<char>(check & 0xff);
    bytes[at + kCheckOffset + 1] = static_cast<char>(check >> 8);
    if (length > bytes.size() - at - kHeaderBytes) {
      return;
    }
    const std::string_view frame = std::string_view(bytes).substr(at, kHeaderBytes + length);
    put_u64(bytes, at + kChecksumOffset, payload_checksum(frame, frame.substr(kHeaderBytes)));
    at += kHeaderBytes + length;
  }
}

/// Returns the frames that are expected next, or nullopt if the connection ends with this frame.
std::optional<Expected> after(Expected expected, const Frame& frame) {
  if (const auto* hello = std::get_if<Hello>(&frame)) {
    return hello->lane == Lane::kBulk ? Expected::kBulk : Expected::kControl;
  }
  if (std::holds_alternative<ClientHello>(frame)) {
    return Expected::kRequests;
  }
  if (std::holds_alternative<Welcome>(frame)) {
    return Expected::kControlResponses;
  }
  const bool last = std::holds_alternative<Refused>(frame) || std::holds_alternative<Probe>(frame) ||
                    std::holds_alternative<Probed>(frame);
  return last ? std::nullopt : std::optional(expected);
}

/// Checks that the decoder has accepted only an expected frame.
void check_expected(Expected expected, const Frame& frame) {
  const FrameType type = type_of(frame);
  switch (expected) {
    case Expected::kHello:
      ENSURE(type == FrameType::kHello || type == FrameType::kClientHello ||
             type == FrameType::kProbe);
      return;
    case Expected::kHelloAnswer:
      ENSURE(type == FrameType::kWelcome || type == FrameType::kRefused);
      return;
    case Expected::kProbeAnswer:
      ENSURE(type == FrameType::kProbed || type == FrameType::kRefused);
      return;
    case Expected::kControl:
      ENSURE(type == FrameType::kRequest || type == FrameType::kMemberStatus ||
             (std::holds_alternative<raft::Message>(frame) && type != FrameType::kSnapshotRequest));
      return;
    case Expected::kBulk:
      ENSURE(type == FrameType::kSnapshotRequest || type == FrameType::kHeartbeatRequest);
      return;
    case Expected::kRequests:
      ENSURE(type == FrameType::kRequest);
      return;
    case Expected::kResponses:
      ENSURE(type == FrameType::kResponse);
      return;
    case Expected::kControlResponses:
      ENSURE(type == FrameType::kResponse || type == FrameType::kAppendResponse);
      return;
  }
}

/// Returns the encoded frames that were received, followed by how the connection ended.
std::vector<std::string> receive(std::string_view bytes, std::size_t cut, bool listens) {
  Expected expected = listens ? Expected::kHello : Expected::kHelloAnswer;
  FrameDecoder decoder(expected);
  std::vector<std::string> received;
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, cut);
    bytes.remove_prefix(piece.size());
    decoder.feed(piece);
    while (true) {
      const auto frame = decoder.next();
      if (!frame) {
        ENSURE(!decoder.next().ok());
        // Leave out the error text, because it may depend on how the input is split.
        received.push_back("refused");
        return received;
      }
      if (!*frame) {
        break;
      }
      check_expected(expected, **frame);
      received.emplace_back();
      encode(**frame, received.back());
      const auto next = after(expected, **frame);
      if (!next) {
        return received;
      }
      decoder.expect(expected = *next);
    }
  }
  received.push_back(std::to_string(decoder.buffered()));
  return received;
}

}  // namespace
}  // namespace ticketd::net

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ticketd;
  if (size < 2) {
    return 0;
  }
  const std::uint8_t how = data[0];
  std::string bytes(as_text(data + 1, size - 1));
  if ((how & 2) != 0) {
    net::correct_checksums(bytes);
  }
  const bool listens = (how & 1) != 0;
  const auto whole = net::receive(bytes, bytes.size(), listens);
  ENSURE(net::receive(bytes, 1, listens) == whole);
  ENSURE(net::receive(bytes, std::size_t{2} + (how >> 2), listens) == whole);
  return 0;
}
