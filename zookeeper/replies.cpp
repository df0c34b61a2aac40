#include "zookeeper/replies.h"

namespace ticketd::zookeeper {

namespace {

constexpr std::int32_t kSyncConnected = 3;

/// Writes the body of the answer for one successful change.
void put_result(jute::Writer& out, Op op, const tree::Verdict& result) {
  switch (op) {
    case Op::kCreate:
      return out.text(result.path);
    case Op::kCreate2:
    case Op::kCreateContainer:
    case Op::kCreateTtl:
      out.text(result.path);
      return put_stat(out, *result.stat);
    case Op::kSetData:
    case Op::kSetAcl:
      return put_stat(out, *result.stat);
    default:
      return;
  }
}

/// Returns the operation code to report for `op` in the answer to a multi. Clients rely on two
/// quirks of ZooKeeper: create2 is reported as create, while createContainer and createTTL are
/// reported as create2.
Op told_as(Op op) {
  if (op == Op::kCreateContainer || op == Op::kCreateTtl) return Op::kCreate2;
  return op == Op::kCreate2 ? Op::kCreate : op;
}

void put_greeting(std::string& out, std::int32_t timeout_ms, std::uint64_t session,
                  const std::string& password, bool has_read_only) {
  const jute::Frame frame(out);
  jute::Writer writer(out);
  writer.i32(0);
  writer.i32(timeout_ms);
  writer.i64(session);
  writer.text(password);
  if (has_read_only) writer.boolean(false);
}

}  // namespace

void put_stat(jute::Writer& out, const tree::Stat& stat) {
  out.i64(stat.created);
  out.i64(stat.modified);
  out.i64(stat.created_ms);
  out.i64(stat.modified_ms);
  out.i32(stat.version);
  out.i32(stat.children_version);
  out.i32(stat.acl_version);
  out.i64(stat.owner);
  out.i32(stat.data_bytes);
  out.i32(stat.children);
  out.i64(stat.children_changed);
}

void put_acl(jute::Writer& out, const tree::Acl& acl, bool masked) {
  const tree::Acl all = tree::expanded_acl(acl);
  out.count(all.size());
  for (const tree::AclEntry& entry : all) {
    out.i32(static_cast<std::int32_t>(entry.permissions));
    out.text(entry.who.scheme);
    const bool hidden = masked && entry.who.scheme == "digest";
    out.text(hidden ? entry.who.id.substr(0, entry.who.id.find(':')) + ":x" : entry.who.id);
  }
}

void put_header(jute::Writer& out, std::int32_t xid, tree::Zxid zxid, tree::Code code) {
  out.i32(xid);
  out.i64(zxid);
  out.i32(static_cast<std::int32_t>(code));
}

void append_connect_response(std::string& out, const tree::Attached& attached, bool has_read_only) {
  put_greeting(out, static_cast<std::int32_t>(attached.timeout_ms), attached.session,
               attached.password, has_read_only);
}

void append_session_expired(std::string& out, bool has_read_only) {
  put_greeting(out, 0, 0, std::string(tree::kPasswordBytes, '\0'), has_read_only);
}

void append_event(std::string& out, const tree::Event& event) {
  const jute::Frame frame(out);
  jute::Writer writer(out);
  put_header(writer, kEventXid, static_cast<tree::Zxid>(-1), tree::Code::kOk);
  writer.i32(static_cast<std::int32_t>(event.kind));
  writer.i32(kSyncConnected);
  writer.text(event.path);
}

void append_error(std::string& out, std::int32_t xid, tree::Zxid zxid, tree::Code code) {
  const jute::Frame frame(out);
  jute::Writer writer(out);
  put_header(writer, xid, zxid, code);
}

void append_written(std::string& out, std::int32_t xid, const tree::Outcome& outcome,
                    const std::vector<Op>& ops, bool multi) {
  const tree::Code code = multi ? tree::Code::kOk : outcome.results.front().code;
  const jute::Frame frame(out);
  jute::Writer writer(out);
  put_header(writer, xid, outcome.zxid, code);
  if (code != tree::Code::kOk) return;
  if (!multi) return put_result(writer, ops.front(), outcome.results.front());
  bool failed = false;
  for (const tree::Verdict& each : outcome.results) failed |= each.code != tree::Code::kOk;
  for (std::size_t i = 0; i < ops.size(); ++i) {
    const tree::Verdict& result = outcome.results[i];
    if (failed) {
      put_failed_part(writer, result.code);
    } else {
      const Op op = told_as(ops[i]);
      put_part(writer, op, tree::Code::kOk);
      put_result(writer, op, result);
    }
  }
  put_end(writer);
}

void put_part(jute::Writer& out, Op op, tree::Code code) {
  out.i32(static_cast<std::int32_t>(op));
  out.boolean(false);
  out.i32(static_cast<std::int32_t>(code));
}

void put_end(jute::Writer& out) {
  out.i32(-1);
  out.boolean(true);
  out.i32(-1);
}

void put_failed_part(jute::Writer& out, tree::Code code) {
  put_part(out, Op::kError, code);
  out.i32(static_cast<std::int32_t>(code));
}

}  // namespace ticketd::zookeeper
