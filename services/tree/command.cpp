#include "services/tree/command.h"

#include <algorithm>

#include "base/bytes.h"
#include "services/limits.h"
#include "services/tree/encoding.h"
#include "services/tree/path.h"

namespace ticketd::tree {

namespace {

/// A batch is written as version 2 if Batch::large_sessions is set, and as version 1 otherwise.
constexpr std::uint8_t kVersion = 2;
/// Maximum length of a session password that a client may send.
constexpr std::size_t kPasswordBytesMax = 64;

/// Maximum number of operations to reserve memory for, because a malformed entry may claim to
/// contain more operations than it does.
constexpr std::size_t kReservedMax = 4'096;
/// Initial buffer size for encoding an operation. Enough for a typical operation with little data.
constexpr std::size_t kUsualOperationBytes = 63;

void put_version(ByteWriter& out, std::int32_t version) {
  out.u32(static_cast<std::uint32_t>(version));
}
std::int32_t take_version(ByteReader& in) { return static_cast<std::int32_t>(in.u32()); }

std::string take_path(ByteReader& in) {
  std::string path(in.string(services::kMaxValueBytes));
  // Require a leading slash, because the code that derives record keys from a path relies on it.
  if (path.empty() || path.front() != '/') in.fail();
  return path;
}

/// Encodes and decodes the fields of each type. The functions are wrapped in a struct so that they
/// can call each other without forward declarations.
struct Fields {
  // --- Changes: the index in the variant, then the fields ----------------------------------------

  static void put(ByteWriter& out, const Create& change) {
    out.string(change.path);
    put_data(out, change.data);
    put_acl(out, change.acl);
    out.u8(static_cast<std::uint8_t>(change.kind));
    out.u8(change.sequential ? 1 : 0);
    out.varint(change.ttl_ms);
  }
  static void put(ByteWriter& out, const Delete& change) {
    out.string(change.path);
    put_version(out, change.version);
  }
  static void put(ByteWriter& out, const SetData& change) {
    out.string(change.path);
    put_data(out, change.data);
    put_version(out, change.version);
  }
  static void put(ByteWriter& out, const SetAcl& change) {
    out.string(change.path);
    put_acl(out, change.acl);
    put_version(out, change.version);
  }
  static void put(ByteWriter& out, const Check& change) {
    out.string(change.path);
    put_version(out, change.version);
  }
  static void put(ByteWriter& out, const Refuse& change) {
    put_version(out, static_cast<std::int32_t>(change.code));
  }
  static void put(ByteWriter& out, const Advance& change) {
    out.string(change.path);
    out.varint(change.number);
  }

  static void take(ByteReader& in, Create& change) {
    change.path = take_path(in);
    change.data = take_data(in);
    change.acl = take_acl(in);
    const std::uint8_t kind = in.u8();
    if (kind > static_cast<std::uint8_t>(Node::Kind::kTtl)) in.fail();
    change.kind = static_cast<Node::Kind>(kind);
    change.sequential = in.u8() != 0;
    change.ttl_ms = in.varint();
  }
  static void take(ByteReader& in, Delete& change) {
    change.path = take_path(in);
    change.version = take_version(in);
  }
  static void take(ByteReader& in, SetData& change) {
    change.path = take_path(in);
    change.data = take_data(in);
    change.version = take_version(in);
  }
  static void take(ByteReader& in, SetAcl& change) {
    change.path = take_path(in);
    change.acl = take_acl(in);
    change.version = take_version(in);
  }
  static void take(ByteReader& in, Check& change) {
    change.path = take_path(in);
    change.version = take_version(in);
  }
  static void take(ByteReader& in, Refuse& change) {
    change.code = static_cast<Code>(take_version(in));
  }
  static void take(ByteReader& in, Advance& change) {
    change.path = take_path(in);
    change.number = in.varint();
  }

  // --- Variants, encoded with the index of the type ----------------------------------------------

  template <class Variant>
  static void put_any(ByteWriter& out, const Variant& value) {
    out.u8(static_cast<std::uint8_t>(value.index()));
    std::visit([&out](const auto& each) { put(out, each); }, value);
  }

  /// Decodes directly into `value`, because moving a variant would cost about as much as decoding
  /// it.
  template <class Variant, std::size_t kIndex = 0>
  static void take_any(ByteReader& in, std::size_t index, Variant& value) {
    if constexpr (kIndex < std::variant_size_v<Variant>) {
      if (index != kIndex) return take_any<Variant, kIndex + 1>(in, index, value);
      take(in, value.template emplace<kIndex>());
    } else {
      in.fail();
    }
  }

  // --- Operations --------------------------------------------------------------------------------

  static void put(ByteWriter& out, const Open& operation) {
    out.string(operation.password);
    out.varint(operation.timeout_ms);
  }
  static void put(ByteWriter& out, const Attach& operation) {
    out.varint(operation.session);
    out.string(operation.password);
    out.u64(operation.nonce);
    out.varint(operation.timeout_ms);
  }
  static void put(ByteWriter& out, const Write& operation) {
    out.varint(operation.session);
    out.varint(operation.epoch);
    out.varint(operation.ordinal);
    put_identities(out, operation.client);
    out.varint(operation.changes.size());
    for (const Change& change : operation.changes) put_any(out, change);
  }
  static void put(ByteWriter& out, const Close& operation) {
    out.varint(operation.session);
    out.varint(operation.epoch);
    out.varint(operation.ordinal);
  }
  static void put(ByteWriter& out, const Sweep& operation) {
    out.string(operation.path);
    out.varint(operation.created);
  }

  static void put(ByteWriter& /*out*/, const Skip& /*operation*/) {}
  static void take(ByteReader& /*in*/, Skip& /*operation*/) {}

  static void take(ByteReader& in, Open& operation) {
    operation.password = in.string(kPasswordBytes);
    operation.timeout_ms = take_u32(in);
    if (operation.password.size() != kPasswordBytes) in.fail();
  }
  static void take(ByteReader& in, Attach& operation) {
    operation.session = in.varint();
    operation.password = in.string(kPasswordBytesMax);
    operation.nonce = in.u64();
    operation.timeout_ms = take_u32(in);
  }
  static void take(ByteReader& in, Write& operation) {
    operation.session = in.varint();
    operation.epoch = in.varint();
    operation.ordinal = in.varint();
    operation.client = take_identities(in);
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      take_any(in, in.u8(), operation.changes.emplace_back());
    }
  }
  static void take(ByteReader& in, Close& operation) {
    operation.session = in.varint();
    operation.epoch = in.varint();
    operation.ordinal = in.varint();
  }
  static void take(ByteReader& in, Sweep& operation) {
    operation.path = take_path(in);
    operation.created = in.varint();
  }
};

Status decode_into(std::string_view bytes, Operation& operation) {
  ByteReader in(bytes);
  Fields::take_any(in, in.u8(), operation);
  if (!in.at_end()) return Error{"a malformed tree operation"};
  return {};
}

}  // namespace

std::string_view parent_of(const Create& change) {
  const bool is_numbered_root = change.path == "/" && change.sequential;
  return is_numbered_root ? std::string_view("/") : parent_path(change.path);
}

std::string encode(const Operation& operation) {
  ByteWriter out;
  out.reserve(kUsualOperationBytes);
  Fields::put_any(out, operation);
  return out.take();
}

Result<Operation> decode_operation(std::string_view bytes) {
  Operation operation;
  if (const Status decoded = decode_into(bytes, operation); !decoded) return decoded.error();
  return operation;
}

std::string encode_batch(std::uint64_t time_us, std::uint64_t time_ms,
                         const std::vector<std::string>& operations, bool large_sessions) {
  ByteWriter out;
  out.u8(kMachineNumber);
  out.u8(large_sessions ? kVersion : 1);
  out.varint(time_us);
  out.varint(time_ms);
  for (const std::string& operation : operations) out.string(operation);
  return out.take();
}

Result<Batch> decode_batch(std::string_view entry) {
  ByteReader in(entry);
  in.u8();
  const std::uint8_t version = in.u8();
  if (version < 1 || version > kVersion) {
    return Error{"a tree command of version " + std::to_string(version) +
                 ", but this ticketd only reads versions up to " + std::to_string(kVersion)};
  }
  Batch batch;
  batch.large_sessions = version > 1;
  batch.time_us = in.varint();
  batch.time_ms = in.varint();
  std::size_t operations = 0;
  for (ByteReader counted = in; counted.remaining() > 0; ++operations) counted.string(entry.size());
  batch.operations.reserve(std::min(operations, kReservedMax));
  while (in.ok() && in.remaining() > 0) {
    const Status decoded = decode_into(in.string(entry.size()), batch.operations.emplace_back());
    if (!decoded) return decoded.error();
  }
  if (!in.ok()) return Error{"a malformed tree command"};
  return batch;
}

}  // namespace ticketd::tree
