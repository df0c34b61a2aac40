// Declares the faults that are implemented outside nemesis.cpp, and their recovery functions.
// nemesis.cpp has the remaining faults and the table of all faults.
#pragma once

#include <string>
#include <vector>

#include "jepsen/nemesis/nemesis.h"

namespace ticketd::jepsen {

// --- machine_nemeses.cpp: disks and clocks. Nodes must preload the shim --------------------------

const std::vector<Nemesis>& machine_nemeses();

/// Repairs the disks and clocks of all nodes.
void heal_machines(FaultContext& context);

/// Restarts the nodes whose disks failed, after discarding part of their unsynced data. Adds a
/// failure for each node that kept running with a failed disk.
Status recover_failing(FaultContext& context, std::vector<std::string>& failures);

// --- damage_nemesis.cpp: a disk that returns something that it was not given ---------------------

/// Damages a file of one node, or makes a read fail. If `stopped`, the node is down meanwhile.
/// Otherwise it is usually the leader, and has often just started, so that its reads are cold.
std::string damage_node(FaultContext& context, bool stopped);

/// Damages a node. When its repair has made it a member or a voter again, its disk hangs, or is
/// slow or full, or the node is starved. Other nodes are paused, so that a bare majority is well.
std::string disturb_repair(FaultContext& context);

/// Damages a snapshot file of the receiver or of a sender.
std::string damage_snapshot(FaultContext& context, std::uint32_t receiver);

/// Waits until damaged nodes are intact. Adds a failure if they are not, or if another node has
/// tried to repair itself. Replaces a node only if it has exited instead of a fourth repair.
Status check_repairs(FaultContext& context, std::vector<std::string>& failures);

// --- log_nemesis.cpp: a node whose log blocks ----------------------------------------------------

/// Restarts a node with a full pipe as its log, so that even writing the first line blocks.
std::string stall_log(FaultContext& context);

/// Checks the nodes whose logging is blocked. Adds a failure if such a node does not serve requests
/// or does not stop cleanly. Restarts these nodes with their usual log files.
Status check_stalled_logs(FaultContext& context, std::vector<std::string>& failures);

// --- snapshot_nemesis.cpp: a node that needs a snapshot ------------------------------------------

/// Kills a node, and fills the logs of the others until they have compacted the entries that the
/// killed node is missing. Then restarts the node, and injects a few faults while it receives and
/// installs a snapshot.
std::string leave_behind(FaultContext& context);

/// Adds a failure if a node that leave_behind() killed does not install a snapshot. Requires that
/// all faults have ended.
void check_left_behind(FaultContext& context, std::vector<std::string>& failures);

// --- voter_nemesis.cpp: a voter that dies as soon as it has voted --------------------------------

/// Tests that a node remembers its vote across a crash:
/// 1. The leader restarts as the only link between two halves of the cluster, so it casts the
///    deciding vote. The disks of the second half hang. This holds back that half's vote requests,
///    because a candidate must first make its own vote durable.
/// 2. As soon as the voter has voted for the first half, it is killed and restarted.
/// 3. The disks recover, and the second half asks the voter for its vote in the same term.
/// A voter that forgot its vote votes again, and the term ends up with two leaders.
///
/// Runs several elections, because the test only works if both halves campaign at about the same
/// time. Random kills do not produce this situation, because killing the voter also drops the vote
/// requests on its connections. Requires the network and the shim.
std::string kill_voter(FaultContext& context);

}  // namespace ticketd::jepsen
