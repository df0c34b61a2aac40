// Races of two and three clusters with the same data. These properties hold for ids, locks and
// series:
//
//   known  No leader proposes a number that it knows another cluster to have issued (Ledger).
//   kept   A cluster continues above the numbers that its recovery or its `keep` has read. After a
//          `keep`, the other cluster issues nothing.
//   stored `keep` trusts the other cluster's fence only if a majority has it on disk (KeepRun).
//
// And once the faults have ended:
//
//   one    Of two clusters that meet, at most one issues.
//   quiet  The only copy goes on if the old cluster has no change that it lacks. After a jump to
//          the clock, its ids and locks always go on.
//   stays  A cluster that has stopped stays so when the others vanish and it restarts.
//   way    `keep` on a cluster that has stopped makes it issue.
//
// TICKETD_RACES is the number of seeds. To repeat one, set TICKETD_TEST_SEED=N TICKETD_RACES=1.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>

#include "tests/replica/two_clusters_race.h"
#include "tests/seed.h"

namespace ticketd::replica::testing {
namespace {

/// Longer than a late message, an election and a search together.
constexpr raft::Micros kSettleTime = 9 * kSecond;

class CheckedRace : Race {
 public:
  using Race::Race;

  void run() {
    run_events();
    end_events();
    check_one(kSettleTime);
    check_quiet();
    if (random_.chance(1, 2)) check_stays();
    if (random_.chance(1, 2)) keep_at_once();
    check_way();
    if (random_.chance(1, 2)) check_stays();
    run_for(0);
  }

 private:
  /// Asks all clusters at the same instant, before a take could fence the others.
  void ask_all(const std::set<Kind>& kinds) {
    std::size_t open = 0;
    for (const auto& [cluster, site] : clusters_) {
      for (const Kind kind : kinds) {
        issuing_[cluster].erase(kind);
        for (const std::uint64_t id : sites_.leaders_of(cluster)) {
          ++open;
          ledger_.request(id, kind, [&, kind, cluster](std::optional<std::uint64_t> number) {
            --open;
            if (number) issuing_[cluster].insert(kind);
          });
        }
      }
    }
    REQUIRE(sites_.world.run_until([&] { return open == 0; }));
  }

  void find_issuing() {
    ask_all({Kind::kId, Kind::kNamedId, Kind::kLock});
    for (const auto& [cluster, site] : clusters_) resume(cluster);
    run_for(kSecond / 50);
    ask_all({Kind::kInvoice});
    for (const auto& [cluster, kinds] : issuing_) {
      std::string names;
      for (const Kind kind : kinds) names += (names.empty() ? "" : ", ") + to_string(kind);
      note(name_of_cluster(cluster) + " issues: " + (names.empty() ? "nothing" : names));
    }
  }

  bool has_leader(std::uint64_t cluster) { return !sites_.leaders_of(cluster).empty(); }

  void check_one(raft::Micros settle_time) {
    ledger_.forget_meetings();
    run_for(settle_time);
    find_issuing();
    for (const auto& [cluster, site] : clusters_) {
      const bool has_majority = site.lost_nodes <= (cluster == Sites::kOld ? 1 : 0);
      if (has_majority && !has_leader(cluster)) {
        violate("way: " + name_of_cluster(cluster) + " has no leader");
      }
      for (const auto& [other, kinds] : issuing_) {
        if (other == cluster || kinds.empty() || issuing_[cluster].empty()) continue;
        // The first node of a copy knows the old addresses. Other clusters may never meet.
        const bool must_meet = other == site.parent && other == Sites::kOld && has_majority;
        if (!must_meet && !ledger_.have_met(cluster, other)) continue;
        violate("one: both " + name_of_cluster(cluster) + " and " + name_of_cluster(other) +
                " issue");
      }
    }
  }

  void check_quiet() {
    const auto& [copy, site] = *clusters_.rbegin();
    if (clusters_.size() > 2 || keeps_ > 0 || !has_leader(copy)) return;
    const std::size_t expected = ledger_.has_all_changes(copy, Sites::kOld) ? kKinds.size()
                                 : site.has_jumped                          ? kKinds.size() - 1
                                                                            : 0;
    if (issuing_[copy].size() < expected) violate("quiet: the copy has stopped");
  }

  void check_stays() {
    note("all clusters are cut off, and restart");
    const auto before = issuing_;
    std::set<std::uint64_t> with_leader;
    for (const auto& [cluster, site] : clusters_) {
      if (has_leader(cluster)) with_leader.insert(cluster);
      sites_.isolate(cluster);
    }
    sites_.crash_all();
    for (const auto& [id, node] : sites_.nodes) start(id);
    run_for(4 * kSecond);
    find_issuing();
    for (const std::uint64_t cluster : with_leader) {
      if (std::ranges::includes(before.at(cluster), issuing_[cluster])) continue;
      violate("stays: " + name_of_cluster(cluster) + " issues again");
    }
    note("heal");
    sites_.network.heal();
    check_one(3 * kSecond);
  }

  /// No client moves a mark here, so only the entries of the commands can fence the other side.
  void keep_at_once() {
    std::vector<KeepRun*> runs;
    runs.reserve(clusters_.size());
    for (const auto& [cluster, site] : clusters_) {
      runs.push_back(&keep(cluster, random_.chance(1, 2), true));
    }
    for (KeepRun* run : runs) run->wait();
    check_one(3 * kSecond);
  }

  void take_ids_during(const KeepRun& run) {
    for (int round = 0; round < 50 && !run.has_ended(); ++round) {
      for (const auto& [cluster, site] : clusters_) {
        for (const std::uint64_t id : sites_.leaders_of(cluster)) {
          ledger_.request(id, Kind::kId, [](std::optional<std::uint64_t>) {});
        }
      }
      run_for(2'000);
    }
  }

  void check_way() {
    std::vector<std::uint64_t> stopped;
    bool are_all_up = true;
    for (const auto& [cluster, kinds] : issuing_) {
      are_all_up = are_all_up && has_leader(cluster);
      if (has_leader(cluster) && kinds.size() < kKinds.size()) stopped.push_back(cluster);
    }
    if (stopped.empty()) return;
    const std::uint64_t cluster = pick(stopped);
    KeepRun& run = keep(cluster, false, true);
    if (clusters_.size() == 2) take_ids_during(run);
    // --forward is needed if a majority is down, or the only address that was met.
    if (!run.wait()) {
      if (are_all_up && !absent_ && clusters_.size() == 2) violate("way: `keep` has failed");
      keep(cluster, true, true).wait();
    }
    check_one(3 * kSecond);
    if (issuing_[cluster].size() < kKinds.size()) {
      violate("way: " + name_of_cluster(cluster) + " does not issue after `keep`");
    }
  }

  std::map<std::uint64_t, std::set<Kind>> issuing_;
};

TEST_CASE("clusters that have met never issue the same number, and `keep` lets one go on") {
  const char* const races = std::getenv("TICKETD_RACES");  // NOLINT(concurrency-mt-unsafe)
  const std::uint64_t count = races != nullptr ? std::stoull(races) : 250;
  for (std::uint64_t seed = test_seed(); seed - test_seed() < count; ++seed) {
    // A subcase's name is printed even if an invariant aborts the program.
    SUBCASE(("seed " + std::to_string(seed)).c_str()) { CheckedRace(seed).run(); }
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
