#include "jepsen/tree/message.h"

#include <charconv>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::jepsen::tree {

namespace {

using jute::Op;

std::string error_name(std::int32_t code) {
  switch (code) {
    case client::kNoNode:
      return std::string(kNoNode);
    case client::kBadVersion:
      return std::string(kBadVersion);
    case client::kNodeExists:
      return "NodeExists";
    case client::kNotEmpty:
      return "NotEmpty";
    default:
      return formatted("error {}", code);
  }
}

/// Returns kMissing for data that was not written by this program.
std::int64_t read_data(jute::Reader& in) {
  const std::string text = in.text();
  std::int64_t data = kMissing;
  std::from_chars(text.data(), text.data() + text.size(), data);
  return data;
}

void read_stat(jute::Reader& in, Step& step) {
  const client::Stat stat = client::take_stat(in);
  step.created = stat.created_zxid;
  step.modified = stat.modified_zxid;
  step.version = stat.version;
  if (stat.owner != 0) step.session = stat.owner;
}

void put_paths(jute::Writer& out, const std::set<std::string>& paths) {
  out.count(paths.size());
  for (const std::string& path : paths) out.text(path);
}

}  // namespace

client::Request watch_again(const Watched& watched, std::int64_t last_zxid) {
  return client::make_request(Op::kSetWatches, [&](jute::Writer& out) {
    out.i64(static_cast<std::uint64_t>(last_zxid));
    put_paths(out, watched.data);
    put_paths(out, watched.missing);
    put_paths(out, watched.children);
  });
}

client::Request request(const Step& asked) {
  const std::string data = std::to_string(asked.data);
  const auto version =
      asked.expected == kMissing ? client::kAnyVersion : static_cast<std::int32_t>(asked.expected);
  const bool watch = asked.watch == 1;
  switch (asked.function) {
    case StepFunction::kCreate:
      return client::create(Op::kCreate2, asked.path, data, client::open_acl(),
                            (asked.ephemeral == 1 ? client::kEphemeral : 0) |
                                (asked.sequential == 1 ? client::kSequential : 0));
    case StepFunction::kDelete:
      return client::remove(asked.path, version);
    case StepFunction::kSet:
      return client::set_data(asked.path, data, version);
    case StepFunction::kGet:
      return client::read(Op::kGetData, asked.path, watch);
    case StepFunction::kExists:
      return client::read(Op::kExists, asked.path, watch);
    case StepFunction::kChildren:
      return client::read(Op::kGetChildren, asked.path, watch);
    case StepFunction::kSync:
      return client::sync(asked.path);
    case StepFunction::kClose:
      return {Op::kClose};
    default:
      UNREACHABLE("this step is not sent as a request");
  }
}

bool read_answer(const client::Header& header, Step& asked) {
  asked.zxid = header.zxid;
  if (header.code != client::kOk) {
    asked.type = EventType::kFail;
    asked.error = error_name(header.code);
    return header.body.empty();
  }
  asked.type = EventType::kOk;
  jute::Reader in(header.body);
  switch (asked.function) {
    case StepFunction::kCreate:
      asked.path = in.text();
      read_stat(in, asked);
      break;
    case StepFunction::kGet:
      asked.data = read_data(in);
      read_stat(in, asked);
      break;
    case StepFunction::kSet:
    case StepFunction::kExists:
      read_stat(in, asked);
      break;
    case StepFunction::kChildren:
      for (std::size_t left = in.count(); left > 0; --left) asked.names.push_back(in.text());
      break;
    case StepFunction::kSync:
      if (in.text() != asked.path) return false;
      break;
    default:
      break;
  }
  return in.ok() && in.remaining() == 0;
}

Result<Step> read_event(std::string_view body) {
  constexpr StepFunction kTypes[] = {StepFunction::kNodeCreated, StepFunction::kNodeDeleted,
                                     StepFunction::kDataChanged, StepFunction::kChildrenChanged};
  jute::Reader in(body);
  const std::int32_t type = in.i32();
  in.i32();  // the connection state, which is always the same
  Step step;
  step.path = in.text();
  if (!in.ok() || in.remaining() > 0 || type < 1 || type > 4) return Error{"malformed event"};
  step.function = kTypes[type - 1];
  return step;
}

}  // namespace ticketd::jepsen::tree
