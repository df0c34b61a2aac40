// Encodes and decodes messages. net/wire/wire.h defines the frame header, and net/wire/fields.h the payloads.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "net/wire/message.h"
#include "net/wire/protocol_version.h"
#include "net/wire/wire.h"

namespace ticketd::net {

/// Appends the message to `out`, as a frame in the given protocol version. Truncates human-readable
/// text that is too long. Aborts the process if the message is invalid in any other way, that is,
/// if decode() would reject it.
void encode(const Hello& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const ClientHello& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const Welcome& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const Refused& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const Probe& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const Probed& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const raft::Message& message, std::string& out,
            std::uint8_t version = kProtocolVersion);
void encode(const MemberStatus& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const Request& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const Response& message, std::string& out, std::uint8_t version = kProtocolVersion);
void encode(const Frame& frame, std::string& out, std::uint8_t version = kProtocolVersion);

/// Call this before encoding a call that contains user input. Fails if the call cannot be encoded.
/// The error names the field.
Status check(const Call& call);

FrameType type_of(const Frame& frame);

/// Decodes a payload whose checksum was already verified. An error names the message type and says
/// what is wrong.
Result<Frame> decode(FrameType type, std::string_view payload,
                     std::uint8_t version = kProtocolVersion);
/// Decodes a payload directly into `frame`. `frame` is unspecified after an error.
Status decode(FrameType type, std::string_view payload, std::uint8_t version,
              std::optional<Frame>& frame);

/// Computes the header's 16-bit `check` field from its version, type and length.
std::uint16_t header_check(std::uint8_t version, std::uint8_t type, std::uint32_t length);
/// `header` must contain at least the first kChecksumOffset bytes of the frame.
std::uint64_t payload_checksum(std::string_view header, std::string_view payload);

}  // namespace ticketd::net
