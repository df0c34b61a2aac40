// One client changes a subtree. Others keep copies of the subtree, and read only the znodes that
// watches report as changed.
#include <algorithm>
#include <set>
#include <utility>

#include "jepsen/tree/clients.h"

namespace ticketd::jepsen::tree {

namespace {

using std::chrono::milliseconds;

constexpr std::uint64_t kChildrenMax = 5;

/// Returns true for `top` and everything below it.
bool is_within(const std::string& path, const std::string& top) {
  return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

void report_all(ClientContext& context, const Session& session, StepFunction function,
                const std::map<std::string, std::int64_t>& nodes) {
  for (const auto& [path, data] : nodes) {
    Step step;
    step.process = session.process();
    step.function = function;
    step.path = path;
    step.data = data;
    context.recorder.report(step);
  }
}

class CopyClient {
 public:
  explicit CopyClient(ClientContext& context)
      : context_(context), session_(Session::begin(context)) {}

  asio::awaitable<void> run(const WriterState& writer) {
    start_over();
    bool synced = false;
    while (!synced && co_await session_->ready()) {
      if (session_->id() != session_id_) start_over();
      take_events();
      if (!unread_.empty() || !unlisted_.empty()) {
        co_await read_one();
      } else if (writer.finished) {
        // The sync's answer arrives after the watch events of all earlier changes.
        const Step sync =
            co_await session_->ask(request(context_, StepFunction::kSync, kCopiedParent));
        take_events();
        synced = sync.type == EventType::kOk && unread_.empty() && unlisted_.empty();
      } else {
        co_await session_->wait_for_change();
      }
    }
    report_all(context_, *session_, StepFunction::kCopied, nodes_);
    co_await session_->close();
  }

 private:
  /// Starts over, because a new session has no watches.
  void start_over() {
    session_id_ = session_->id();
    nodes_.clear();
    session_->take_events();
    unread_ = unlisted_ = {kCopiedParent};
  }

  void take_events() {
    for (const Step& event : session_->take_events()) {
      if (event.function == StepFunction::kNodeDeleted) {
        forget(event.path);
      } else if (event.function == StepFunction::kChildrenChanged) {
        unlisted_.insert(event.path);
      } else {
        unread_.insert(event.path);
      }
    }
  }

  asio::awaitable<void> read_one() {
    const bool list = unread_.empty();
    std::set<std::string>& paths = list ? unlisted_ : unread_;
    const std::string path = *paths.begin();
    paths.erase(paths.begin());
    Step read = request(context_, list ? StepFunction::kChildren : StepFunction::kGet, path);
    read.watch = 1;
    const Step answer = co_await session_->ask(read);
    if (answer.type == EventType::kInfo || !session_->connected()) {
      paths.insert(path);
    } else if (answer.type == EventType::kFail) {
      forget(path);
    } else if (list) {
      compare(path, answer.names);
    } else {
      nodes_[path] = answer.data;
    }
  }

  void compare(const std::string& parent, const std::vector<std::string>& names) {
    std::set<std::string> now;
    const std::string above = parent + "/";
    for (const std::string& name : names) now.insert(above + name);
    std::set<std::string> gone;
    for (const auto& [path, data] : nodes_) {
      if (parent_of(path) == parent && !now.contains(path)) gone.insert(path);
    }
    for (const std::string& path : gone) forget(path);
    for (const std::string& path : now) {
      if (nodes_.contains(path)) continue;
      unread_.insert(path);
      unlisted_.insert(path);
    }
  }

  void forget(const std::string& top) {
    const auto within = [&](const std::string& path) { return is_within(path, top); };
    std::erase_if(nodes_, [&](const auto& each) { return within(each.first); });
    std::erase_if(unread_, within);
    std::erase_if(unlisted_, within);
  }

  ClientContext& context_;
  const std::shared_ptr<Session> session_;
  std::int64_t session_id_ = 0;
  std::map<std::string, std::int64_t> nodes_;
  /// Paths whose data must be read, and paths whose list of children must be read.
  std::set<std::string> unread_, unlisted_;
};

Step random_change(ClientContext& context) {
  const auto name = [&] { return "/" + std::to_string(context.random.below(kChildrenMax)); };
  std::string path = kCopiedParent + name();
  if (context.random.chance(2, 3)) path += name();
  const std::uint64_t draw = context.random.below(10);
  return request(context,
                 draw < 4   ? StepFunction::kCreate
                 : draw < 7 ? StepFunction::kDelete
                            : StepFunction::kSet,
                 path);
}

/// Reads all znodes. Returns an empty map if the connection was lost in the meantime.
asio::awaitable<std::map<std::string, std::int64_t>> find_all(ClientContext& context,
                                                              Session& session) {
  std::map<std::string, std::int64_t> found;
  std::vector<std::string> left = {kCopiedParent};
  while (!left.empty()) {
    const std::string path = left.back();
    left.pop_back();
    const Step data = co_await session.ask(request(context, StepFunction::kGet, path));
    const Step list = co_await session.ask(request(context, StepFunction::kChildren, path));
    if (data.type != EventType::kOk || list.type != EventType::kOk) {
      found.clear();
      break;
    }
    found[path] = data.data;
    const std::string above = path + "/";
    for (const std::string& name : list.names) left.push_back(above + name);
  }
  co_return found;
}

}  // namespace

asio::awaitable<void> run_writer(ClientContext& context, WriterState& writer) {
  const auto session = Session::begin(context);
  while (!context.ending && co_await session->ready()) {
    for (std::uint64_t more = context.random.below(3); more > 0; --more)
      session->send(random_change(context));
    const Step last = random_change(context);
    co_await session->ask(last);
    co_await pause(context, milliseconds(20), milliseconds(200));
  }
  // Once the client is connected again, a write without an answer has either taken effect or never
  // will.
  bool synced = false;
  while (!synced && co_await session->ready()) {
    const Step sync = co_await session->ask(request(context, StepFunction::kSync, kCopiedParent));
    synced = sync.type == EventType::kOk;
  }
  writer.finished = true;
  for (Session* const each : context.sessions) each->wake();
  std::map<std::string, std::int64_t> found;
  while (found.empty() && co_await session->ready()) found = co_await find_all(context, *session);
  report_all(context, *session, StepFunction::kFound, found);
  co_await session->close();
}

asio::awaitable<void> run_copy_client(ClientContext& context, const WriterState& writer) {
  CopyClient client(context);
  co_await client.run(writer);
}

}  // namespace ticketd::jepsen::tree
