// Two sites, for short, fixed histories.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <set>

#include "replica/members/lineage.h"
#include "tests/replica/sites.h"

namespace ticketd::replica::testing {

struct FenceSites : Sites {
  using Sites::Sites;

  /// Recovers the learner, which cannot reach the old site until the network is healed.
  std::uint64_t recover_learner(const Forward& forward = {}) {
    const std::uint64_t copy = recover(kLearner, forward);
    isolate(copy);
    restart(kLearner);
    REQUIRE(resume(copy));
    return copy;
  }
  /// Returns what the nodes of the cluster have stopped, once they have exchanged reports.
  fence::Stop stop_of(std::uint64_t cluster) {
    world.run_for(4 * kSecond);
    std::set<fence::Stop> stops;
    for (const std::uint64_t id : nodes_of(cluster)) {
      if (responds(id)) stops.insert(fence(id).stop());
    }
    REQUIRE(stops.size() == 1);
    return *stops.begin();
  }
  fence::Mark mark(std::uint64_t id) { return fence(id).report().mark.value(); }
  std::uint64_t old_follower() { return leader_of(kOld) % 3 + 1; }

  /// The id of a cluster with the same origin, which has no nodes.
  const std::uint64_t relative = successor_of(kOld);
};

}  // namespace ticketd::replica::testing
