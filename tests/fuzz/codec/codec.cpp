// libFuzzer target for the codec of the peer protocol. Decodes the payload of a frame whose
// checksum was correct.
//
// The first two bytes of an input are the version and the type of its frame. The corpus has every
// message that a member may receive, one in each file: see tests/net/recorded_messages_test.cpp.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "net/wire/codec.h"
#include "tests/fuzz/input.h"

namespace ticketd::net {
namespace {

/// Returns `version` if it is supported, otherwise the newest version.
std::uint8_t supported(std::uint8_t version) {
  return version == kQueuedFramesVersion ? version : kProtocolVersion;
}

void read(std::uint8_t version, FrameType type, std::string_view payload) {
  const Result<Frame> frame = decode(type, payload, version);
  if (!frame) {
    ENSURE(!frame.error().message.empty());
    return;
  }
  ENSURE(type_of(*frame) == type);
  // An accepted frame must survive a round trip through the encoder and the decoder.
  std::string written;
  encode(*frame, written, version);
  const std::string_view bytes(written);
  const Result<Frame> again = decode(type, bytes.substr(kHeaderBytes), version);
  ENSURE(again.ok());
  ENSURE(*again == *frame);
  // Each frame has only one encoding.
  ENSURE_EQ(bytes.substr(kHeaderBytes), payload);
}

}  // namespace
}  // namespace ticketd::net

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ticketd;
  if (size >= 2 && net::to_string(static_cast<net::FrameType>(data[1])) != nullptr) {
    net::read(net::supported(data[0]), static_cast<net::FrameType>(data[1]),
              as_text(data + 2, size - 2));
  }
  return 0;
}
