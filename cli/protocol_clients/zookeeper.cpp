#include "cli/protocol_clients/zookeeper.h"

#include <cstddef>

namespace ticketd::client {

namespace {

using jute::Op;

constexpr std::size_t kLengthBytes = 4, kPasswordBytes = 16;
/// Maximum size of a frame. This also detects a server that speaks a text protocol, because text
/// decodes to a huge frame size.
constexpr std::uint32_t kFrameBytesMax = 1 << 28;
constexpr std::int32_t kAllPermissions = 31;

}  // namespace

Parsed take_frame(std::string_view& input, std::string_view& frame) {
  if (input.size() < kLengthBytes) return Parsed::kNeedMore;
  const auto length = static_cast<std::uint32_t>(jute::Reader(input).i32());
  if (length > kFrameBytesMax) return Parsed::kMalformed;
  if (input.size() - kLengthBytes < length) return Parsed::kNeedMore;
  frame = input.substr(kLengthBytes, length);
  input.remove_prefix(kLengthBytes + length);
  return Parsed::kWhole;
}

std::string greeting(const SessionKey& session, std::int64_t last_zxid, std::int32_t timeout_ms) {
  return jute::framed([&](jute::Writer& out) {
    out.i32(0);
    out.i64(static_cast<std::uint64_t>(last_zxid));
    out.i32(timeout_ms);
    out.i64(static_cast<std::uint64_t>(session.id));
    out.text(session.id == 0 ? std::string(kPasswordBytes, '\0') : session.password);
    out.boolean(false);
  });
}

std::optional<ConnectResponse> read_connect_response(std::string_view frame) {
  jute::Reader in(frame);
  in.i32();
  const bool is_expired = in.i32() <= 0;
  SessionKey session;
  session.id = in.i64();
  session.password = in.text();
  // Allow one extra byte for the server's read-only flag, which old servers omit.
  const bool is_good = in.ok() && in.remaining() <= 1 && session.password.size() == kPasswordBytes;
  return is_good ? std::optional(ConnectResponse{std::move(session), is_expired}) : std::nullopt;
}

std::string message(std::int32_t xid, const Request& request) {
  std::string out;
  {
    const jute::Frame frame(out);
    jute::Writer writer(out);
    writer.i32(xid);
    writer.i32(static_cast<std::int32_t>(request.op));
    out += request.body;
  }
  return out;
}

void put_acl(jute::Writer& out, const Acl& acl) {
  out.count(acl.size());
  for (const AclEntry& entry : acl) {
    out.i32(entry.permissions);
    out.text(entry.scheme);
    out.text(entry.id);
  }
}

Acl open_acl() { return {{kAllPermissions, "world", "anyone"}}; }

Request create(Op op, const std::string& path, const std::optional<std::string>& data,
               const Acl& acl, std::int32_t mode) {
  return make_request(op, [&](jute::Writer& out) {
    out.text(path);
    out.buffer(data);
    put_acl(out, acl);
    out.i32(mode);
  });
}

Request set_data(const std::string& path, const std::optional<std::string>& data,
                 std::int32_t version) {
  return make_request(Op::kSetData, [&](jute::Writer& out) {
    out.text(path);
    out.buffer(data);
    out.i32(version);
  });
}

Request remove(const std::string& path, std::int32_t version) {
  return make_request(Op::kDelete, [&](jute::Writer& out) {
    out.text(path);
    out.i32(version);
  });
}

Request read(Op op, const std::string& path, bool watch) {
  return make_request(op, [&](jute::Writer& out) {
    out.text(path);
    out.boolean(watch);
  });
}

Request sync(const std::string& path) {
  return make_request(Op::kSync, [&](jute::Writer& out) { out.text(path); });
}

Request authenticate(const std::string& user) {
  return make_request(Op::kAuth, [&](jute::Writer& out) {
    out.i32(0);
    out.text("digest");
    out.text(user);
  });
}

std::optional<Header> read_header(std::string_view frame) {
  jute::Reader in(frame);
  Header header;
  header.xid = in.i32();
  header.zxid = in.i64();
  header.code = in.i32();
  header.body = frame.substr(frame.size() - in.remaining());
  return in.ok() ? std::optional(header) : std::nullopt;
}

Stat take_stat(jute::Reader& in) {
  Stat stat;
  stat.created_zxid = in.i64();
  stat.modified_zxid = in.i64();
  in.i64();  // ctime
  in.i64();  // mtime
  stat.version = in.i32();
  stat.children_version = in.i32();
  in.i32();  // aversion
  stat.owner = in.i64();
  stat.data_bytes = in.i32();
  stat.children = in.i32();
  in.i64();  // pzxid
  return stat;
}

}  // namespace ticketd::client
