#include "jepsen/nemesis/nemesis.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

#include "base/text/format.h"
#include "jepsen/nemesis/choose.h"
#include "jepsen/nemesis/nemeses.h"

namespace ticketd::jepsen {

namespace {

using std::chrono::milliseconds;

template <Nodes (*choose)(FaultContext&)>
std::string kill(FaultContext& context) {
  const Nodes nodes = choose(context);
  for (const std::uint32_t node : nodes) context.cluster.kill(node);
  return node_names(nodes);
}

template <Nodes (*choose)(FaultContext&)>
std::string pause(FaultContext& context) {
  const Nodes nodes = choose(context);
  for (const std::uint32_t node : nodes) context.cluster.pause(node);
  return node_names(nodes);
}

// --- Partitions: clients reach every node --------------------------------------------------------

void cut(FaultContext& context, std::uint32_t from, std::uint32_t to) {
  LinkFaults faults;
  faults.cut = true;
  context.network->links().set_faults(from, to, faults);
}

void separate(FaultContext& context, const Nodes& some, const Nodes& others) {
  for (const std::uint32_t a : some) {
    for (const std::uint32_t b : others) {
      cut(context, a, b);
      cut(context, b, a);
    }
  }
}

std::string partition_halves(FaultContext& context) {
  const Nodes some = minority(context), others = all_except(context, some);
  separate(context, some, others);
  context.connected = others;
  return node_names(some) + " | " + node_names(others);
}

std::string partition_leader(FaultContext& context) {
  const Nodes some = leader(context);
  context.connected = all_except(context, some);
  separate(context, some, context.connected);
  return node_names(some) + " | all others";
}

/// Splits the cluster into two halves that are connected only through one node.
std::string partition_bridge(FaultContext& context) {
  Nodes others = shuffled_nodes(context);
  const std::uint32_t bridge = others.back();
  others.pop_back();
  const auto half = others.begin() + static_cast<std::ptrdiff_t>(others.size() / 2);
  const Nodes left(others.begin(), half), right(half, others.end());
  separate(context, left, right);
  return formatted("{} | {}, bridge {}", node_names(left), node_names(right), node_names({bridge}));
}

/// Each node reaches a majority, but no two nodes reach the same majority (with five or more
/// nodes).
std::string partition_ring(FaultContext& context) {
  const Nodes ring = shuffled_nodes(context);
  const std::size_t size = ring.size(), reach = (size / 2 + 1) / 2;
  for (std::size_t a = 0; a < size; ++a) {
    for (std::size_t b = 0; b < size; ++b) {
      const std::size_t distance = std::min((a + size - b) % size, (b + size - a) % size);
      if (distance > reach) cut(context, ring[a], ring[b]);
    }
  }
  return "ring of " + node_names(ring);
}

/// Cuts the leader's links in one direction, so that it can either only send or only receive.
std::string partition_one_way(FaultContext& context) {
  const Nodes some = leader(context);
  const bool receives_nothing = context.random.chance(1, 2);
  context.connected = all_except(context, some);
  for (const std::uint32_t other : context.connected) {
    if (receives_nothing) {
      cut(context, other, some.front());
    } else {
      cut(context, some.front(), other);
    }
  }
  return node_names(some) + (receives_nothing ? " cannot receive" : " cannot send");
}

/// Disconnects and reconnects the leader or a minority repeatedly, so that elections start but do
/// not finish.
std::string partition_flapping(FaultContext& context) {
  const Nodes some = context.random.chance(1, 2) ? leader(context) : minority(context);
  LinkFaults faults;
  faults.flapping = milliseconds(context.random.between(20, 600));
  context.connected = all_except(context, some);
  for (const std::uint32_t a : some) {
    for (const std::uint32_t b : context.connected) {
      context.network->links().set_faults(a, b, faults);
      context.network->links().set_faults(b, a, faults);
    }
  }
  return formatted("{} | all others, every {} ms", node_names(some),
                   faults.flapping / milliseconds(1));
}

// --- Bad links, including those of clients -------------------------------------------------------

void set_everywhere(FaultContext& context, const LinkFaults& faults) {
  for (std::size_t from = 0; from < context.network->size(); ++from) {
    for (std::size_t to = 0; to < context.network->size(); ++to) {
      if (from != to) context.network->links().set_faults(from, to, faults);
    }
  }
}

void set_between_nodes(FaultContext& context, const LinkFaults& faults) {
  for (std::uint32_t from = 1; from <= context.cluster.size(); ++from) {
    for (std::uint32_t to = 1; to <= context.cluster.size(); ++to) {
      if (from != to) context.network->links().set_faults(from, to, faults);
    }
  }
}

std::string slow_links(FaultContext& context) {
  LinkFaults faults;
  faults.delay = milliseconds(context.random.between(5, 100));
  faults.jitter = milliseconds(context.random.between(1, 50));
  set_everywhere(context, faults);
  return formatted("{} ms", faults.delay / milliseconds(1));
}

std::string lossy_links(FaultContext& context) {
  LinkFaults faults;
  const std::uint64_t percent = context.random.between(1, 20);
  faults.loss = static_cast<double>(percent) / 100;
  faults.duplication = faults.reordering = 0.05;
  set_everywhere(context, faults);
  return formatted("{} % lost, 5 % duplicated, 5 % reordered", percent);
}

std::string narrow_links(FaultContext& context) {
  LinkFaults faults;
  faults.bytes_per_s = context.random.between(20'000, 500'000);
  set_everywhere(context, faults);
  return formatted("{} bytes/s", faults.bytes_per_s);
}

/// Flips only one bit in a packet, which TCP always detects. TCP's checksum may miss several
/// flipped bits, and HTTP has no checksum of its own.
std::string bit_flips(FaultContext& context) {
  LinkFaults faults;
  faults.corruption = 0.05;
  set_everywhere(context, faults);
  return "5 % of the packets";
}

/// Kills and restarts nodes repeatedly, one at a time or all at once, while slow links delay votes.
/// A voter may then get requests from several candidates in one term, before and after its restart.
std::string restarts(FaultContext& context) {
  const bool all = context.random.chance(2, 3);
  const std::uint64_t rounds = all ? context.random.between(6, 12) : context.random.between(10, 30);
  LinkFaults slow;
  slow.delay = milliseconds(context.random.between(0, 150));
  slow.jitter = milliseconds(context.random.between(0, 100));
  if (context.network) set_between_nodes(context, slow);
  for (std::uint64_t round = 0; round < rounds; ++round) {
    const Nodes nodes = all ? shuffled_nodes(context) : random_node(context);
    // Stop if a node has exited by itself, because a restart would hide how it exited.
    if (!all_running(context)) return "stopped early: a node exited by itself";
    for (const std::uint32_t node : nodes) context.cluster.kill(node);
    for (const std::uint32_t node : nodes) {
      // If the start fails, heal() tries again and reports the error.
      if (!context.cluster.start(node).ok()) return "a node failed to restart";
    }
    std::this_thread::sleep_for(
        milliseconds(all ? context.random.between(250, 900) : context.random.between(5, 200)));
  }
  return formatted("{} restarts of {}, {} ms link delay", rounds, all ? "all nodes" : "one node",
                   slow.delay / milliseconds(1));
}

/// Restarts one node after the other, like an upgrade.
std::string rolling_restart(FaultContext& context) {
  for (const std::uint32_t node : shuffled_nodes(context)) {
    if (!stop_cleanly(context, node)) return node_names({node}) + ", which did not exit cleanly";
    // If the start fails, heal() tries again and reports the error.
    if (!context.cluster.start(node).ok()) return "a node failed to restart";
    context.cluster.wait_responsive(node);
  }
  return "all nodes, one after the other";
}

// --- Others --------------------------------------------------------------------------------------

std::string cut_clients(FaultContext& context) {
  context.cut_clients(0.5);
  return "half of the clients";
}

void hand_over(FaultContext& context, std::uint32_t from, std::uint32_t to) {
  static_cast<void>(context.cluster.command(
      {"transfer", std::to_string(to), "--peer", to_string(context.cluster.peer(from))},
      milliseconds(2000)));
}

std::string transfer(FaultContext& context) {
  const Nodes from = leader(context);
  Nodes to = all_except(context, from);
  if (to.empty()) to = from;
  hand_over(context, from.front(), to.front());
  return formatted("{} to {}", node_names(from), node_names({to.front()}));
}

/// Freezes the leader until a successor has served, and then lets it lead again at once. It must
/// not use anything that it remembers from its earlier term.
std::string reelect_leader(FaultContext& context) {
  Cluster& cluster = context.cluster;
  if (cluster.size() < 3) return "skipped: the other nodes cannot elect a leader";
  const std::uint32_t first = leader(context).front();
  std::uint32_t successor = 0;
  cluster.pause(first);
  wait_until(4 * context.election_timeout, [&] {
    successor = cluster.leader(context.election_timeout);
    return successor != 0;
  });
  std::this_thread::sleep_for(milliseconds(context.random.between(100, 400)));
  cluster.resume(first);
  if (successor == 0) return node_names({first}) + ", which had no successor";
  hand_over(context, successor, first);
  return formatted("{} to {} and back", node_names({first}), node_names({successor}));
}

/// Wipes a node's data, and lets the node join again under the same id with --replace.
template <Nodes (*choose)(FaultContext&)>
std::string replace(FaultContext& context) {
  const std::uint32_t node = choose(context).front();
  const Nodes others = all_except(context, {node});
  if (others.empty()) return "skipped: the cluster has only one node";
  context.cluster.wipe(node);
  const Status joined = context.cluster.join(node, others.front(), {"--replace"});
  return node_names({node}) + (joined.ok() ? "" : ": " + joined.error().message);
}

/// Deletes the files of a running node, which must notice this and exit.
std::string delete_data(FaultContext& context) {
  const std::uint32_t node = random_node(context).front();
  if (context.cluster.size() == 1) return "skipped: the cluster has only one node";
  std::error_code error;
  std::filesystem::remove_all(context.cluster.data(node), error);
  context.deleted.insert(node);
  return node_names({node}) + (error ? ": " + error.message() : "");
}

/// Like remove(), but with `ticketd leave`, which also deletes the data.
std::string leave(FaultContext& context) {
  const std::uint32_t node = random_node(context).front();
  if (context.cluster.size() == 1) return "skipped: the cluster has only one node";
  const bool left = context.cluster.leave(node);
  return node_names({node}) + (left ? "" : ", not confirmed");
}

template <Nodes (*choose)(FaultContext&)>
std::string remove(FaultContext& context) {
  const std::uint32_t node = choose(context).front();
  if (context.cluster.size() == 1) return "skipped: the cluster has only one node";
  const bool removed = context.cluster.remove(node);
  return node_names({node}) + (removed ? "" : ", not confirmed");
}

std::vector<Nemesis> with_machine_nemeses(std::vector<Nemesis> nemeses) {
  nemeses.insert(nemeses.end(), machine_nemeses().begin(), machine_nemeses().end());
  return nemeses;
}

/// Wipes a removed node and lets it join again. Does nothing if the node is still a member.
Status rejoin(FaultContext& context, std::uint32_t node) {
  constexpr milliseconds kExitTimeout(5000);
  Cluster& cluster = context.cluster;
  wait_until(kExitTimeout, [&] { return !cluster.running(node); });
  const auto ending = cluster.ending(node);
  if (ending != Cluster::kRemoved && ending != Ending{}) return {};
  cluster.wipe(node);
  return cluster.join(node, all_except(context, {node}).front());
}

/// Returns a failure message that says how the node exited, or "" if the harness killed it.
std::string unexpected_exit(FaultContext& context, std::uint32_t node) {
  const Ending ending = context.cluster.ending(node).value_or(Ending{});
  if (ending == Cluster::kKilled) return "";
  return formatted("node {} exited by itself, {}; see {}", node, describe(ending),
                   context.cluster.log(node).string());
}

Status rejoin_removed(FaultContext& context) {
  for (std::uint32_t node = 1; node <= context.cluster.size(); ++node) {
    if (!context.cluster.removal_requested(node)) continue;
    if (Status rejoined = rejoin(context, node); !rejoined.ok()) return rejoined;
  }
  return {};
}

/// Returns true if a restart is enough to recover the node.
bool needs_only_restart(const FaultContext& context, std::uint32_t node) {
  return !context.cluster.removal_requested(node) && !context.damaged.contains(node) &&
         !context.failing.contains(node) && !context.deleted.contains(node);
}

/// Lets the nodes whose files were deleted join again. Each such node must have noticed the
/// deletion and exited. Adds a failure if it did not.
Status replace_deleted(FaultContext& context, std::vector<std::string>& failures) {
  constexpr std::chrono::seconds kExitTimeout(10);
  Cluster& cluster = context.cluster;
  for (const std::uint32_t node : std::exchange(context.deleted, {})) {
    if (!wait_until(kExitTimeout, [&] { return !cluster.running(node); })) {
      failures.push_back(formatted("node {} keeps running although its files were deleted", node));
    } else if (cluster.ending(node) != Cluster::kDiskFailed) {
      failures.push_back(unexpected_exit(context, node));
    }
    cluster.wipe(node);
    const std::uint32_t contact = all_except(context, {node}).front();
    if (Status joined = cluster.join(node, contact, {"--replace"}); !joined.ok()) return joined;
  }
  return {};
}

template <class Which>
Status start_ended(FaultContext& context, std::vector<std::string>& failures, Which which) {
  for (std::uint32_t node = 1; node <= context.cluster.size(); ++node) {
    if (!which(node) || context.cluster.running(node)) continue;
    if (auto failure = unexpected_exit(context, node); !failure.empty()) {
      failures.push_back(std::move(failure));
    }
    if (Status done = context.cluster.start(node); !done.ok()) return done;
  }
  return {};
}

bool majority_runs(FaultContext& context) {
  std::uint32_t running = 0;
  for (std::uint32_t node = 1; node <= context.cluster.size(); ++node) {
    running += needs_only_restart(context, node) && context.cluster.running(node) ? 1U : 0U;
  }
  return running > context.cluster.size() / 2;
}

}  // namespace

const std::vector<Nemesis>& all_nemeses() {
  static const std::vector<Nemesis> nemeses = with_machine_nemeses({
      {"kill", "A random node is killed.", false, kill<random_node>},
      {"kill-leader", "The leader is killed.", false, kill<leader>},
      {"kill-minority", "A minority of the nodes is killed.", false, kill<minority>},
      {"kill-all", "All nodes are killed.", false, kill<shuffled_nodes>},
      {"restarts", "Nodes are killed and restarted repeatedly.", false, restarts},
      {"rolling-restart", "The nodes restart one by one, as in an upgrade.", false,
       rolling_restart},
      {"kill-voter", "The only node that connects two halves is killed right after it votes.", true,
       kill_voter, true},
      {"pause", "A random node freezes.", false, pause<random_node>},
      {"pause-leader", "The leader freezes.", false, pause<leader>},
      {"pause-minority", "A minority of the nodes freezes.", false, pause<minority>},
      {"pause-all", "All nodes freeze.", false, pause<shuffled_nodes>},
      {"transfer", "The leader is asked to hand over.", false, transfer},
      {"reelect-leader", "The leader freezes until it is replaced, and then leads again.", false,
       reelect_leader},
      {"cut-clients", "Half of the clients lose their connections.", false, cut_clients},
      {"replace", "A node loses its data, and joins again.", false, replace<random_node>},
      {"replace-leader", "The leader loses its data, and joins again.", false, replace<leader>},
      {"remove", "A node is removed, and joins again.", false, remove<random_node>},
      {"remove-leader", "The leader is removed, and joins again.", false, remove<leader>},
      {"leave", "A node leaves the cluster, and joins again.", false, leave},
      {"delete-data", "The files of a running node are deleted.", false, delete_data},
      {"stalled-log", "Nobody reads a node's log messages.", false, stall_log},
      {"left-behind",
       "A node falls so far behind that it needs a snapshot, whose transfer is disrupted.", false,
       leave_behind, true},
      {"partition", "A minority is cut off from the other nodes.", true, partition_halves},
      {"partition-leader", "The leader is cut off from the other nodes.", true, partition_leader},
      {"partition-bridge", "Only one node connects two halves of the cluster.", true,
       partition_bridge},
      {"partition-ring", "Each of five or more nodes reaches only its neighbors in a ring.", true,
       partition_ring},
      {"partition-one-way", "The leader can only send, or only receive.", true, partition_one_way},
      {"partition-flapping",
       "The leader or a minority is cut off and reconnected every 20 to 600 ms.", true,
       partition_flapping},
      {"slow-links", "All links delay packets.", true, slow_links},
      {"lossy-links", "All links lose packets.", true, lossy_links},
      {"narrow-links", "All links have little bandwidth.", true, narrow_links},
      {"bit-flips", "All links corrupt packets.", true, bit_flips},
  });
  return nemeses;
}

const Nemesis* nemesis_named(std::string_view name) {
  const auto found = std::ranges::find(all_nemeses(), name, &Nemesis::name);
  return found == all_nemeses().end() ? nullptr : &*found;
}

Nodes well_nodes(FaultContext& context, const Nemesis& nemesis, Cluster::Clock::time_point begin) {
  Cluster& cluster = context.cluster;
  Nodes nodes = nemesis.needs_network ? context.connected : all_nodes(context);
  std::erase_if(nodes, [&](std::uint32_t node) {
    const NodeShim* const node_shim = cluster.shim(node);
    return !cluster.running_since(node, begin) || cluster.paused(node) ||
           !needs_only_restart(context, node) || (node_shim != nullptr && node_shim->is_faulty());
  });
  return nodes;
}

Status heal(FaultContext& context, std::vector<std::string>& failures,
            const std::function<void()>& healed) {
  constexpr std::chrono::seconds kJoinTimeout(30);
  Cluster& cluster = context.cluster;
  if (Status checked = check_stalled_logs(context, failures); !checked.ok()) return checked;
  if (context.network) context.network->heal();
  context.connected.clear();
  heal_machines(context);
  for (std::uint32_t node = 1; node <= cluster.size(); ++node) cluster.resume(node);
  const auto needs_restart = [&](std::uint32_t node) { return needs_only_restart(context, node); };
  if (Status started = start_ended(context, failures, needs_restart); !started.ok()) return started;
  bool reported = false;
  const auto report_if = [&](bool majority) {
    if (majority && !std::exchange(reported, true)) healed();
  };
  report_if(majority_runs(context));
  if (Status ended = recover_failing(context, failures); !ended.ok()) return ended;
  if (Status replaced = replace_deleted(context, failures); !replaced.ok()) return replaced;
  if (Status joined = rejoin_removed(context); !joined.ok()) return joined;
  if (Status repaired = check_repairs(context, failures); !repaired.ok()) return repaired;
  const auto any = [](std::uint32_t) { return true; };
  if (Status started = start_ended(context, failures, any); !started.ok()) return started;
  report_if(true);
  // All nodes must be voters before the next fault. Otherwise that fault could leave too few nodes
  // for a majority.
  if (Status all = cluster.wait_all_voters(kJoinTimeout); !all.ok()) {
    failures.push_back(all.error().message);
  } else if (Status token = cluster.set_peer_tls(tls::Mode::kRequire); !token.ok()) {
    return token;
  }
  check_left_behind(context, failures);
  for (std::string& each : std::exchange(context.failures, {})) {
    failures.push_back(std::move(each));
  }
  return {};
}

}  // namespace ticketd::jepsen
