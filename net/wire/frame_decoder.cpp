#include "net/wire/frame_decoder.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text/format.h"
#include "net/wire/codec.h"
#include "net/wire/protocol_version.h"

namespace ticketd::net {

namespace {

/// A buffer that has grown beyond this size is freed as soon as it is empty. Clients keep less,
/// because there may be many of them.
std::size_t kept_bytes_max(Expected expected) {
  return expected == Expected::kRequests ? kUsualRequestBytesMax : std::size_t{1} << 20;
}

bool is_raft(FrameType type) {
  return type >= FrameType::kVoteRequest && type <= FrameType::kTimeoutNowRequest;
}

/// Returns true if a program of this release or the last one may send such a frame.
bool is_current(std::uint8_t version, FrameType type) {
  return version == kProtocolVersion ||
         (version == kQueuedFramesVersion && (is_raft(type) || type == FrameType::kRefused));
}

bool may_come(Expected expected, FrameType type) {
  switch (expected) {
    case Expected::kHello:
      return type == FrameType::kHello || type == FrameType::kClientHello ||
             type == FrameType::kProbe;
    case Expected::kHelloAnswer:
      return type == FrameType::kWelcome || type == FrameType::kRefused;
    case Expected::kProbeAnswer:
      return type == FrameType::kProbed || type == FrameType::kRefused;
    case Expected::kControl:
      return (is_raft(type) && type != FrameType::kSnapshotRequest) ||
             type == FrameType::kMemberStatus || type == FrameType::kRequest;
    case Expected::kBulk:
      return type == FrameType::kSnapshotRequest || type == FrameType::kHeartbeatRequest;
    case Expected::kRequests:
      return type == FrameType::kRequest;
    case Expected::kResponses:
      return type == FrameType::kResponse;
    case Expected::kControlResponses:
      return type == FrameType::kResponse || type == FrameType::kAppendResponse;
  }
  UNREACHABLE("unknown value of Expected");
}

std::size_t payload_max(Expected expected) {
  switch (expected) {
    case Expected::kHello:
    case Expected::kHelloAnswer:
    case Expected::kProbeAnswer:
      return kHandshakeBytesMax;
    case Expected::kControl:
    case Expected::kBulk:
      return kMemberBytesMax;
    case Expected::kRequests:
      return kRequestBytesMax;
    case Expected::kResponses:
    case Expected::kControlResponses:
      return kResponseBytesMax;
  }
  UNREACHABLE("unknown value of Expected");
}

std::uint8_t byte_at(std::string_view bytes, std::size_t offset) {
  return static_cast<std::uint8_t>(bytes[offset]);
}

std::uint32_t length_in(std::string_view header) {
  return ByteReader(header.substr(kLengthOffset)).u32();
}

}  // namespace

std::span<char> FrameDecoder::prepare(std::size_t bytes) {
  if (capacity_ - end_ < bytes) {
    const std::size_t held = buffered();
    if (capacity_ - held >= bytes && begin_ >= held) {
      std::memcpy(buffer_.get(), buffer_.get() + begin_, held);
    } else {
      // Doubling keeps the cost of copying linear when a frame arrives in many pieces.
      capacity_ = std::max(held + bytes, 2 * held);
      std::unique_ptr<char[]> larger(new char[capacity_]);
      if (held > 0) {
        std::memcpy(larger.get(), buffer_.get() + begin_, held);
      }
      buffer_ = std::move(larger);
    }
    begin_ = 0;
    end_ = held;
  }
  return {buffer_.get() + end_, capacity_ - end_};
}

void FrameDecoder::commit(std::size_t bytes) {
  ENSURE_LE(bytes, capacity_ - end_);
  end_ += bytes;
}

void FrameDecoder::feed(std::string_view bytes) {
  if (!bytes.empty()) {
    std::memcpy(prepare(bytes.size()).data(), bytes.data(), bytes.size());
    commit(bytes.size());
  }
}

Status FrameDecoder::check_header(std::string_view bytes) {
  const std::size_t magic = std::min(bytes.size(), kMagic.size());
  if (bytes.substr(0, magic) != kMagic.substr(0, magic)) {
    return Error{"not the peer protocol: the connection starts with " +
                 check_detail::quoted(bytes.substr(0, 16))};
  }
  const std::uint8_t version = bytes.size() > kVersionOffset ? byte_at(bytes, kVersionOffset) : 0;
  if (version > kProtocolVersion) {
    return Error{
        formatted("the other side speaks version {} of the peer protocol, but this ticketd speaks "
                  "version {}; upgrade this one",
                  version, kProtocolVersion)};
  }
  if (bytes.size() < kHeaderBytes) {
    return {};
  }
  const std::uint8_t type = byte_at(bytes, kTypeOffset);
  const std::uint32_t length = length_in(bytes);
  const std::uint16_t check = ByteReader(bytes.substr(kCheckOffset)).u16();
  if (check != header_check(version, type, length)) {
    return Error{"a frame header is damaged"};
  }
  if (!is_current(version, static_cast<FrameType>(type))) {
    return Error{
        formatted("version {} of the peer protocol is too old: {}", version, kUpgradeAdvice)};
  }
  const char* name = to_string(static_cast<FrameType>(type));
  if (name == nullptr) {
    return Error{formatted("frame type {} is unknown", type)};
  }
  if (!may_come(expected_, static_cast<FrameType>(type))) {
    return Error{formatted("a {} is not allowed at this point", name)};
  }
  const std::size_t length_max = payload_max(expected_);
  if (length > length_max) {
    return Error{formatted("a {} of {} bytes exceeds the limit of {}", name, length, length_max)};
  }
  return {};
}

Result<std::optional<Frame>> FrameDecoder::next() {
  Result<std::optional<Frame>> frame = std::optional<Frame>();
  if (!fault_) {
    if (Status status = take(*frame); !status) {
      fault_ = std::move(status).error();
    }
  }
  if (fault_) {
    frame = *fault_;
  }
  return frame;
}

Status FrameDecoder::take(std::optional<Frame>& frame) {
  const std::string_view bytes = unread();
  if (Status status = check_header(bytes); !status) {
    return status;
  }
  if (bytes.size() < kHeaderBytes || bytes.size() - kHeaderBytes < length_in(bytes)) {
    if (bytes.empty() && capacity_ > kept_bytes_max(expected_)) {
      buffer_.reset();
      capacity_ = begin_ = end_ = 0;
    }
    return {};
  }
  const std::string_view payload = bytes.substr(kHeaderBytes, length_in(bytes));
  const std::uint64_t checksum = ByteReader(bytes.substr(kChecksumOffset)).u64();
  const auto type = static_cast<FrameType>(byte_at(bytes, kTypeOffset));
  if (checksum != payload_checksum(bytes, payload)) {
    return Error{formatted("the checksum of a {} does not match: it was damaged in transit",
                           to_string(type))};
  }
  version_ = byte_at(bytes, kVersionOffset);
  if (Status status = decode(type, payload, version_, frame); !status) {
    return status;
  }
  begin_ += kHeaderBytes + payload.size();
  if (begin_ == end_) {
    begin_ = end_ = 0;
  }
  return {};
}

}  // namespace ticketd::net
