#include "zookeeper/requests.h"

#include <utility>

#include "services/tree/path.h"

namespace ticketd::zookeeper {

namespace {

using tree::Change;
using tree::Code;
using tree::Refuse;

constexpr std::int64_t kTtlEnd = std::int64_t{1} << 40;
/// Maximum number of changes in a multi, because all members are blocked while they apply it.
constexpr std::size_t kChangesMax = 10'000;
constexpr std::size_t kReadsMax = 10'000;
/// Maximum number of digits in a sequential name.
constexpr std::size_t kDigitsMax = 20;

/// The kind of node to create, from the request's flags.
struct Mode {
  tree::Node::Kind kind = tree::Node::Kind::kPersistent;
  bool sequential = false;
};

std::optional<Mode> mode_of(std::int32_t flags) {
  using enum tree::Node::Kind;
  constexpr Mode kByFlags[] = {{kPersistent, false}, {kEphemeral, false}, {kPersistent, true},
                               {kEphemeral, true},   {kContainer, false}, {kTtl, false},
                               {kTtl, true}};
  return flags >= 0 && flags < std::ssize(kByFlags) ? std::optional(kByFlags[flags]) : std::nullopt;
}

tree::Acl read_acl(jute::Reader& in) {
  tree::Acl acl;
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const auto permissions = static_cast<std::uint32_t>(in.i32());
    acl.push_back({permissions, {in.text(), in.text()}});  // braces evaluate from left to right
  }
  return acl;
}

bool has_form_of_path(std::string_view path) {
  return !path.empty() && path.front() == '/' && !path.contains('\0');
}

Change read_create(Op op, jute::Reader& in, const tree::Identities& client) {
  tree::Create change;
  change.path = in.text();
  change.data = in.buffer();
  const tree::Acl acl = read_acl(in);
  const std::optional<Mode> mode = mode_of(in.i32());
  const std::int64_t ttl_ms = op == Op::kCreateTtl ? in.i64() : 0;
  const bool has_ttl = mode && mode->kind == tree::Node::Kind::kTtl;
  if (!mode || has_ttl != (op == Op::kCreateTtl)) return Refuse{Code::kBadArguments};
  if (has_ttl && (ttl_ms <= 0 || ttl_ms >= kTtlEnd)) return Refuse{Code::kBadArguments};
  if (!has_form_of_path(change.path)) return Refuse{Code::kBadArguments};
  auto accepted = tree::accept_acl(acl, client);
  if (!accepted) return Refuse{Code::kInvalidAcl};
  // A sequential node gets a numeric suffix. Check the path's length with the longest possible
  // suffix, and its syntax with a one-digit suffix.
  if (change.path.size() + (mode->sequential ? kDigitsMax : 0) > tree::kPathBytesMax ||
      !tree::is_valid_path(mode->sequential ? change.path + '0' : change.path)) {
    return Refuse{Code::kBadArguments};
  }
  change.acl = *std::move(accepted);
  change.kind = mode->kind;
  change.sequential = mode->sequential;
  change.ttl_ms = static_cast<std::uint64_t>(ttl_ms);
  return change;
}

Change read_delete(jute::Reader& in) {
  tree::Delete change{in.text(), 0};
  change.version = in.i32();
  if (!has_form_of_path(change.path) || tree::is_reserved_path(change.path)) {
    return Refuse{Code::kBadArguments};
  }
  if (!tree::is_valid_path(change.path)) return Refuse{Code::kNoNode};
  return change;
}

Change read_set_data(jute::Reader& in) {
  tree::SetData change{in.text(), in.buffer(), 0};
  change.version = in.i32();
  if (!tree::is_valid_path(change.path)) return Refuse{Code::kBadArguments};
  return change;
}

Change read_set_acl(jute::Reader& in, const tree::Identities& client) {
  tree::SetAcl change{in.text(), read_acl(in), 0};
  change.version = in.i32();
  if (!tree::is_valid_path(change.path)) return Refuse{Code::kBadArguments};
  auto accepted = tree::accept_acl(change.acl, client);
  if (!accepted) return Refuse{Code::kInvalidAcl};
  change.acl = *std::move(accepted);
  return change;
}

Change read_check(jute::Reader& in) {
  tree::Check change{in.text(), 0};
  change.version = in.i32();
  if (!tree::is_valid_path(change.path)) return Refuse{Code::kBadArguments};
  return change;
}

Change read_advance(jute::Reader& in) {
  tree::Advance change{in.text(), static_cast<std::uint64_t>(in.i64())};
  if (!tree::is_valid_path(change.path) || change.number > tree::kAdvanceMax) {
    return Refuse{Code::kBadArguments};
  }
  return change;
}

/// Parses an operation that can be part of a write. Returns nullopt for any other operation.
std::optional<Change> read_change(Op op, jute::Reader& in, const tree::Identities& client) {
  switch (op) {
    case Op::kCreate:
    case Op::kCreate2:
    case Op::kCreateContainer:
    case Op::kCreateTtl:
      return read_create(op, in, client);
    case Op::kDelete:
      return read_delete(in);
    case Op::kSetData:
      return read_set_data(in);
    case Op::kSetAcl:
      return read_set_acl(in, client);
    case Op::kCheck:
      return read_check(in);
    case Op::kAdvance:
      return read_advance(in);
    default:
      return std::nullopt;
  }
}

/// Reads the header of a part of a multi. Returns nullopt at the end.
std::optional<Op> read_part(jute::Reader& in) {
  const Op op{in.i32()};
  const bool is_end = in.boolean();
  in.i32();
  if (is_end || !in.ok()) return std::nullopt;
  return op;
}

}  // namespace

std::optional<ConnectRequest> read_connect_request(std::string_view frame) {
  jute::Reader in(frame);
  ConnectRequest request;
  in.i32();
  request.last_zxid_seen = in.i64();
  request.timeout_ms = in.i32();
  request.session = in.i64();
  request.password = in.buffer().value_or("");
  request.has_read_only = in.remaining() > 0;
  return in.ok() ? std::optional(std::move(request)) : std::nullopt;
}

bool writes(Op op) {
  switch (op) {
    case Op::kCreate:
    case Op::kCreate2:
    case Op::kCreateContainer:
    case Op::kCreateTtl:
    case Op::kDelete:
    case Op::kSetData:
    case Op::kSetAcl:
    case Op::kMulti:
    case Op::kAdvance:
      return true;
    default:
      return false;
  }
}

std::optional<Written> read_changes(Op op, jute::Reader& in, const tree::Identities& client) {
  Written written;
  const auto add = [&](Op each) {
    std::optional<Change> change = read_change(each, in, client);
    if (!change) return false;
    written.changes.push_back(*std::move(change));
    written.ops.push_back(each);
    return true;
  };
  if (op != Op::kMulti) {
    add(op);
  } else {
    while (const std::optional<Op> part = read_part(in)) {
      if (*part == Op::kSetAcl || written.changes.size() == kChangesMax || !add(*part)) {
        return std::nullopt;
      }
    }
  }
  if (!in.ok()) return std::nullopt;
  return written;
}

std::string path_of(Op op, std::string_view body) {
  if (op == Op::kMulti || op == Op::kMultiRead) return {};
  std::string path = jute::Reader(body).text();
  return tree::is_valid_path(path) ? path : std::string();
}

std::optional<std::vector<Read>> read_multi_read(jute::Reader& in) {
  std::vector<Read> reads;
  while (const std::optional<Op> part = read_part(in)) {
    if (*part != Op::kGetData && *part != Op::kGetChildren) return std::nullopt;
    if (reads.size() == kReadsMax) return std::nullopt;
    reads.push_back({*part, in.text(), false});
    reads.back().watch = in.boolean();
  }
  if (!in.ok()) return std::nullopt;
  return reads;
}

}  // namespace ticketd::zookeeper
