#include <algorithm>
#include <array>

#include "base/text/format.h"
#include "net/wire/archive.h"
#include "net/wire/codec.h"
#include "net/wire/frame_kinds.h"

namespace ticketd::net {

std::uint64_t Reader::out_of_range(const char* name, std::uint64_t read, std::uint64_t first,
                                   std::uint64_t last) {
  noticed(name);
  fail(formatted("{} is {}, which is not in [{}, {}]", name, read, first, last));
  return first;
}

void Reader::cut_short(const char* name) {
  fail(std::string(name) + " is truncated, too long or malformed");
}

void Reader::fail(std::string why) {
  Archive::fail(std::move(why));
  in_.fail();
}

void Reader::configuration(const char* name, raft::Configuration& value) {
  const std::string_view read = in_.string(kResponseBytesMax);
  noticed(name);
  if (!ok()) {
    return;
  }
  Result<raft::Configuration> decoded = raft::Configuration::decode(read);
  if (!decoded) {
    return fail(std::string(name) + ": " + decoded.error().message);
  }
  value = std::move(*decoded);
}

void Reader::check_configuration(const char* name, raft::Payload& value) {
  if (!ok()) {
    return;
  }
  const Result<raft::Configuration> decoded = raft::Configuration::decode(value.view());
  if (!decoded) {
    fail(std::string(name) + ": " + decoded.error().message);
  } else if (decoded->empty()) {
    fail(std::string(name) + " is a configuration without members");
  } else {
    value = raft::Payload(*decoded);
  }
}

namespace {

template <class Message>
Message& make_message(std::optional<Frame>& frame) {
  if constexpr (std::is_constructible_v<raft::Message, Message>) {
    Frame& made = frame.emplace(std::in_place_type<raft::Message>, std::in_place_type<Message>);
    return std::get<Message>(std::get<raft::Message>(made));
  } else {
    return std::get<Message>(frame.emplace(std::in_place_type<Message>));
  }
}

template <class Message>
Status decode_message(FrameType type, std::string_view payload, std::uint8_t version,
                      std::optional<Frame>& frame) {
  Reader reader(payload, version);
  fields(reader, make_message<Message>(frame));
  if (!reader.ok()) {
    return Error{formatted("malformed {}: {}", to_string(type), reader.fault())};
  }
  if (reader.remaining() > 0) {
    return Error{
        formatted("malformed {}: {} bytes after its end", to_string(type), reader.remaining())};
  }
  return {};
}

struct MessageDecoder {
  const char* name;
  Status (*decode)(FrameType, std::string_view, std::uint8_t, std::optional<Frame>&);
};

/// Indexed by the type byte of a frame. Both fields are null for unknown types.
constexpr auto kDecoders = std::apply(
    []<class... Message>(FrameKind<Message>... kind) {
      std::array<MessageDecoder, 256> decoders{};
      ((decoders[static_cast<std::uint8_t>(kind.type)] = {kind.name, decode_message<Message>}),
       ...);
      return decoders;
    },
    kFrameKinds);

}  // namespace

Result<Frame> decode(FrameType type, std::string_view payload, std::uint8_t version) {
  std::optional<Frame> frame;
  if (Status status = decode(type, payload, version, frame); !status) {
    return std::move(status).error();
  }
  return *std::move(frame);
}

Status decode(FrameType type, std::string_view payload, std::uint8_t version,
              std::optional<Frame>& frame) {
  const MessageDecoder& decoder = kDecoders[static_cast<std::uint8_t>(type)];
  if (decoder.decode == nullptr) {
    return Error{formatted("frame type {} is unknown", static_cast<int>(type))};
  }
  return decoder.decode(type, payload, version, frame);
}

const char* to_string(FrameType type) { return kDecoders[static_cast<std::uint8_t>(type)].name; }

}  // namespace ticketd::net
