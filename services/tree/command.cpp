#include "services/tree/command.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/text/format.h"
#include "services/limits.h"
#include "services/tree/encoding.h"
#include "services/tree/path.h"

namespace ticketd::tree {

namespace {

/// Batch describes how the versions differ.
constexpr std::uint8_t kVersion = 3;
/// Maximum length of a session password that a client may send.
constexpr std::size_t kPasswordBytesMax = 64;

/// Initial buffer size for encoding an operation. Enough for a typical operation with little data.
constexpr std::size_t kUsualOperationBytes = 63;

void path_field(auto& io, auto& path) {
  io.string(path, services::kMaxValueBytes);
  // Require a leading slash, because the code that derives record keys from a path relies on it.
  io.require(path.starts_with('/'));
}

/// Unlike flag(), reads any byte other than 0 as true, as all releases do.
void lenient_flag(services::FieldReader& io, bool& flag) { flag = io.in.u8() != 0; }
void lenient_flag(services::FieldWriter& io, bool flag) { io.flag(flag); }

}  // namespace

// --- Changes -------------------------------------------------------------------------------------

void fields(auto& io, Is<Create> auto& change) {
  path_field(io, change.path);
  data_field(io, change.data);
  io.list(change.acl, kAnyLength);
  io.choice(change.kind, Node::Kind::kTtl);
  lenient_flag(io, change.sequential);
  io.varint(change.ttl_ms);
}

template <class T>
requires Is<T, Delete> || Is<T, Check>
void fields(auto& io, T& change) {
  path_field(io, change.path);
  io.int32(change.version);
}

void fields(auto& io, Is<SetData> auto& change) {
  path_field(io, change.path);
  data_field(io, change.data);
  io.int32(change.version);
}

void fields(auto& io, Is<SetAcl> auto& change) {
  path_field(io, change.path);
  io.list(change.acl, kAnyLength);
  io.int32(change.version);
}

void fields(auto& io, Is<Refuse> auto& change) { io.int32(change.code); }

void fields(auto& io, Is<Advance> auto& change) {
  path_field(io, change.path);
  io.varint(change.number);
}

// --- Operations ----------------------------------------------------------------------------------

void fields(auto& io, Is<Open> auto& operation) {
  io.string(operation.password, kPasswordBytes);
  io.require(operation.password.size() == kPasswordBytes);
  io.varint(operation.timeout_ms);
}

void fields(auto& io, Is<Attach> auto& operation) {
  io.varint(operation.session);
  io.string(operation.password, kPasswordBytesMax);
  io.hash(operation.nonce);
  io.varint(operation.timeout_ms);
}

void fields(auto& io, Is<Write> auto& operation) {
  io.varint(operation.session);
  io.varint(operation.epoch);
  io.varint(operation.ordinal);
  io.list(operation.client, kAnyLength);
  io.list(operation.changes, kAnyLength);
}

void fields(auto& io, Is<Close> auto& operation) {
  io.varint(operation.session);
  io.varint(operation.epoch);
  io.varint(operation.ordinal);
}

void fields(auto& io, Is<Sweep> auto& operation) {
  path_field(io, operation.path);
  io.varint(operation.created);
}

void fields(auto& io, Is<Skip> auto& operation) {
  io.added(operation.to_clock, operation.zxid, operation.next_session);
}

/// Decodes directly into `operation`, because moving it would cost about as much as decoding it.
static Status decode_into(std::string_view bytes, Operation& operation) {
  services::FieldReader reader{ByteReader(bytes)};
  reader.nested(operation);
  if (!reader.in.at_end()) return Error{"a malformed tree operation"};
  return {};
}

std::string_view parent_of(const Create& change) {
  const bool is_numbered_root = change.path == "/" && change.sequential;
  return is_numbered_root ? std::string_view("/") : parent_path(change.path);
}

std::string encode(const Operation& operation) {
  services::FieldWriter writer;
  writer.out.reserve(kUsualOperationBytes);
  writer.nested(operation);
  return writer.out.take();
}

Result<Operation> decode_operation(std::string_view bytes) {
  Operation operation;
  if (const Status decoded = decode_into(bytes, operation); !decoded) return decoded.error();
  return operation;
}

std::string encode_batch(std::uint64_t time_us, std::uint64_t time_ms,
                         const std::vector<std::string>& operations, bool small_steps) {
  ByteWriter out;
  out.u8(kMachineNumber);
  out.u8(small_steps ? 3 : 2);
  out.varint(time_us);
  out.varint(time_ms);
  for (const std::string& operation : operations) out.string(operation);
  return out.take();
}

std::string first_entry(std::uint64_t time_us, std::uint64_t time_ms) {
  return encode_batch(time_us, time_ms / 1'000, {});
}

Result<Batch> decode_batch(std::string_view entry) {
  ByteReader in(entry);
  in.u8();
  const std::uint8_t version = in.u8();
  if (version < 1 || version > kVersion) {
    return Error{
        formatted("a tree command of version {}, but this ticketd only reads versions up to {}",
                  version, kVersion)};
  }
  Batch batch;
  batch.large_sessions = version > 1;
  batch.small_steps = version > 2;
  batch.time_us = in.varint();
  batch.time_ms = in.varint();
  std::size_t operations = 0;
  for (ByteReader counted = in; counted.remaining() > 0; ++operations) counted.string(entry.size());
  batch.operations.reserve(std::min(operations, services::kReservedMax));
  while (in.ok() && in.remaining() > 0) {
    const Status decoded = decode_into(in.string(entry.size()), batch.operations.emplace_back());
    if (!decoded) return decoded.error();
  }
  if (!in.ok()) return Error{"a malformed tree command"};
  return batch;
}

}  // namespace ticketd::tree
