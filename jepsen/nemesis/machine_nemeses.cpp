#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <thread>

#include "base/text/format.h"
#include "jepsen/nemesis/choose.h"
#include "jepsen/nemesis/nemeses.h"

namespace ticketd::jepsen {

namespace {

using std::chrono::milliseconds;

// --- Disks ---------------------------------------------------------------------------------------

/// Makes syncs slow. More data is then unsynced at any moment, so a power cut reveals
/// acknowledgements that were sent too early.
void slow_down(FaultContext& context, const Nodes& nodes) {
  const milliseconds delay(context.random.between(20, 200));
  for (const std::uint32_t node : nodes) context.cluster.shim(node)->slow_syncs(delay);
  std::this_thread::sleep_for(delay * 3);
}

std::string cut_power(FaultContext& context, const Nodes& nodes) {
  for (const std::uint32_t node : nodes) context.cluster.kill(node);
  std::string text = node_names(nodes);
  for (const std::uint32_t node : nodes) {
    const auto lost = context.cluster.shim(node)->cut_power(context.random);
    text += "; " + (lost.ok() ? describe(*lost) : lost.error().message);
  }
  return text;
}

/// Cuts the power of some or all nodes at the same moment. Acknowledged writes must survive, even
/// if all nodes lose power and the former leader restarts last.
std::string power_cut(FaultContext& context) {
  const bool all = context.random.chance(1, 2);
  const Nodes last = leader(context), followers = all_except(context, last);
  if (context.random.chance(3, 4)) slow_down(context, followers);
  if (!all) return cut_power(context, random_nodes(context));
  const std::string text = cut_power(context, shuffled_nodes(context));
  for (const std::uint32_t node : followers) {
    context.cluster.shim(node)->heal();
    // If the start fails, heal() tries again and reports the error.
    if (!context.cluster.start(node).ok()) return text + "; a node failed to restart";
  }
  return formatted("{}; {} restarts last", text, node_names(last));
}

std::string disk_full(FaultContext& context) {
  const Nodes nodes = random_nodes(context);
  for (const std::uint32_t node : nodes) context.cluster.shim(node)->fail(shim::kGrow, ENOSPC);
  return node_names(nodes);
}

/// Makes the node's disk fail after a random number of successful calls, so that the failure can
/// hit any of the node's operations.
std::string fail_disk(FaultContext& context, std::uint32_t node, shim::Operations operations,
                      std::int64_t failures = -1) {
  constexpr std::uint64_t kPassesMax = 50;
  NodeShim& node_shim = *context.cluster.shim(node);
  const std::uint64_t passes = context.random.below(kPassesMax);
  context.failing[node] = node_shim.failed();
  node_shim.fail(operations, EIO, passes, failures);
  return formatted("{} after {} calls", node_names(Nodes{node}), passes);
}

std::string io_error(FaultContext& context) {
  return fail_disk(context, random_node(context).front(), shim::kWrite | shim::kSync);
}

/// Fails a single fsync. As on Linux, a retry would succeed without making the lost data durable.
std::string fsync_error(FaultContext& context) {
  return fail_disk(context, random_node(context).front(), shim::kSync, 1);
}

/// Makes the disk fail on a node that runs with low durability. recover_failing() then discards the
/// unflushed data, which simulates remounting the file system without a reboot.
std::string remount(FaultContext& context) {
  const std::uint32_t node = random_node(context).front();
  if (!stop_cleanly(context, node)) return node_names(Nodes{node}) + ", which did not exit cleanly";
  // If the start fails, heal() tries again and reports the error.
  if (!context.cluster.start(node, {"--durability", "low"}).ok()) return "a node failed to restart";
  context.low_durability.insert(node);
  context.cluster.wait_responsive(node);
  std::this_thread::sleep_for(milliseconds(context.random.between(50, 500)));
  return fail_disk(context, node, shim::kWrite | shim::kSync);
}

std::string slow_disk(FaultContext& context) {
  const Nodes nodes = random_nodes(context);
  const milliseconds delay(context.random.between(1, 200));
  for (const std::uint32_t node : nodes) context.cluster.shim(node)->slow_syncs(delay);
  return formatted("{}, {} ms", node_names(nodes), delay.count());
}

std::string hung_disk(FaultContext& context) {
  const Nodes nodes = context.random.chance(1, 2) ? leader(context) : minority(context);
  for (const std::uint32_t node : nodes) context.cluster.shim(node)->hang();
  return node_names(nodes);
}

std::string bit_rot(FaultContext& context) { return damage_node(context, true); }
std::string damage(FaultContext& context) { return damage_node(context, false); }

// --- Clocks --------------------------------------------------------------------------------------

/// Returns a random offset between -`most` and `most`.
NodeShim::Nanoseconds random_offset(Random& random, NodeShim::Nanoseconds most) {
  const NodeShim::Nanoseconds by(random.between(1, static_cast<std::uint64_t>(most.count())));
  return random.chance(1, 2) ? by : -by;
}

std::string clock_jump(FaultContext& context) {
  const Nodes nodes = random_nodes(context);
  for (const std::uint32_t node : nodes) {
    NodeShim& node_shim = *context.cluster.shim(node);
    node_shim.jump_real(random_offset(context.random, std::chrono::hours(24 * 365)));
    node_shim.jump_monotonic(milliseconds(context.random.between(1, 30'000)));
  }
  return node_names(nodes);
}

/// Sets the time of day back on these nodes, and a little later forward. Their clocks agree with
/// each other throughout. Healing sets them back again.
std::string swing_clocks(FaultContext& context, const Nodes& nodes) {
  // Voters would not outvote a difference of a few seconds.
  const std::chrono::minutes back(context.random.between(1, 6'000)),
      ahead(context.random.between(1, 6'000));
  for (const std::uint32_t node : nodes) context.cluster.shim(node)->jump_real(-back);
  std::this_thread::sleep_for(context.election_timeout);
  for (const std::uint32_t node : nodes) context.cluster.shim(node)->jump_real(back + ahead);
  return formatted("{}; {} min behind, then {} min ahead", node_names(nodes), back.count(),
                   ahead.count());
}

std::string clock_leader(FaultContext& context) {
  if (context.cluster.size() < 3) return "skipped: no majority would outvote the leader";
  return swing_clocks(context, leader(context));
}

std::string clock_all(FaultContext& context) { return swing_clocks(context, all_nodes(context)); }

std::string clock_strobe(FaultContext& context) {
  const Nodes nodes = random_nodes(context);
  const milliseconds period(context.random.between(1, 300));
  for (const std::uint32_t node : nodes) {
    context.cluster.shim(node)->strobe(random_offset(context.random, std::chrono::seconds(60)),
                                       period);
  }
  return formatted("{}, every {} ms", node_names(nodes), period.count());
}

std::string clock_drift(FaultContext& context) {
  const Nodes nodes = random_nodes(context);
  std::string text;
  for (const std::uint32_t node : nodes) {
    const std::uint64_t percent = context.random.between(50, 200);
    context.cluster.shim(node)->drift(static_cast<std::int64_t>(percent) * 10'000);
    text += formatted("{}{} at {} %", text.empty() ? "" : ", ", node_names(Nodes{node}), percent);
  }
  return text;
}

}  // namespace

const std::vector<Nemesis>& machine_nemeses() {
  static const std::vector<Nemesis> nemeses = {
      {"power-cut", "Nodes lose power, and some of their unflushed writes.", false, power_cut,
       true},
      {"disk-full", "The disks of one or more nodes are full.", false, disk_full, true},
      {"io-error", "All writes and flushes of a node fail.", false, io_error, true},
      {"fsync-error", "A single flush of a node fails.", false, fsync_error, true},
      {"remount", "The disk of a node with low durability fails, and loses unflushed writes.",
       false, remount, true},
      {"slow-disk", "Flushes take up to 200 ms longer.", false, slow_disk, true},
      {"hung-disk", "Writes to a disk hang.", false, hung_disk, true},
      {"bit-rot", "A file of a stopped node is corrupted.", false, bit_rot, true},
      {"damage", "A file of a running node is corrupted.", false, damage, true},
      {"clock-jump", "Clocks jump to a wrong time.", false, clock_jump, true},
      {"clock-leader", "The leader's time of day jumps back, and then ahead.", false, clock_leader,
       true},
      {"clock-all", "The time of day jumps back on all nodes, and then ahead.", false, clock_all,
       true},
      {"clock-strobe", "Clocks jump back and forth.", false, clock_strobe, true},
      {"clock-drift", "Clocks run too slow or too fast.", false, clock_drift, true},
      {"bad-repair", "A node gets a bad disk or too little processor time during its repair.",
       false, disturb_repair, true},
  };
  return nemeses;
}

void heal_machines(FaultContext& context) {
  for (std::uint32_t node = 1; node <= context.cluster.size(); ++node) {
    if (NodeShim* const node_shim = context.cluster.shim(node)) node_shim->heal();
  }
}

Status recover_failing(FaultContext& context, std::vector<std::string>& failures) {
  constexpr std::chrono::seconds kExitTimeout(10);
  Cluster& cluster = context.cluster;
  for (const auto& [node, failed_before] : std::exchange(context.failing, {})) {
    NodeShim& node_shim = *cluster.shim(node);
    const bool low_durability = context.low_durability.erase(node) > 0;
    // A node survives a failure to write the file `member`, which holds no acknowledged data.
    const bool harmless = node_shim.failed() == failed_before + 1 && cluster.status(node) &&
                          file_text(cluster.log(node), context.log_read[node])
                                  .find("may be unable to repair itself") != std::string::npos;
    if (node_shim.failed() == failed_before || harmless) {
      // Restore the node's usual durability. With low durability, a later power cut could lose
      // acknowledged writes.
      if (low_durability && stop_cleanly(context, node)) {
        if (Status started = cluster.start(node); !started.ok()) return started;
      }
      continue;
    }
    if (!wait_until(kExitTimeout, [&] { return !cluster.running(node); })) {
      failures.push_back(formatted("node {} keeps running although its disk failed", node));
    }
    if (cluster.running(node) || cluster.ending(node) != Cluster::kDiskFailed) continue;
    if (const auto lost = node_shim.cut_power(context.random); !lost.ok()) return lost.error();
    if (Status started = cluster.start(node); !started.ok()) return started;
  }
  return {};
}

}  // namespace ticketd::jepsen
