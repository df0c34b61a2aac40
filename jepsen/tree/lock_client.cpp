// The usual ZooKeeper recipe for locks: each client creates an ephemeral sequential znode. The
// client with the lowest sequence number holds the lock. Every other client watches the znode just
// before its own.
#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "jepsen/tree/clients.h"

namespace ticketd::jepsen::tree {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t kDigits = 10;

std::string sequence_number(const std::string& name) {
  return name.substr(name.size() - std::min(kDigits, name.size()));
}

class LockClient {
 public:
  LockClient(ClientContext& context, Resources& resources, std::uint32_t number)
      : context_(context),
        resources_(resources),
        lock_(lock_parent(number % kLockCount)),
        holds_long_(number % kLockCount == 0),
        session_(Session::begin(context)) {}

  asio::awaitable<void> run() {
    while (!context_.ending && co_await session_->ready()) {
      const bool queued = co_await enqueue();
      if (!queued) continue;
      const bool first = co_await wait_turn();
      if (first) co_await hold();
      co_await release();
      co_await pause(context_, milliseconds(5), milliseconds(50));
    }
    co_await session_->close();
  }

 private:
  /// Creates the client's znode. Returns false if the client has no znode afterwards.
  asio::awaitable<bool> enqueue() {
    session_id_ = session_->id();
    name_prefix_ = formatted("{}-{}-", session_->process(), ++turns_);
    Step create = request(context_, StepFunction::kCreate, lock_ + "/" + name_prefix_);
    create.ephemeral = create.sequential = 1;
    const Step made = co_await session_->ask(create);
    node_ = made.path;
    fencing_token_ = made.created;
    if (made.type == EventType::kInfo) co_return co_await find_node();
    co_return made.type == EventType::kOk;
  }

  /// Searches for the client's znode by name. Used when the answer to the create was lost.
  asio::awaitable<bool> find_node() {
    while (co_await has_session()) {
      const Step list = co_await session_->ask(request(context_, StepFunction::kChildren, lock_));
      if (list.type == EventType::kInfo) continue;
      const auto mine = std::ranges::find_if(
          list.names, [this](const std::string& name) { return name.starts_with(name_prefix_); });
      if (mine == list.names.end()) co_return false;
      node_ = lock_ + "/" + *mine;
      const Step found = co_await session_->ask(request(context_, StepFunction::kExists, node_));
      fencing_token_ = found.created;
      if (found.type == EventType::kOk) co_return true;
    }
    co_return false;
  }

  /// Waits until the client's znode is the first one. Returns false if the znode is gone or the run
  /// ends.
  asio::awaitable<bool> wait_turn() {
    while (!context_.ending && co_await has_session()) {
      Step list = co_await session_->ask(request(context_, StepFunction::kChildren, lock_));
      if (list.type != EventType::kOk) continue;
      std::ranges::sort(list.names, {}, sequence_number);
      const std::string name = node_.substr(lock_.size() + 1);
      const auto mine = std::ranges::find(list.names, name);
      if (mine == list.names.end()) co_return false;
      if (mine == list.names.begin()) {
        seen_zxid_ = list.zxid;
        co_return true;
      }
      const std::string before = lock_ + "/" + *std::prev(mine);
      Step exists = request(context_, StepFunction::kExists, before);
      exists.watch = 1;
      co_await session_->ask(exists);
      while (!context_.ending && session_->id() == session_id_ &&
             session_->watched().data.contains(before)) {
        co_await session_->wait_for_change();
      }
    }
    co_return false;
  }

  /// Uses the resource for a random time, but only while the client can rely on its session.
  asio::awaitable<void> hold() {
    const std::uint64_t lapse_count = session_->lapse_count();
    report(StepFunction::kHolds);
    const auto end =
        Session::Clock::now() + milliseconds(holds_long_ ? context_.random.between(500, 6000)
                                                         : context_.random.between(5, 60));
    auto now = Session::Clock::now();
    const auto trusts = [&] {
      return session_->lapse_count() == lapse_count && now < session_->trusted_until();
    };
    while (now < end && trusts() && !context_.ending) {
      Step use = lock_step(StepFunction::kUses);
      use.type = resources_.use(lock_, fencing_token_) ? EventType::kOk : EventType::kFail;
      context_.recorder.report(use);
      co_await pause(context_, milliseconds(5), milliseconds(20));
      now = Session::Clock::now();
    }
    const auto until =
        session_->lapse_count() == lapse_count ? session_->trusted_until() : session_->lapsed_at();
    report(StepFunction::kReleased, std::min(now, until));
  }

  /// Deletes the client's znode.
  asio::awaitable<void> release() {
    while (co_await has_session()) {
      const Step gone = co_await session_->ask(request(context_, StepFunction::kDelete, node_));
      if (gone.type == EventType::kOk || gone.error == kNoNode) co_return;
    }
  }

  /// Waits until the client is connected. Returns false if the session that owns the znode is over.
  asio::awaitable<bool> has_session() {
    const bool ready = co_await session_->ready();
    co_return ready && session_->id() == session_id_;
  }

  Step lock_step(StepFunction function) const {
    Step step;
    step.process = session_->process();
    step.function = function;
    step.path = lock_;
    step.created = fencing_token_;
    return step;
  }

  void report(StepFunction function, Session::Clock::time_point until = {}) {
    Step step = lock_step(function);
    if (function == StepFunction::kHolds) step.zxid = seen_zxid_;
    if (function == StepFunction::kReleased) step.until_ns = context_.recorder.ns(until);
    context_.recorder.report(step);
  }

  ClientContext& context_;
  Resources& resources_;
  const std::string lock_;
  /// If true, the client holds the lock for longer than most faults last.
  const bool holds_long_;
  const std::shared_ptr<Session> session_;
  std::int64_t session_id_ = 0;
  std::uint64_t turns_ = 0;
  std::string name_prefix_, node_;
  std::int64_t fencing_token_ = 0;
  std::int64_t seen_zxid_ = 0;
};

}  // namespace

std::string lock_parent(std::uint32_t lock) { return formatted("{}/{}", kLocksParent, lock); }

asio::awaitable<void> run_lock_client(ClientContext& context, Resources& resources,
                                      std::uint32_t number) {
  LockClient client(context, resources, number);
  co_await client.run();
}

}  // namespace ticketd::jepsen::tree
