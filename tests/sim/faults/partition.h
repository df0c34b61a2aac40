// Shapes of network partitions, as lists of links to cut.
#pragma once

#include <cstdint>
#include <vector>

#include "base/random.h"

namespace ticketd::sim {

/// One direction of a link. Everything that `from` sends to `to` is lost.
struct Cut {
  std::uint32_t from = 0, to = 0;
};
using Cuts = std::vector<Cut>;

/// Separates `left` from `right`. If `one_way`, only messages from left to right are lost.
Cuts cuts_between(const std::vector<std::uint32_t>& left, const std::vector<std::uint32_t>& right,
                  bool one_way);

/// Returns the cuts that turn the network into a ring, or no cuts for fewer than 3 nodes. Each node
/// reaches just enough nodes to form a majority, and neighboring nodes reach different majorities.
/// With 3, 7, 11, ... nodes, the links cannot be divided evenly, so one node gets an extra link.
/// (With 3 nodes, this leaves one node in the middle that reaches both others.)
Cuts ring(const std::vector<std::uint32_t>& nodes);

/// Draws one of three kinds of partition: the first node is isolated, the nodes are split into two
/// groups, or the nodes form a ring. The first two kinds may be one-way, and two groups may be
/// bridged by one node. Requires at least two nodes. The result is never empty.
Cuts draw_partition(Random& random, std::vector<std::uint32_t> nodes);

}  // namespace ticketd::sim
