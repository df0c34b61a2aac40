#include "cli/copy/messages.h"

#include <fnmatch.h>

#include <map>
#include <utility>

#include "base/text/format.h"

namespace ticketd::copy {

namespace {

using client::make_request;
using jute::Op;

/// No node has this version, so a version check against it always fails.
constexpr std::int32_t kNoVersion = -2;
constexpr std::int32_t kRecursive = 1;

/// Returns a transaction that consists of `parts`.
Request multi(const std::vector<Request>& parts) {
  Request all{Op::kMulti};
  jute::Writer out(all.body);
  const auto put_header = [&out](Op op, bool is_end) {
    out.i32(static_cast<std::int32_t>(op));
    out.boolean(is_end);
    out.i32(-1);
  };
  for (const Request& part : parts) {
    put_header(part.op, false);
    all.body += part.body;
  }
  put_header(Op::kError, true);
  return all;
}

}  // namespace

std::string describe_code(std::int32_t code) {
  static const std::map<std::int32_t, const char*> kWords = {
      {-1, "SystemError: its disk may be full"},
      {kConnectionLoss, "ConnectionLoss each time; the node may exceed the server's size limit"},
      {-5, "MarshallingError"},
      {-6, "Unimplemented: it may be too old"},
      {-8, "BadArguments: it does not allow this name"},
      {kNoNode, "NoNode: somebody else is deleting nodes there"},
      {kNoAuth, "NoAuth: no permission"},
      {-108, "NoChildrenForEphemerals: the parent is ephemeral there"},
      {kNodeExists, "NodeExists: somebody else is creating nodes there"},
      {client::kNotEmpty, "NotEmpty: it has other children"},
      {kInvalidAcl, "InvalidACL: it does not allow this ACL"},
      {-125, "QuotaExceeded"}};
  const auto found = kWords.find(code);
  return found == kWords.end() ? formatted("error {}", code) : found->second;
}

Kind kind_of(const std::string& path, const std::vector<KindRule>& rules) {
  for (const KindRule& rule : rules) {
    if (::fnmatch(rule.pattern.c_str(), path.c_str(), FNM_PATHNAME) == 0) return rule.kind;
  }
  return {};
}

Request get_acl(const std::string& path) {
  return make_request(Op::kGetAcl, [&](jute::Writer& out) { out.text(path); });
}
Request get_data(const std::string& path) { return client::read(Op::kGetData, path); }
Request get_children(const std::string& path) { return client::read(Op::kGetChildren, path); }
Request get_stat(const std::string& path) { return client::read(Op::kExists, path); }

Request create(const std::string& path, const std::optional<std::string>& data, const Acl& acl,
               const Kind& kind) {
  if (kind.container) {
    return client::create(Op::kCreateContainer, path, data, acl, client::kContainer);
  }
  if (kind.ttl_ms == 0) return client::create(Op::kCreate, path, data, acl, client::kPersistent);
  Request request = client::create(Op::kCreateTtl, path, data, acl, client::kWithTtl);
  jute::Writer(request.body).i64(static_cast<std::uint64_t>(kind.ttl_ms));
  return request;
}

Request set_acl(const std::string& path, const Acl& acl) {
  return make_request(Op::kSetAcl, [&](jute::Writer& out) {
    out.text(path);
    client::put_acl(out, acl);
    out.i32(client::kAnyVersion);
  });
}

Request advance(const std::string& path, std::uint32_t number) {
  return make_request(Op::kAdvance, [&](jute::Writer& out) {
    out.text(path);
    out.i64(number);
  });
}

Request use_up(const std::string& path, std::uint32_t times) {
  const std::string child = (path == "/" ? "" : path) + "/ticketd-copy";
  std::vector<Request> parts;
  for (; times > 0; --times) {
    parts.push_back(create(child, "", client::open_acl(), {}));
    parts.push_back(client::remove(child));
  }
  return multi(parts);
}

Request try_acl(const Acl& acl) {
  return multi(
      {create("/ticketd-copy", "", acl, {}), make_request(Op::kCheck, [](jute::Writer& out) {
         out.text("/");
         out.i32(kNoVersion);
       })});
}

Request watch_all(const std::string& path) {
  return make_request(Op::kAddWatch, [&](jute::Writer& out) {
    out.text(path);
    out.i32(kRecursive);
  });
}

std::optional<NodeAcl> read_acl(std::string_view body) {
  jute::Reader in(body);
  NodeAcl node;
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    AclEntry& entry = node.acl.emplace_back();
    entry.permissions = in.i32();
    entry.scheme = in.text();
    entry.id = in.text();
  }
  node.stat = client::take_stat(in);
  return in.ok() ? std::optional(std::move(node)) : std::nullopt;
}

std::optional<NodeData> read_data(std::string_view body) {
  jute::Reader in(body);
  NodeData node{in.buffer()};
  return in.ok() ? std::optional(std::move(node)) : std::nullopt;
}

std::optional<std::vector<std::string>> read_children(std::string_view body) {
  jute::Reader in(body);
  std::vector<std::string> names(in.count());
  for (std::string& name : names) name = in.text();
  return in.ok() ? std::optional(std::move(names)) : std::nullopt;
}

std::optional<Stat> read_stat(std::string_view body) {
  jute::Reader in(body);
  const Stat stat = client::take_stat(in);
  return in.ok() ? std::optional(stat) : std::nullopt;
}

bool is_done(std::string_view multi_body) {
  // If a transaction fails, all of its results are errors, so checking the first one is enough.
  return Op{jute::Reader(multi_body).i32()} != Op::kError || multi_body.size() <= 9;
}

bool is_acl_refused(std::string_view multi_body) {
  jute::Reader in(multi_body);
  const Op first{in.i32()};
  in.boolean();
  in.i32();
  return first == Op::kError && in.i32() == kInvalidAcl;
}

}  // namespace ticketd::copy
