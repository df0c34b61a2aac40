#include <utility>

#include "base/hash.h"
#include "net/wire/archive.h"
#include "net/wire/codec.h"
#include "net/wire/frame_kinds.h"

namespace ticketd::net {

namespace {

template <class Message>
constexpr FrameType type_for(const Message&) {
  return std::get<FrameKind<Message>>(kFrameKinds).type;
}

FrameType type_for(const raft::Message& message) {
  return std::visit([](const auto& each) { return type_for(each); }, message);
}

// Uses a fold expression instead of a loop, so that the compiler generates a single store.
template <class Unsigned, std::size_t... I>
void put_bytes(char* place, Unsigned value, std::index_sequence<I...>) {
  ((place[I] = static_cast<char>((value >> (8 * I)) & 0xff)), ...);
}

template <class Unsigned>
void put(char* place, Unsigned value) {
  put_bytes(place, value, std::make_index_sequence<sizeof value>());
}

template <std::size_t... I>
std::uint64_t number_in(const char* place, std::index_sequence<I...>) {
  return ((std::uint64_t{static_cast<unsigned char>(place[I])} << (8 * I)) | ...);
}

/// Writes the payload first, because the header contains its length and checksum.
template <class Message>
void encode_message(const Message& message, std::string& out, std::uint8_t version) {
  const std::size_t begin = out.size();
  out.append(kHeaderBytes, '\0');
  Writer writer(out, version);
  fields(writer, message);
  ENSURE_MSG(writer.ok(), writer.fault());

  const std::size_t length = out.size() - begin - kHeaderBytes;
  ENSURE_LE(length, kMemberBytesMax);
  const auto type = static_cast<std::uint8_t>(type_for(message));
  char* const header = out.data() + begin;
  kMagic.copy(header, kMagic.size());
  put(header + kVersionOffset, version);
  put(header + kTypeOffset, type);
  const auto length_field = static_cast<std::uint32_t>(length);
  put(header + kCheckOffset, header_check(version, type, length_field));
  put(header + kLengthOffset, length_field);
  const std::string_view frame = std::string_view(out).substr(begin);
  put(header + kChecksumOffset, payload_checksum(frame, frame.substr(kHeaderBytes)));
}

}  // namespace

void encode(const Hello& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}
void encode(const ClientHello& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}
void encode(const Welcome& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}
void encode(const Refused& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}
void encode(const Probe& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}
void encode(const Probed& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}
void encode(const MemberStatus& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}
void encode(const Request& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}
void encode(const Response& message, std::string& out, std::uint8_t version) {
  encode_message(message, out, version);
}

void encode(const raft::Message& message, std::string& out, std::uint8_t version) {
  std::visit([&out, version](const auto& each) { encode_message(each, out, version); }, message);
}

void encode(const Frame& frame, std::string& out, std::uint8_t version) {
  std::visit([&out, version](const auto& each) { encode(each, out, version); }, frame);
}

Status check(const Call& call) {
  std::string bytes;
  Writer writer(bytes);
  writer.alternative("kind", call);
  if (!writer.ok()) {
    return Error{writer.fault()};
  }
  return {};
}

FrameType type_of(const Frame& frame) {
  return std::visit([](const auto& each) { return type_for(each); }, frame);
}

std::uint16_t header_check(std::uint8_t version, std::uint8_t type, std::uint32_t length) {
  char covered[6];
  put(covered, version);
  put(covered + 1, type);
  put(covered + 2, length);
  return static_cast<std::uint16_t>(hash64({covered, sizeof covered}) & 0xffff);
}

std::uint64_t payload_checksum(std::string_view header, std::string_view payload) {
  constexpr auto kSeedBytes = std::make_index_sequence<kChecksumOffset - kVersionOffset>();
  return hash64(payload, number_in(header.data() + kVersionOffset, kSeedBytes));
}

}  // namespace ticketd::net
