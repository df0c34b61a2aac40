// Takes a cluster and its copy through all orders of a few steps. After each step, only the side
// that the model names may issue numbers.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "tests/replica/cluster.h"
#include "tests/replica/two_clusters_model.h"

namespace ticketd::replica::testing {
namespace {

/// Each public function is a step, which changes both the replicas and the model.
class TwoClusters : Cluster {
 public:
  TwoClusters() {
    search_time = 2 * kSecond;
    bootstrap(1);
    REQUIRE((join(2) && join(3) && join(kLearner, false, true)));
    for (auto& [id, node] : nodes) node.clock_origin_ms = kClockOriginMs;
    // Like a real cluster, this one has served for longer than a short outage lasts.
    world.run_for(30 * kSecond);
  }
  ~TwoClusters() {
    for (const auto& [id, node] : nodes) crash(id);
  }

  void cut_between_sites() { connect(false, {}); }
  /// The voter loses its majority first. Otherwise it could still prevail on their behalf.
  void cut_off_voter_with_copy() {
    connect(true, {});
    world.run_for(2 * kSecond);
    connect(true, {kOddVoter});
  }
  void heal_for_one_voter() { connect(false, {kOddVoter}); }
  void heal() { connect(false, {1, 2, 3}); }

  void recover() {
    crash(kLearner);
    if (model_.copy > 0) crash(kCopy);
    cluster_id = kNextGeneration | static_cast<std::uint64_t>(++model_.copy) << 40;
    bootstrap(kCopy);
    at(kCopy).address = at(kLearner).address;
    at(kCopy).clock_origin_ms = kClockOriginMs;
    model_.copy_has_served = false;
    restart_copy();
  }
  void take_from_copy() {
    REQUIRE(std::holds_alternative<ticket::Done>(take(kCopy)) == model_.copy_issues());
    model_.take_from_copy();
  }
  void restart_copy() {
    reboot(kCopy);
    model_.copy_runs = true;
  }
  void delete_copy() {
    crash(kCopy);
    model_.copy_runs = false;
  }

  /// The last nodes to freeze leave messages in the sockets of the others.
  void freeze_site() {
    for (const std::uint64_t id : {3U, 2U, 1U}) {
      if (at(id).replica != nullptr) freeze(id);
      world.run_for(3 * kSecond / 10);
    }
  }
  void thaw_site() {
    ask_site();
    for (const std::uint64_t id : kVoters) {
      if (at(id).replica != nullptr) thaw(id);
    }
  }
  void stop_site() {
    for (const std::uint64_t id : kVoters) crash(id);
    model_.end_service();
  }
  void restart_site() {
    stop_site();
    world.run_for(kSecond);
    for (const std::uint64_t id : kVoters) restart(id);
  }
  void stop_voter() { crash(kOddVoter); }
  void restart_voter() { reboot(kOddVoter); }

  /// Waits for longer than any timeout, while clients keep asking the site.
  void settle_and_check() {
    const bool was_in_service = model_.site_issues;
    for (auto& [id, voter] : model_.voters) {
      voter.runs = at(id).replica != nullptr && !at(id).loop->freezer.is_frozen();
    }
    model_.settle();
    const bool has_issued_meanwhile = site_issues_within(8);
    if (!was_in_service && !model_.site_issues) REQUIRE_FALSE(has_issued_meanwhile);
    REQUIRE(site_issues_within(1) == model_.site_issues);
    // A take would change a copy that has not served.
    if (model_.copy_runs && (model_.copy_has_served || !model_.copy_issues())) take_from_copy();
    for (const auto& [id, voter] : model_.voters) {
      if (!voter.runs) continue;
      const net::FenceReport report = at(id).replica->peers().fence().report();
      REQUIRE(report.replacement.empty() == (voter.fenced_by == 0));
      REQUIRE(report.running_copy.empty() != model_.meets_copy(voter));
    }
  }

 private:
  static constexpr std::array<std::uint64_t, 3> kVoters{1, 2, 3};
  static constexpr std::uint64_t kOddVoter = 3, kLearner = 4, kCopy = 9;
  static constexpr std::uint64_t kNextGeneration = std::uint64_t{1} << 32 | 77;
  static constexpr std::uint64_t kClockOriginMs = 1'800'000'000'000;

  void reboot(std::uint64_t id) {
    crash(id);
    restart(id);
  }
  void connect(bool is_odd_voter_apart, const std::set<std::uint64_t>& reaching_copy) {
    network.heal();
    for (auto& [id, voter] : model_.voters) {
      voter.reaches_copy = reaching_copy.contains(id);
      voter.part = is_odd_voter_apart && id != kOddVoter ? 1 : 0;
      if (!voter.reaches_copy) network.cut_link(raft::NodeId(id), raft::NodeId(kLearner));
      if (voter.part != 0) network.cut_link(raft::NodeId(id), raft::NodeId(kOddVoter));
    }
  }
  void ask_site() {
    const auto count = [this](const ticket::Answer& answer) {
      if (std::holds_alternative<ticket::Done>(answer)) ++issued_by_site_;
    };
    for (const std::uint64_t id : kVoters) {
      if (at(id).replica == nullptr) continue;
      at(id).transport->freezer.run([this, id, count] {
        at(id).tickets->ask(ticket::Request{.value = 1}, ticket::IfFollower::kRefuse, count);
      });
    }
  }
  bool site_issues_within(int seconds) {
    const int before = issued_by_site_;
    for (int second = 0; second < seconds; ++second) {
      ask_site();
      world.run_for(kSecond);
    }
    return issued_by_site_ > before;
  }

  TwoClustersModel model_;
  int issued_by_site_ = 0;
};

const std::map<std::string, void (TwoClusters::*)()> kStepsOfTwoClusters{
    {"cut between the sites", &TwoClusters::cut_between_sites},
    {"cut off a voter with the copy", &TwoClusters::cut_off_voter_with_copy},
    {"heal for one voter", &TwoClusters::heal_for_one_voter},
    {"heal", &TwoClusters::heal},
    {"recover", &TwoClusters::recover},
    {"take", &TwoClusters::take_from_copy},
    {"restart the copy", &TwoClusters::restart_copy},
    {"delete the copy", &TwoClusters::delete_copy},
    {"freeze the site", &TwoClusters::freeze_site},
    {"thaw the site", &TwoClusters::thaw_site},
    {"stop the site", &TwoClusters::stop_site},
    {"restart the site", &TwoClusters::restart_site},
    {"stop a voter", &TwoClusters::stop_voter},
    {"restart a voter", &TwoClusters::restart_voter}};

/// Interleaves the lists of steps in every possible way. Returns the number of orders.
int try_all_orders(const std::vector<std::vector<std::string>>& lists) {
  std::vector<std::size_t> order;
  for (std::size_t list = 0; list < lists.size(); ++list) {
    order.insert(order.end(), lists[list].size(), list);
  }
  int orders = 0;
  do {
    TwoClusters clusters;
    std::vector<std::size_t> taken(lists.size());
    std::string history;
    for (const std::size_t list : order) {
      const std::string& step = lists[list][taken[list]++];
      history += step + "; ";
      INFO(history);
      (clusters.*kStepsOfTwoClusters.at(step))();
      clusters.settle_and_check();
    }
    ++orders;
  } while (std::ranges::next_permutation(order).found);
  return orders;
}

TEST_CASE("a forgotten rehearsal and a restart") {
  CHECK(try_all_orders(
            {{"cut between the sites", "heal"}, {"recover", "take"}, {"restart the site"}}) == 30);
}

TEST_CASE("a recovery beside a frozen site") {
  CHECK(try_all_orders(
            {{"freeze the site", "thaw the site"}, {"recover", "take"}, {"heal for one voter"}}) ==
        30);
}

TEST_CASE("a fenced voter returns to a serving majority, with and without the copy") {
  CHECK(try_all_orders({{"cut between the sites", "recover", "take", "restart the site",
                         "cut off a voter with the copy", "heal"},
                        {"restart a voter"}}) == 7);
  CHECK(try_all_orders({{"cut between the sites", "recover", "take",
                         "cut off a voter with the copy", "delete the copy", "heal"},
                        {"restart the site"}}) == 7);
}

TEST_CASE("a real recovery after a rehearsal") {
  CHECK(try_all_orders({{"cut between the sites", "recover", "take", "heal", "recover", "take"},
                        {"stop the site", "restart the site"}}) == 28);
}

TEST_SUITE("many orders") {
  TEST_CASE("a cut, a copy's whole life, a freeze and a restart") {
    CHECK(try_all_orders({{"cut between the sites", "heal"},
                          {"recover", "take", "delete the copy"},
                          {"freeze the site", "thaw the site"},
                          {"restart the site"}}) == 1'680);
  }

  TEST_CASE("a voter on the side of the copy, and restarts") {
    CHECK(try_all_orders({{"cut between the sites", "cut off a voter with the copy", "heal"},
                          {"recover", "take", "delete the copy"},
                          {"restart a voter"},
                          {"restart the site"}}) == 1'120);
  }

  TEST_CASE("two recoveries and an outage") {
    CHECK(try_all_orders({{"cut between the sites", "heal"},
                          {"recover", "take", "recover", "take"},
                          {"stop the site", "restart the site"}}) == 420);
  }

  TEST_CASE("a voter misses the verdict, and is then the only one that reaches the copy") {
    CHECK(try_all_orders({{"cut between the sites", "heal", "heal for one voter"},
                          {"recover", "take", "restart the copy"},
                          {"stop a voter", "restart the site"}}) == 560);
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
