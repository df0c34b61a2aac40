#include "jepsen/clients.h"

#include <memory>
#include <utility>

#include "jepsen/ticket/node_client.h"

namespace ticketd::jepsen {

namespace {

constexpr const char* kHistory = "history.edn";

}  // namespace

Clients::Clients(const RunOptions& options, const Cluster& cluster, std::function<Status()> enter)
    : directory_(options.directory),
      recorder_(directory_ / kHistory),
      tickets_(
          options.workload, options.nodes,
          [protocol = options.protocol, &cluster](
              asio::io_context& loop, std::size_t number) -> std::unique_ptr<TicketClient> {
            const bool redis = protocol == ClientProtocol::kRedis ||
                               (protocol == ClientProtocol::kBoth && number % 2 == 1);
            return std::make_unique<NodeClient>(
                loop, redis ? kRedis : kHttp,
                redis ? cluster.redis_addresses() : cluster.http_addresses(),
                cluster.credentials());
          },
          enter, recorder_) {
  if (options.locks) {
    lock_recorder_.emplace(directory_ / lock::kFormat.file, recorder_.begin(), lock::kFormat.title);
    locks_.emplace(cluster.http_addresses(), cluster.credentials(), options.seed, enter,
                   *lock_recorder_);
  }
  if (options.tree.empty()) return;
  tree_recorder_.emplace(directory_ / tree::kFormat.file, recorder_.begin(), tree::kFormat.title);
  tree_.emplace(options.tree, cluster.zookeeper_addresses(), cluster.credentials(), options.seed,
                std::move(enter), *tree_recorder_);
}

Status Clients::start(std::chrono::milliseconds timeout) {
  if (tree_) {
    if (Status started = tree_->start(timeout); !started.ok()) return started;
  }
  if (locks_) {
    if (Status started = locks_->start(); !started.ok()) return started;
  }
  return tickets_.start();
}

Tally Clients::tally() const {
  Tally all = tickets_.tally();
  for (const Tally more : {tree_ ? tree_->tally() : Tally{}, locks_ ? locks_->tally() : Tally{}}) {
    all.ok += more.ok;
    all.failed += more.failed;
    all.unknown += more.unknown;
  }
  return all;
}

void Clients::cut(double share) {
  tickets_.cut(share);
  if (tree_) tree_->cut(share);
  if (locks_) locks_->cut(share);
}

void Clients::fault(const std::string& name, const std::string& what) {
  recorder_.fault(name, what);
  if (tree_recorder_) tree_recorder_->fault(name, what);
  if (lock_recorder_) lock_recorder_->fault(name, what);
}

void Clients::flush() {
  recorder_.flush();
  if (tree_recorder_) tree_recorder_->flush();
  if (lock_recorder_) lock_recorder_->flush();
}

std::vector<std::string> Clients::finish(std::chrono::milliseconds timeout) {
  // Wind down the lock clients first, so that they finish in parallel with the other clients.
  if (locks_) locks_->wind_down();
  std::vector<std::string> wrong;
  const std::size_t left = tickets_.finish(timeout);
  if (left > 0) {
    wrong.push_back(std::to_string(left) +
                    " requests with a key still have an unknown outcome at the end");
  }
  for (const std::string& answer : tickets_.malformed()) {
    wrong.push_back("ticketd never gives this answer: " + answer);
  }
  if (tree_) {
    for (std::string& each : tree_->finish(timeout)) wrong.push_back(std::move(each));
  }
  if (locks_) {
    for (std::string& each : locks_->finish(timeout)) wrong.push_back(std::move(each));
  }
  return wrong;
}

Status Clients::check_histories(RunResult& result) {
  auto history = recorder_.finish();
  if (!history.ok()) return history.error();
  result.history = std::move(*history);
  result.verdict = check(result.history);
  if (locks_) {
    if (Status closed = lock_recorder_->close(); !closed.ok()) return closed;
    auto locks = read_step_history(directory_ / lock::kFormat.file, lock::kFormat);
    if (!locks.ok()) return locks.error();
    result.locks = std::move(*locks);
    result.lock_verdict = lock::check(result.locks);
  }
  if (!tree_) return {};
  if (Status closed = tree_recorder_->close(); !closed.ok()) return closed;
  auto tree = read_step_history(directory_ / tree::kFormat.file, tree::kFormat);
  if (!tree.ok()) return tree.error();
  result.tree = std::move(*tree);
  result.tree_verdict = tree::check(result.tree);
  return {};
}

}  // namespace ticketd::jepsen
