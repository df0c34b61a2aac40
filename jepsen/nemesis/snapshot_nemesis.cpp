#include <algorithm>
#include <asio/io_context.hpp>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "base/text/format.h"
#include "jepsen/nemesis/choose.h"
#include "jepsen/nemesis/nemeses.h"
#include "jepsen/ticket/node_client.h"

namespace ticketd::jepsen {

namespace {

using std::chrono::milliseconds;

// kInstallTimeout is long because the leader waits 20 s before resending a snapshot chunk if the
// receiver's disk was full.
constexpr std::chrono::seconds kCompactTimeout(120), kInstallTimeout(60);
constexpr const char *kExited = "exited by itself", *kNoSnapshot = "did not receive a snapshot";

constexpr int kPipelines = 20;
constexpr std::size_t kRequests = 1000, kNames = 100, kNameBytes = 200;

TicketClient::Requests requests_with_long_names() {
  TicketClient::Requests requests(kRequests);
  for (std::size_t at = 0; at < kRequests; ++at) {
    requests[at].sequence = std::string(kNameBytes, 'f') + std::to_string(at % kNames);
  }
  return requests;
}

void take_tickets(NodeClient& client, asio::io_context& loop, std::uint32_t node) {
  constexpr std::chrono::seconds kTimeout(5);
  const TicketClient::Requests requests = requests_with_long_names();
  for (int pipeline = 0; pipeline < kPipelines; ++pipeline) {
    std::size_t left = requests.size();
    client.ask(node, requests, TicketClient::Clock::now() + kTimeout,
               [&left](std::size_t, const Reply&) { --left; });
    loop.restart();
    while (left > 0 && loop.run_one() > 0) {
    }
  }
}

/// Grows the log by taking thousands of tickets from sequences that no client uses. The sequences
/// have long names, which every log entry repeats but the state stores only once. Sends the
/// requests to `node` first, and ignores failures.
void fill_log(const FaultContext& context, std::uint32_t node) {
  // Use a new thread, because a thread that has entered the clients' network cannot leave it.
  std::thread([&] {
    if (context.network && !context.network->enter(Cluster::kClientHost).ok()) return;
    asio::io_context loop;
    NodeClient client(loop, kRedis, context.cluster.redis_addresses(),
                      context.cluster.credentials());
    take_tickets(client, loop, node);
  }).join();
}

/// Fills the log until these nodes have compacted every entry that they had at the time of the
/// call. Returns the index of the last such entry, or nullopt on timeout.
std::optional<std::uint64_t> compact_logs(FaultContext& context, const Nodes& nodes) {
  const auto deadline = Cluster::Clock::now() + kCompactTimeout;
  std::uint64_t last = 0;
  for (const std::uint32_t node : nodes) {
    auto answer = context.cluster.status(node);
    while (!answer && Cluster::Clock::now() < deadline) answer = context.cluster.status(node);
    if (!answer) return std::nullopt;
    last = std::max(last, answer->last_index);
  }
  const auto compacted = [&](std::uint32_t node) {
    const auto answer = context.cluster.status(node);
    return answer && answer->compacted_index > last;
  };
  while (Cluster::Clock::now() < deadline) {
    fill_log(context, nodes.front());
    if (std::ranges::all_of(nodes, compacted)) return last;
  }
  return std::nullopt;
}

/// Maps each file of an incoming snapshot (docs/internals/storage.md) to the time when the file was
/// last modified.
using SnapshotFiles = std::map<std::filesystem::path, std::filesystem::file_time_type>;
SnapshotFiles snapshot_files(const Cluster& cluster, std::uint32_t node) {
  SnapshotFiles files;
  for (const char* name : {"incoming.snap", "installing.snap"}) {
    std::error_code none;
    const std::filesystem::path path = cluster.data(node) / name;
    const auto written = std::filesystem::last_write_time(path, none);
    if (!none) files[path] = written;
  }
  return files;
}

/// Waits until the node receives a snapshot. Returns false if none arrives, or if the node exits.
/// `leftovers` are the snapshot files from before the node started.
bool wait_snapshot(Cluster& cluster, std::uint32_t node, const SnapshotFiles& leftovers) {
  constexpr std::chrono::seconds kStartTimeout(5);
  const auto deadline = Cluster::Clock::now() + kStartTimeout;
  while (cluster.running(node) && Cluster::Clock::now() < deadline) {
    const SnapshotFiles now = snapshot_files(cluster, node);
    if (!now.empty() && now != leftovers) return true;
    std::this_thread::sleep_for(milliseconds(1));
  }
  return false;
}

/// Injects a fault while the node receives and installs a snapshot on a slow disk. Returns a
/// description of the fault. Only the last fault may be damage, so that one disk at most is
/// damaged.
std::string disturb_install(FaultContext& context, std::uint32_t node, bool is_last) {
  Cluster& cluster = context.cluster;
  NodeShim& node_shim = *cluster.shim(node);
  node_shim.slow_syncs(milliseconds(context.random.between(5, 50)));
  const SnapshotFiles leftovers = snapshot_files(cluster, node);
  if (!cluster.running(node)) {
    // If the node exited by itself, leave it down, so that heal() can report how it exited.
    if (cluster.ending(node) != Cluster::kKilled) return kExited;
    // If the start fails, heal() tries again and reports the error.
    if (!cluster.start(node).ok()) return "does not start";
  }
  if (!wait_snapshot(cluster, node, leftovers)) return kNoSnapshot;
  if (is_last && context.random.chance(1, 2)) return damage_snapshot(context, node);
  const auto pass = [&] {
    std::this_thread::sleep_for(milliseconds(context.random.between(0, 50)));
  };
  if (context.random.chance(1, 3)) {
    node_shim.fail(shim::kGrow, ENOSPC, context.random.below(20));
    pass();
    node_shim.heal();
    return "full disk";
  }
  pass();
  cluster.kill(node);
  if (context.random.chance(1, 2)) return "killed";
  const auto lost = node_shim.cut_power(context.random);
  return "power cut, " + (lost.ok() ? describe(*lost) : lost.error().message);
}

}  // namespace

std::string leave_behind(FaultContext& context) {
  constexpr std::uint64_t kFaultsMax = 4;
  const std::uint32_t node = random_node(context).front();
  const Nodes others = all_except(context, {node});
  if (others.size() < 2) return "skipped: the cluster has fewer than three nodes";
  context.cluster.kill(node);
  const auto last = compact_logs(context, others);
  if (!last) {
    context.failures.push_back(
        formatted("the other nodes did not compact their logs while node {} was away", node));
    return node_names({node}) + ", but the others kept the log that it needs";
  }
  context.left_behind[node] = *last;
  std::string text = node_names({node});
  for (std::uint64_t left = context.random.below(kFaultsMax + 1); left > 0; --left) {
    const std::string how = disturb_install(context, node, left == 1);
    text += "; " + how;
    if (how == kExited || how == kNoSnapshot) break;
  }
  return text;
}

void check_left_behind(FaultContext& context, std::vector<std::string>& failures) {
  for (const auto& [node, last] : std::exchange(context.left_behind, {})) {
    const auto deadline = Cluster::Clock::now() + kInstallTimeout;
    bool installed = false;
    while (!installed && Cluster::Clock::now() < deadline) {
      const auto answer = context.cluster.status(node);
      // The node's log ended at or before index `last` when it was killed. So a higher compacted
      // index means that it has installed a snapshot.
      installed = answer && answer->compacted_index > last;
    }
    if (!installed) {
      failures.push_back(
          formatted("node {} did not install a snapshot, although the log entries that it needs "
                    "were compacted; see {}",
                    node, context.cluster.log(node).string()));
    }
  }
}

}  // namespace ticketd::jepsen
