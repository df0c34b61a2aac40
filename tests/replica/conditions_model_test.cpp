// Conditions that keep the cluster from issuing numbers or from upgrading. Each may hold for
// several members at once, and ends at each of them in its own way and at its own time.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "replica/members/lineage.h"
#include "tests/replica/cluster.h"
#include "tests/seed.h"

namespace ticketd::replica::testing {
namespace {

constexpr std::uint64_t kEarlierCluster = 1234;

/// A condition that matters at voters only.
struct VoterCondition {
  /// Called twice a second for each running member.
  std::function<void(Cluster::Node&, bool holds)> impose;
  /// The longest time for which the condition counts after it has ended.
  raft::Micros after_end = 0;
  /// True if the cluster goes on while two of the voters run and are not affected.
  bool spares_majority = false;
};

/// Three voters and a learner, two of which have the condition.
class TwoMembersAffected : Cluster {
 public:
  explicit TwoMembersAffected(VoterCondition condition) : condition_(std::move(condition)) {
    cluster_id = successor_of(kEarlierCluster);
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
    check_after(0);
    if (ending == Ending::kRemoval) {
      REQUIRE(world.run_until([&] {
        const net::Reply reply = ask(await_leader(), net::RemoveCall{raft::NodeId(first), {}});
        world.run_for(kSecond / 4);  // a leader first hands over
        return std::holds_alternative<net::DoneReply>(reply);
      }));
    }
    if (ending != Ending::kRepair) crash(first);
    affected_.erase(first);
    check_after(ending == Ending::kRepair ? condition_.after_end : 0);
    affected_.clear();
    check_after(condition_.after_end);
    if (ending == Ending::kDeath) restart(first);
    if (ending == Ending::kRemoval) REQUIRE(join(first, false, first == kLearner));
  }

  /// An affected voter counts all the time. The other members may count for up to `grace`.
  void check_after(raft::Micros grace) {
    constexpr raft::Micros kNoticed = 3 * kSecond / 2;
    const auto well = std::ranges::count_if(nodes, [this](const auto& each) {
      const auto& [id, node] = each;
      return id != kLearner && node.replica != nullptr && !affected_.contains(id);
    });
    const bool must_fail =
        condition_.spares_majority ? well < 2 : affected_.size() > affected_.count(kLearner);
    for (raft::Micros passed = 0; passed <= grace + kNoticed; passed += kSecond / 2) {
      for (auto& [id, node] : nodes) {
        if (node.replica != nullptr) condition_.impose(node, affected_.contains(id));
      }
      world.run_for(kSecond / 2);
      if (passed < kNoticed + (must_fail ? 0 : grace)) continue;
      REQUIRE(std::holds_alternative<ticket::Done>(take(await_leader())) != must_fail);
    }
  }

  const VoterCondition condition_;
  std::set<std::uint64_t> affected_;
};

TEST_CASE("no numbers are issued exactly as long as no majority has space") {
  const auto impose = [](Cluster::Node& node, bool holds) {
    store::SpaceReport& space = node.disk->space_report();
    (node.durable->identity.node.value % 2 == 0 ? space.low : space.full) = holds;
  };
  TwoMembersAffected({.impose = impose, .spares_majority = true}).try_all_pairs();
}

TEST_CASE("no numbers are issued exactly as long as any voter hears from an earlier cluster") {
  const auto impose = [](Cluster::Node& node, bool holds) {
    Peers& peers = node.replica->peers();
    if (holds) peers.told_of_other_cluster(kEarlierCluster, raft::NodeId(9), "old" + node.address);
  };
  TwoMembersAffected({.impose = impose, .after_end = 5 * kSecond}).try_all_pairs();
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

TEST_CASE("the advice about other clusters covers exactly the members that were heard recently") {
  constexpr raft::Micros kCounts = 10;
  const std::uint64_t earlier = kEarlierCluster, own = successor_of(earlier),
                      later = successor_of(own);
  Random random(test_seed());
  OldMembers members(own, kCounts);
  std::map<std::string, std::pair<raft::Time, std::uint64_t>> heard;
  raft::Time now(0);
  for (std::uint64_t step = 0; step < 5'000; ++step, now = now + random.below(6)) {
    // There are more addresses in all than a node can remember at once.
    const std::string address = "host" + std::to_string(step / 200 * 4 + random.below(4)) + ":1";
    const std::uint64_t cluster = std::vector{earlier, earlier, later, own + 1}[random.below(4)];
    if (members.heard(cluster, raft::NodeId(1), address, now)) heard[address] = {now, cluster};
    now = now + random.below(3);
    std::erase_if(heard, [&](const auto& each) { return now - each.second.first >= kCounts; });
    const std::string advice = members.present(now);
    bool has_later = false;
    for (const auto& [name, last] : heard) {
      REQUIRE(advice.find(name) != std::string::npos);
      has_later = has_later || last.second == later;
    }
    REQUIRE(std::ranges::count(advice, ':') == (heard.empty() ? 0 : std::ssize(heard) + 1));
    REQUIRE((advice.find("ticketd drop") != std::string::npos) == (!heard.empty() && !has_later));
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
