#include "jepsen/tree/workload.h"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/post.hpp>
#include <utility>

#include "base/text/format.h"

namespace ticketd::jepsen::tree {

namespace {

/// Returns the znodes that must exist before the clients start, parents first.
std::vector<std::string> initial_znodes() {
  std::vector<std::string> paths = {kOrderParent, kLocksParent, kCopiedParent, kSessionsParent};
  for (std::uint32_t client = 0; client < kOrderClients; ++client) {
    paths.push_back(own_znode(client));
  }
  for (std::uint64_t at = 0; at < kSharedZnodes; ++at) paths.push_back(shared_znode(at));
  for (std::uint32_t lock = 0; lock < kLockCount; ++lock) paths.push_back(lock_parent(lock));
  return paths;
}

}  // namespace

Workload::Workload(const Plugin& plugin, const ClientSetup& setup, std::vector<Kind> kinds)
    : StepClients(plugin, setup),
      kinds_(std::move(kinds)),
      servers_(setup.cluster.zookeeper_addresses()),
      enter_network_(setup.enter_network),
      context_{loop_, servers_, recorder(), Random(setup.options.seed)} {
  context_.credentials = setup.cluster.credentials();
  context_.count = [this](EventType outcome) { count(outcome); };
}

Workload::~Workload() {
  if (!thread_.joinable()) return;
  asio::post(loop_, [this] { abandon_all(); });
  work_.reset();
  thread_.join();
}

Status Workload::start(std::chrono::milliseconds timeout) {
  std::promise<Status> prepared;
  auto result = prepared.get_future();
  std::promise<void> begun;
  auto all_began = begun.get_future();
  work_.emplace(loop_.get_executor());
  asio::co_spawn(loop_, begin(std::move(begun)), asio::detached);
  thread_ = std::thread([this, &prepared] { run(std::move(prepared)); });
  if (Status done = result.get(); !done.ok()) return done;
  if (all_began.wait_for(timeout) == std::future_status::ready) return {};
  return Error{"the tree could not be written in time"};
}

void Workload::run(std::promise<Status> prepared) {
  const Status done = enter_network_();
  if (!done.ok()) loop_.stop();
  prepared.set_value(done);
  loop_.run();
}

asio::awaitable<void> Workload::begin(std::promise<void> begun) {
  const auto creator = Session::begin(context_);
  for (const std::string& path : initial_znodes()) {
    const bool made = co_await ensure_exists(context_, *creator, path);
    if (!made) co_return;
  }
  co_await creator->close();
  for (const Kind kind : kinds_) {
    switch (kind) {
      case Kind::kOrder:
        for (std::uint32_t at = 0; at < kOrderClients; ++at) spawn(run_order_client(context_, at));
        break;
      case Kind::kLocks:
        for (std::uint32_t at = 0; at < kLockClients; ++at) {
          spawn(run_lock_client(context_, resources_, at));
        }
        break;
      case Kind::kWatches:
        spawn(run_writer(context_, writer_));
        for (std::uint32_t at = 0; at < kCopyClients; ++at)
          spawn(run_copy_client(context_, writer_));
        break;
      case Kind::kSessions:
        spawn(run_session_observer(context_));
        for (std::uint32_t at = 0; at < kSessionClients; ++at) spawn(run_session_client(context_));
    }
  }
  begun.set_value();
}

void Workload::spawn(asio::awaitable<void> client) {
  ++running_;
  asio::co_spawn(loop_, run_client(std::move(client)), asio::detached);
}

asio::awaitable<void> Workload::run_client(asio::awaitable<void> client) {
  co_await std::move(client);
  if (--running_ == 0) ended_.set_value();
}

std::vector<std::string> Workload::finish(std::chrono::milliseconds timeout) {
  asio::post(loop_, [this] {
    context_.ending = true;
    for (Session* const session : context_.sessions) session->wake();
  });
  const bool ended = ended_.get_future().wait_for(timeout) == std::future_status::ready;
  std::size_t left = 0;
  asio::post(loop_, [this, &left] {
    left = running_;
    abandon_all();
  });
  work_.reset();
  thread_.join();
  std::vector<std::string> failures;
  if (!ended) {
    failures.push_back(formatted("{} tree clients did not finish in time", left));
  }
  for (const std::string& answer : context_.malformed_answers) {
    failures.push_back("ticketd never gives this answer: " + answer);
  }
  return failures;
}

/// Ends all sessions, which wakes all waiting clients.
void Workload::abandon_all() {
  context_.ending = true;
  const std::set<Session*> sessions = context_.sessions;
  for (Session* const session : sessions) session->abandon();
}

void Workload::cut(double share) {
  asio::post(loop_, [this, share] {
    constexpr std::uint64_t kParts = 1'000'000;
    const auto part = static_cast<std::uint64_t>(share * static_cast<double>(kParts));
    for (Session* const session : context_.sessions) {
      if (context_.random.chance(part, kParts)) session->cut();
    }
  });
}

}  // namespace ticketd::jepsen::tree
