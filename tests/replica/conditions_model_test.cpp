// Conditions that keep the cluster from issuing numbers or from upgrading. Each may hold for
// several members at once, and ends at each of them in its own way and at its own time.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/random.h"
#include "tests/replica/cluster.h"
#include "tests/seed.h"

namespace ticketd::replica::testing {
namespace {

/// Three voters and a learner, two of which are short of space.
class TwoMembersAffected : Cluster {
 public:
  TwoMembersAffected() {
    bootstrap(1);
    for (std::uint64_t id = 2; id <= kLearner; ++id) REQUIRE(join(id, false, id == kLearner));
  }

  void try_all_pairs() {
    for (const Ending ending : {Ending::kRepair, Ending::kDeath, Ending::kRemoval}) {
      for (std::uint64_t first = 1; first <= kLearner; ++first) {
        for (std::uint64_t second = 1; second <= kLearner; ++second) {
          INFO("ending ", static_cast<int>(ending), " at ", first, ", then a repair at ", second);
          for (std::uint64_t leader = 1; leader < kLearner && first != second; ++leader) {
            CAPTURE(leader);
            ask(await_leader(), net::TransferCall{raft::NodeId(leader)});
            try_pair(ending, first, second);
          }
        }
      }
    }
  }

 private:
  enum class Ending { kRepair, kDeath, kRemoval };
  static constexpr std::uint64_t kLearner = 4;

  void try_pair(Ending ending, std::uint64_t first, std::uint64_t second) {
    affected_ = {first, second};
    check();
    if (ending == Ending::kRemoval) {
      REQUIRE(world.run_until([&] {
        const net::Reply reply = ask(await_leader(), net::RemoveCall{raft::NodeId(first), {}});
        world.run_for(kSecond / 4);  // a leader first hands over
        return std::holds_alternative<net::DoneReply>(reply);
      }));
    }
    if (ending != Ending::kRepair) crash(first);
    affected_.erase(first);
    check();
    affected_.clear();
    check();
    if (ending == Ending::kDeath) restart(first);
    if (ending == Ending::kRemoval) REQUIRE(join(first, false, first == kLearner));
  }

  void check() {
    constexpr raft::Micros kNoticed = 3 * kSecond / 2;
    const auto well = std::ranges::count_if(nodes, [this](const auto& each) {
      const auto& [id, node] = each;
      return id != kLearner && node.replica != nullptr && !affected_.contains(id);
    });
    for (auto& [id, node] : nodes) {
      if (node.replica == nullptr) continue;
      store::SpaceReport& space = node.disk->space_report();
      (id % 2 == 0 ? space.low : space.full) = affected_.contains(id);
    }
    world.run_for(kNoticed + kSecond / 2);
    REQUIRE(std::holds_alternative<ticket::Done>(take(await_leader())) == (well >= 2));
  }

  std::set<std::uint64_t> affected_;
};

TEST_CASE("no numbers are issued exactly as long as no majority has space") {
  TwoMembersAffected().try_all_pairs();
}

enum class Obstacle { kOldRelease, kLowSpace, kDeath };

/// Members 2 and 3 prevent a new log format, until each is repaired or removed.
void check_upgrade(Random& random, const std::map<std::uint64_t, Obstacle>& obstacles) {
  Cluster cluster;
  const bool is_automatic = random.chance(1, 2);
  if (is_automatic) cluster.upgrade_after = 3 * kSecond;
  cluster.bootstrap(1, kPreviousFormat);
  for (const auto& [id, obstacle] : obstacles) {
    if (obstacle == Obstacle::kOldRelease) cluster.reads[id] = kPreviousFormat;
  }
  for (std::uint64_t id = 2; id <= 5; ++id) REQUIRE(cluster.join(id));
  cluster.world.run_for(kSecond / 2);
  for (const auto& [id, obstacle] : obstacles) {
    cluster.at(id).disk->space_report().low = obstacle == Obstacle::kLowSpace;
    if (obstacle == Obstacle::kDeath) cluster.crash(id);
  }
  const auto upgrades = [&] {
    cluster.world.run_for((is_automatic ? 4 : 1) * kSecond);
    if (!is_automatic) cluster.ask(1, net::UpgradeCall{});
    return cluster.at(1).replica->log_format() == raft::kNewestLogFormat;
  };
  const std::uint64_t first = random.between(2, 3);
  for (const std::uint64_t id : {first, 5 - first}) {
    REQUIRE_FALSE(upgrades());
    const bool is_removed = random.chance(1, 3);
    if (is_removed) cluster.ask(1, net::RemoveCall{raft::NodeId(id), {}});
    cluster.crash(id);
    cluster.reads.erase(id);
    if (!is_removed) cluster.restart(id);
  }
  REQUIRE(upgrades());
}

TEST_CASE("a new log format is activated once the last obstacle is gone, and no sooner") {
  Random random(test_seed());
  for (int history = 0; history < 18; ++history) {
    CAPTURE(history);
    check_upgrade(random, {{2, static_cast<Obstacle>(history % 3)},
                           {3, static_cast<Obstacle>(history / 3 % 3)}});
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
