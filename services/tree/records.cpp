#include "services/tree/records.h"

#include <array>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/digest.h"
#include "services/limits.h"
#include "services/tree/encoding.h"

namespace ticketd::tree {

namespace {

constexpr std::size_t kParentBytesMax = 255;
constexpr std::size_t kNameBytesMax = 200;
constexpr std::size_t kSessionBytes = 8;
constexpr std::size_t kSlotBytes = 4;
/// Usual size of a node's record without its data.
constexpr std::size_t kNodeBytes = 64;
/// Precedes a hash in a key. Paths and names never contain this character.
constexpr char kHashed = '\x01';
static_assert(kNameBytesMax <= kParentBytesMax);
static_assert(2 + kParentBytesMax + 1 + kNameBytesMax <= services::kMaxKeyBytes);

void append_shortened(std::string& out, std::string_view text, std::size_t most) {
  if (text.size() <= most) {
    out.append(text);
  } else {
    out.append(1, kHashed).append(sha256(text));
  }
}

std::string key(char kind, std::string_view rest) {
  return std::string{kService, kind}.append(rest);
}

std::string key_of_place(char kind, std::string_view path) {
  // The root has no parent, so its key contains no NUL. The keys of all other nodes contain one.
  if (path == "/") return key(kind, "/");
  const std::size_t slash = path.rfind('/');
  ENSURE(slash != std::string_view::npos);
  std::string place{kService, kind};
  if (path.size() <= kNameBytesMax) {  // short enough to need no hashing
    place.append(path)[2 + slash] = '\0';
    return place;
  }
  append_shortened(place, path.substr(0, slash), kParentBytesMax);
  place += '\0';
  append_shortened(place, path.substr(slash + 1), kNameBytesMax);
  return place;
}

template <std::size_t kBytes>
std::array<char, kBytes> big_endian(std::uint64_t number) {
  std::array<char, kBytes> bytes{};
  for (std::size_t at = kBytes; at-- > 0; number >>= 8)
    bytes[at] = static_cast<char>(number & 0xff);
  return bytes;
}

std::string key_of_session(char kind, std::uint64_t session) {
  // Build the key in one buffer: encode the session id with two bytes of padding in front, then
  // overwrite the padding with the key prefix.
  auto bytes = big_endian<2 + kSessionBytes>(session);
  bytes[0] = kService;
  bytes[1] = kind;
  return {bytes.data(), bytes.size()};
}

std::uint64_t from_big_endian(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

std::string node_key(std::string_view path) { return key_of_place('n', path); }
std::string data_key(std::string_view path) { return key_of_place('d', path); }
std::string unused_key(std::string_view path) { return key_of_place('u', path); }
std::string hashed_name(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  return name.size() > kNameBytesMax ? std::string(name) : std::string();
}
std::string session_key(std::uint64_t session) { return key_of_session('s', session); }
std::string pass_key(std::uint64_t session) { return key_of_session('p', session); }
std::string ephemeral_key(std::uint64_t session, std::uint32_t slot) {
  return key_of_session('e', session).append(big_endian<kSlotBytes>(slot).data(), kSlotBytes);
}

std::string children_prefix(std::string_view path) {
  std::string prefix = key('n', "");
  append_shortened(prefix, path == "/" ? "" : path, kParentBytesMax);
  return prefix += '\0';
}

std::string child_name(const services::Record& record, std::string_view prefix) {
  const std::string_view name = std::string_view(record.key).substr(prefix.size());
  if (!name.empty() && name.front() == kHashed) return decode_node(record.value).value().long_name;
  return std::string(name);
}

std::uint64_t session_in(std::string_view session_key) {
  return from_big_endian(session_key.substr(kSessionsPrefix.size()));
}

bool is_unused(const Node& node, std::uint64_t now_us) {
  if (node.children > 0) return false;
  // A container that has never had a child is kept.
  if (node.kind == Node::Kind::kContainer) return node.creations > 0;
  return node.kind == Node::Kind::kTtl && now_us > node.used_us + node.owner * 1'000;
}

// --- Values --------------------------------------------------------------------------------------

void fields(auto& io, Is<Node> auto& node) {
  io.choice(node.kind, Node::Kind::kTtl);
  io.varint(node.owner);
  io.varint(node.slot);
  io.varint(node.created);
  io.varint(node.modified, node.created);
  io.varint(node.children_changed, node.created);
  io.varint(node.created_ms);
  io.varint(node.modified_ms, node.created_ms);
  io.varint(node.version);
  io.varint(node.acl_version);
  io.varint(node.creations);
  io.varint(node.children);
  io.varint(node.free_from);
  io.list(node.acl, kAnyLength);
  io.varint(node.external_data_bytes);
  if (node.external_data_bytes == 0) data_field(io, node.data);
  io.string(node.long_name, services::kMaxValueBytes);
  if (node.kind == Node::Kind::kTtl) io.varint(node.used_us);
}

std::string encode(const Node& node) {
  services::FieldWriter writer;
  writer.out.reserve(kNodeBytes + (node.data ? node.data->size() : 0));
  writer.nested(node);
  return writer.out.take();
}

std::optional<Node> decode_node(std::string_view value) { return services::decoded<Node>(value); }

void fields(auto& io, Is<Session> auto& session) {
  io.varint(session.timeout_ms);
  io.varint(session.epoch);
  io.varint(session.ordinal);
  io.varint(session.ephemerals);
  io.varint(session.ephemeral_bytes);
}

std::string encode(const Session& session) { return services::encoded(session); }

std::optional<Session> decode_session(std::string_view value) {
  return services::decoded<Session>(value);
}

std::string encode(const Pass& pass) {
  ByteWriter out;
  out.bytes(pass.password);
  out.u64(pass.nonce);
  return out.take();
}

std::optional<Pass> decode_pass(std::string_view value) {
  ByteReader in(value);
  Pass pass;
  pass.password = in.bytes(kPasswordBytes);
  pass.nonce = in.u64();
  return in.at_end() ? std::optional(std::move(pass)) : std::nullopt;
}

void fields(auto& io, Is<Totals> auto& totals) {
  io.varint(totals.zxid);
  io.varint(totals.time_ms);
  io.varint(totals.next_session);
  io.varint(totals.sessions);
  io.varint(totals.nodes);
  io.varint(totals.ephemerals);
  io.varint(totals.data_bytes);
}

std::string encode(const Totals& totals) { return services::encoded(totals); }

std::optional<Totals> decode_totals(std::string_view value) {
  return services::decoded<Totals>(value);
}

bool is_record(std::string_view key, std::string_view value) {
  if (key == kTotalsKey) return decode_totals(value).has_value();
  if (key.size() <= 2 || key.front() != kService) return false;
  switch (key[1]) {
    case 'n':
      return decode_node(value).has_value();
    case 'd':
      return value.size() > kInlineDataMax;
    case 's':
      return key.size() == 2 + kSessionBytes && decode_session(value).has_value();
    case 'p':
      return key.size() == 2 + kSessionBytes && decode_pass(value).has_value();
    case 'e':
      return key.size() == 2 + kSessionBytes + kSlotBytes && !value.empty() && value.front() == '/';
    case 'u':
      return !value.empty() && value.front() == '/' && key == unused_key(value);
    default:
      return false;
  }
}

}  // namespace ticketd::tree
