#include <algorithm>
#include <set>

#include "base/text/format.h"
#include "jepsen/tree/clients.h"

namespace ticketd::jepsen::tree {

namespace {

using std::chrono::milliseconds;

/// Writes and reads, with several requests in flight on one connection.
class OrderClient {
 public:
  OrderClient(ClientContext& context, std::uint32_t number)
      : context_(context), own_(own_znode(number)), session_(Session::begin(context)) {}

  asio::awaitable<void> run() {
    while (!context_.ending && co_await session_->ready()) {
      co_await read_unresolved();
      for (std::uint64_t more = context_.random.below(4); more > 0; --more) send(random_request());
      const Step last = random_request();
      co_await ask(last);
      co_await pause(context_, milliseconds(20), milliseconds(150));
    }
    // Once the client is connected, its earlier writes have either taken effect or never will.
    if (co_await session_->ready()) {
      co_await read_unresolved();
      co_await ask(request(context_, StepFunction::kSync, kOrderParent));
      co_await ask(request(context_, StepFunction::kGet, own_));
      for (std::uint64_t at = 0; at < kSharedZnodes; ++at) {
        co_await ask(request(context_, StepFunction::kGet, shared_znode(at)));
      }
    }
    co_await session_->close();
  }

 private:
  Step random_request() {
    const bool own = context_.random.chance(1, 2);
    const std::string path = own ? own_ : shared_znode(context_.random.below(kSharedZnodes));
    const std::uint64_t draw = context_.random.below(10);
    if (draw == 0) return request(context_, StepFunction::kSync, kOrderParent);
    if (draw >= 5) {
      Step get = request(context_, StepFunction::kGet, path);
      if (context_.random.chance(1, 3)) get.watch = 1;
      return get;
    }
    Step set = request(context_, StepFunction::kSet, path);
    const auto known = versions_.find(path);
    if (known != versions_.end() && context_.random.chance(1, 2)) set.expected = known->second;
    return set;
  }

  void send(Step step) {
    session_->send(std::move(step), [this](const Step& answer) { note(answer); });
  }

  asio::awaitable<void> ask(Step step) {
    const Step answer = co_await session_->ask(std::move(step));
    note(answer);
  }

  void note(const Step& answer) {
    if (answer.version != kMissing) versions_[answer.path] = answer.version;
    if (answer.type == EventType::kInfo && answer.function == StepFunction::kSet) {
      unresolved_.insert(answer.path);
    }
  }

  /// Reads the znodes whose last write got no answer. Once the client is connected again, the write
  /// has either taken effect or never will.
  asio::awaitable<void> read_unresolved() {
    while (!unresolved_.empty() && session_->connected()) {
      const std::string path = *unresolved_.begin();
      unresolved_.erase(unresolved_.begin());
      co_await ask(request(context_, StepFunction::kGet, path));
    }
  }

  ClientContext& context_;
  const std::string own_;
  const std::shared_ptr<Session> session_;
  std::map<std::string, std::int64_t> versions_;
  std::set<std::string> unresolved_;
};

}  // namespace

std::string own_znode(std::uint32_t number) { return formatted("{}/own-{}", kOrderParent, number); }

std::string shared_znode(std::uint64_t number) {
  return formatted("{}/shared-{}", kOrderParent, number);
}

asio::awaitable<void> run_order_client(ClientContext& context, std::uint32_t number) {
  OrderClient client(context, number);
  co_await client.run();
}

}  // namespace ticketd::jepsen::tree
