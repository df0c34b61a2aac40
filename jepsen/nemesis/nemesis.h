// The faults that a run injects into its cluster.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "jepsen/cluster/cluster.h"
#include "jepsen/cluster/descriptor.h"
#include "jepsen/cluster/network.h"

namespace ticketd::jepsen {

/// The cluster that faults act on, and a record of the damage that heal() must repair.
struct FaultContext {
  Cluster& cluster;
  /// Null on the loopback.
  Network* network;
  /// Breaks the connections of randomly chosen clients. The argument is the probability that a
  /// client is chosen.
  std::function<void(double)> cut_clients;
  Random& random;
  /// Maps each node with a failing disk to the value of NodeShim::failed() before the fault.
  std::map<std::uint32_t, std::uint64_t> failing = {};
  /// Nodes whose files were damaged, each with true if it has had all its repairs for the day.
  std::map<std::uint32_t, bool> damaged = {};
  /// Number of bytes of each node's log that heal() has read.
  std::map<std::uint32_t, std::uint64_t> log_read = {};
  /// What became of the damaged node, for the report. Set by heal().
  std::string outcome = {};
  /// Nodes whose files were deleted while they were running.
  std::set<std::uint32_t> deleted = {};
  /// Nodes that run with low durability.
  std::set<std::uint32_t> low_durability = {};
  /// Nodes whose logging blocks, because the log is a full pipe. The descriptor keeps that pipe
  /// open.
  std::map<std::uint32_t, Descriptor> stalled_logs = {};
  /// The nodes that leave_behind() killed, each with a log index that the other nodes have
  /// compacted. The killed node can get past that index only by installing a snapshot.
  std::map<std::uint32_t, std::uint64_t> left_behind = {};
  /// During a fault of the network: the nodes whose links to each other and to the clients work.
  std::vector<std::uint32_t> connected = {};
  /// Failures that were noticed during a fault. heal() returns them.
  std::vector<std::string> failures = {};
  /// Election timeout of the nodes.
  std::chrono::milliseconds election_timeout{500};
};

/// A kind of fault. heal() ends the faults of all kinds.
struct Nemesis {
  std::string_view name;
  /// One sentence that explains the name to readers of a report.
  std::string_view meaning;
  bool needs_network;
  /// Injects the fault. Returns a description of what it affected.
  std::string (*inject)(FaultContext& context);
  /// True if every node must preload the shim (Cluster::shim).
  bool needs_shim = false;
};

const std::vector<Nemesis>& all_nemeses();
/// Returns the fault with this name, or null if there is none.
const Nemesis* nemesis_named(std::string_view name);

/// Returns the nodes that a fault has spared since `begin`. Call this after its injection.
std::vector<std::uint32_t> well_nodes(FaultContext& context, const Nemesis& nemesis,
                                      Cluster::Clock::time_point begin);

/// Ends all faults, and waits until all nodes are running voters. Calls `healed` once, as soon as a
/// majority is running and all links, disks and clocks work. Adds a failure for each node that
/// exited unexpectedly, and for each node that should have exited but did not. Also adds a failure
/// if some node does not become a voter.
Status heal(FaultContext& context, std::vector<std::string>& failures,
            const std::function<void()>& healed);

}  // namespace ticketd::jepsen
