// Chooses the nodes that a fault affects.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "jepsen/nemesis/nemesis.h"

namespace ticketd::jepsen {

using Nodes = std::vector<std::uint32_t>;

Nodes all_nodes(const FaultContext& context);
/// Returns all nodes in random order.
Nodes shuffled_nodes(FaultContext& context);
/// Returns a random minority of the nodes that is as large as possible, but never empty.
Nodes minority(FaultContext& context);
Nodes random_node(FaultContext& context);
/// Returns randomly chosen nodes: at least one, and possibly all.
Nodes random_nodes(FaultContext& context);
/// Returns the leader, or a random node if there is none.
Nodes leader(FaultContext& context);
/// Returns all nodes except `some`, in random order.
Nodes all_except(FaultContext& context, const Nodes& some);

bool all_running(FaultContext& context);

/// Stops the node. If the node does not exit with code 0, records a failure and returns false.
bool stop_cleanly(FaultContext& context, std::uint32_t node);

/// Returns text such as "node 1, node 3".
std::string node_names(const Nodes& nodes);

}  // namespace ticketd::jepsen
