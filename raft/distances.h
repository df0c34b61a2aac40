// What a raft::Node is told about the network between the members.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "raft/types.h"

namespace ticketd::raft {

/// Distances only decide how long a node waits, and the order of candidates. Safety does not depend
/// on them, so they may be outdated, and members may disagree.
struct Distances {
  /// A voter with this rank or a higher one is not expected to win an election.
  static constexpr std::uint8_t kUnfit = 16;

  struct To {
    MemberId member;
    Micros round_trip = 0;
    /// A voter with a lower rank makes a better leader.
    std::uint8_t rank = 0;
  };

  /// Includes this node, for its rank.
  std::vector<To> members{};
  /// The round trip within which this node reaches both its leader and a majority.
  Micros reach = 0;

  To to(MemberId member) const {
    const auto found = std::ranges::find(members, member, &To::member);
    return found == members.end() ? To{member} : *found;
  }
  bool precedes(MemberId one, MemberId other) const {
    return std::pair(to(one).rank, one) < std::pair(to(other).rank, other);
  }
};

}  // namespace ticketd::raft
