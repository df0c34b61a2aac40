// To whom a leader in trouble hands over, and when it does so again.
#include <doctest/doctest.h>

#include <cstdint>
#include <set>
#include <utility>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

enum class Flaw : std::uint8_t {
  kLowSpace,
  kFullDisk,
  kStarved,
  kSlowReads,
  kBehind,
  kHungDisk,
  kDead,
  kStopping,
  kReachesOnlyLeader,
  kLearner
};

/// Node 1 leads five members, and considers them in the order of their ids.
struct Handovers : Cluster {
  explicit Handovers(bool is_second_a_learner = false) {
    bootstrap(1);
    REQUIRE((join(2, false, is_second_a_learner) && join(3) && join(4) && join(5)));
    world.run_for(kSecond);
  }
  void afflict(std::uint64_t id, Flaw flaw) {
    FakeDisk& disk = *at(id).disk;
    if (flaw == Flaw::kLowSpace || flaw == Flaw::kFullDisk) {
      (flaw == Flaw::kLowSpace ? disk.space_report().low : disk.space_report().full) = true;
    }
    if (flaw == Flaw::kStarved) at(id).loop->alarm_delay = 120'000;
    if (flaw == Flaw::kSlowReads) {
      disk.clear_cache();
      disk.prefetch_time = kSecond;
    }
    if (flaw == Flaw::kBehind || flaw == Flaw::kHungDisk) disk.hang();
    if (flaw == Flaw::kDead) crash(id);
    if (flaw == Flaw::kStopping) at(id).replica->shut_down([] {});
    if (flaw == Flaw::kReachesOnlyLeader) {
      network.distance = [id](std::uint64_t from, std::uint64_t to) {
        return (from == id || to == id) && from != 1 && to != 1 ? 3'600 * kSecond : 0;
      };
    }
  }
  /// Lets node 1 hand over for this trouble, and ends the trouble.
  void hand_over_for(Flaw trouble) {
    afflict(1, trouble);
    if (trouble == Flaw::kSlowReads) take(1);
    REQUIRE(world.run_until([this] { return at(2).replica->leads(); }));
    at(1).disk->space_report().low = false;
    at(1).loop->alarm_delay = 0;
  }
  void return_to_first_leader() {
    ask(await_leader(), net::TransferCall{raft::NodeId(1)});
    REQUIRE(leader_after(kSecond / 5) == 1);
  }
  /// Ends the process, which closes its connections.
  void kill(std::uint64_t id) {
    const raft::MemberId member = at(id).replica->node().self();
    crash(id);
    for (auto& [other, node] : nodes) {
      if (node.replica == nullptr) continue;
      node.replica->on_unreachable(member);
      node.replica->on_disconnected(member);
    }
  }
  void stop(std::uint64_t id, raft::Micros time_to_exit) {
    at(id).replica->shut_down([=, this] { world.after(time_to_exit, [=, this] { kill(id); }); });
  }
  bool does_other_site_serve_within(raft::Micros time) {
    const auto serves = [this](std::uint64_t id) {
      return at(id).replica->node().ready_to_serve();
    };
    return world.run_until([&] { return serves(3) || serves(4) || serves(5); }, time);
  }
  void stall_all_checkpoints() {
    for (auto& [id, node] : nodes) {
      node.disk->busy = true;
      node.disk->checkpoint_number = 1;
    }
  }
  std::uint64_t leader_after(raft::Micros time) {
    world.run_for(time);
    return await_leader();
  }
  std::uint64_t term() { return at(1).replica->node().current_term().value; }
  std::uint8_t rank(std::uint64_t id, std::uint64_t observer) {
    return at(observer).replica->node().distances().to(at(id).replica->node().self()).rank;
  }
};

TEST_CASE("a leader in any trouble passes over a first candidate with any flaw" *
          doctest::test_suite("slow")) {
  using enum Flaw;
  for (const Flaw trouble : {kLowSpace, kFullDisk, kStarved, kSlowReads, kStopping}) {
    for (const Flaw flaw : {kLowSpace, kFullDisk, kStarved, kSlowReads, kBehind, kHungDisk, kDead,
                            kStopping, kReachesOnlyLeader, kLearner}) {
      if (flaw == kSlowReads && trouble != kSlowReads) continue;  // nothing is read
      INFO("trouble ", trouble, ", flaw ", flaw);
      Handovers cluster(flaw == kLearner);
      const std::uint64_t term = cluster.term();
      cluster.afflict(2, flaw);
      if (flaw == kBehind) cluster.take(1);
      const raft::Micros until_reported = flaw == kHungDisk || flaw == kStarved ? 8 * kSecond
                                          : flaw == kReachesOnlyLeader          ? 2 * kSecond
                                                                                : kSecond;
      REQUIRE(cluster.leader_after(until_reported) == 1);
      cluster.afflict(1, trouble);
      if (trouble == kSlowReads) cluster.take(1);
      CHECK(cluster.leader_after(trouble == kStarved ? 5 * kSecond : kSecond / 5) == 3);
      CHECK(cluster.term() == term + 1);
    }
  }
}

TEST_CASE_FIXTURE(Handovers, "a leader hands over again, but only after a pause") {
  hand_over_for(Flaw::kLowSpace);  // doubles the next rest, but not the pause
  world.run_for(15 * kSecond);
  return_to_first_leader();
  std::uint64_t successor = 2;
  SUBCASE("the last handover has succeeded") {
    afflict(1, Flaw::kLowSpace);
    REQUIRE(leader_after(kSecond) == 2);
    return_to_first_leader();
  }
  SUBCASE("the last handover has failed, even if the disk is full") {
    afflict(1, Flaw::kFullDisk);
    afflict(2, Flaw::kDead);
    REQUIRE(leader_after(kSecond) == 1);
    successor = 3;
  }
  CHECK(leader_after(13 * kSecond) == 1);
  CHECK(leader_after(2 * kSecond) == successor);
}

TEST_CASE("a new trouble ends the pause after a handover that has succeeded") {
  using enum Flaw;
  for (const auto& [first, second] :
       {std::pair(kLowSpace, kFullDisk), std::pair(kLowSpace, kStarved),
        std::pair(kSlowReads, kLowSpace)}) {
    INFO("trouble ", first, ", then ", second);
    Handovers cluster;
    cluster.hand_over_for(first);
    cluster.world.run_for(2 * kSecond);
    cluster.return_to_first_leader();
    cluster.afflict(1, second);
    CHECK(cluster.leader_after(second == kStarved ? 5 * kSecond : kSecond / 5) == 2);
  }
}

TEST_CASE("a leader rests equally long after any trouble of its machine") {
  for (const Flaw trouble : {Flaw::kLowSpace, Flaw::kStarved, Flaw::kSlowReads}) {
    INFO("trouble ", trouble);
    Handovers cluster;
    cluster.hand_over_for(trouble);
    cluster.world.run_for(14 * kSecond);
    CHECK(cluster.rank(1, 5) == Ranking::kRests);
    cluster.world.run_for(2 * kSecond);
    CHECK(cluster.rank(1, 5) == 0);
  }
}

TEST_CASE("a leader waits for a voter that rests after the same trouble, but not if it is gone") {
  enum class Fate : std::uint8_t { kRuns, kKilled, kLosesPower, kCutOff, kRestarts };
  using enum Fate;
  for (const Flaw trouble : {Flaw::kStarved, Flaw::kSlowReads}) {
    for (const Fate fate : {kRuns, kKilled, kLosesPower, kCutOff, kRestarts}) {
      INFO("trouble ", trouble, ", fate ", fate);
      Handovers cluster;
      cluster.hand_over_for(trouble);
      REQUIRE(cluster.leader_after(kSecond / 2) == 2);
      if (fate == kKilled || fate == kRestarts) cluster.kill(1);
      if (fate == kLosesPower) cluster.crash(1);
      if (fate == kCutOff) cluster.network.cut(raft::NodeId(1));
      if (fate == kRestarts) cluster.restart(1);
      cluster.world.run_for(2 * kSecond);
      cluster.afflict(2, trouble);
      if (trouble == Flaw::kSlowReads) cluster.take(2);
      CHECK((cluster.leader_after(5 * kSecond) == 2) == (fate == kRuns));
    }
  }
}

TEST_CASE("a successor knows of the trouble at once, whenever the next report is due") {
  for (const raft::Micros offset : {raft::Micros{0}, kSecond / 10, kSecond / 5}) {
    Handovers cluster;
    cluster.world.run_for(offset);
    cluster.afflict(1, Flaw::kFullDisk);
    REQUIRE(cluster.world.run_until([&cluster] { return cluster.at(2).replica->leads(); }));
    CHECK(cluster.rank(1, 2) == Ranking::kTroubled);
  }
}

TEST_CASE("members agree on a rank while a trouble or a rest begins and ends") {
  for (const Flaw flaw : {Flaw::kLowSpace, Flaw::kStarved}) {
    Handovers cluster;
    // A restart makes this member report at other moments than the first one.
    cluster.crash(3);
    cluster.world.run_for(kSecond / 10);
    cluster.restart(3);
    std::set<std::uint8_t> ranks;
    const auto compare_for = [&](raft::Micros time) {
      const auto agree = [&cluster] { return cluster.rank(1, 1) == cluster.rank(1, 5); };
      constexpr raft::Micros kStep = 10'000, kReportInFlight = 1'000;
      for (raft::Micros passed = 0; passed < time; passed += kStep) {
        cluster.world.run_for(kStep);
        if (!agree()) cluster.world.run_for(kReportInFlight);
        REQUIRE(agree());
        ranks.insert(cluster.rank(1, 1));
      }
    };
    cluster.afflict(1, flaw);
    compare_for(5 * kSecond);
    cluster.at(1).disk->space_report().low = false;
    cluster.at(1).loop->alarm_delay = 0;
    compare_for(20 * kSecond);
    CHECK(ranks == std::set<std::uint8_t>{0, Ranking::kRests, Ranking::kTroubled});
  }
}

TEST_CASE_FIXTURE(Handovers, "a starved leader stays until another voter has recovered") {
  const std::uint64_t first_term = term();
  for (std::uint64_t id = 2; id <= 5; ++id) afflict(id, Flaw::kStarved);
  world.run_for(5 * kSecond);
  afflict(1, Flaw::kStarved);
  CHECK(leader_after(5 * kSecond) == 1);
  at(5).loop->alarm_delay = 0;
  CHECK(leader_after(5 * kSecond) == 5);
  CHECK(term() == first_term + 1);
}

TEST_CASE_FIXTURE(Handovers, "two leaders in a row hand over for lack of space") {
  afflict(1, Flaw::kLowSpace);
  REQUIRE(leader_after(kSecond) == 2);
  SUBCASE("the second disk is full") { afflict(2, Flaw::kFullDisk); }
  SUBCASE("the second disk is nearly full") { afflict(2, Flaw::kLowSpace); }
  CHECK(leader_after(kSecond) == 3);
}

TEST_CASE("nobody waits for a timeout if a leader and its successor stop at about the same time") {
  for (const raft::Micros time_to_exit : {0U, 1'000'000U}) {
    for (const std::uint64_t first : {1U, 2U}) {
      // The second signal comes at each step of the handover.
      for (const raft::Micros gap : {0U, 3'000U, 7'000U, 11'000U, 15'000U}) {
        INFO("node ", first, " stops ", gap, " us earlier; exits take ", time_to_exit, " us");
        Handovers cluster;
        cluster.network.delay = 2'000;
        cluster.stop(first, time_to_exit);
        cluster.world.run_for(gap);
        cluster.stop(3 - first, time_to_exit);
        CHECK(cluster.does_other_site_serve_within(kSecond / 10));
      }
    }
  }
}

TEST_CASE_FIXTURE(Handovers, "a leader that stops chooses again if its successor dies") {
  stop(1, 0);
  SUBCASE("the connections close") {
    kill(2);
    CHECK(does_other_site_serve_within(kSecond / 10));
  }
  SUBCASE("the machine vanishes") {
    crash(2);
    CHECK(does_other_site_serve_within(at(3).replica->node().election_timeout() + kSecond / 10));
  }
}

TEST_CASE_FIXTURE(Handovers, "a handover that did not help is repeated more and more seldom" *
                                 doctest::test_suite("slow")) {
  const auto handovers_in_two_minutes = [this] {
    const std::uint64_t before = term();
    for (int second = 0; second < 120; ++second) {
      const std::uint64_t leader = leader_after(kSecond);
      for (auto& [id, node] : nodes) node.loop->alarm_delay = 0;
      afflict(leader, Flaw::kStarved);
    }
    return term() - before;
  };
  const std::uint64_t at_first = handovers_in_two_minutes();
  CHECK((at_first >= 3 && at_first <= 6));
  CHECK(handovers_in_two_minutes() < at_first);
}

TEST_CASE_FIXTURE(Handovers, "an overdue checkpoint is judged by the checkpoints of other voters") {
  stall_all_checkpoints();
  REQUIRE(leader_after(kSecond) == 1);
  at(3).disk->checkpoint_number = 0;
  CHECK(leader_after(5 * kSecond / 2) == 1);
  CHECK(leader_after(kSecond) == 3);
}

TEST_CASE_FIXTURE(Handovers, "reads that wait for a checkpoint count as slow only after its end") {
  afflict(1, Flaw::kSlowReads);
  stall_all_checkpoints();
  at(1).disk->behind = true;
  at(1).tickets->ask(ticket::Request{.value = 1}, ticket::IfFollower::kRefuse,
                     [](const ticket::Answer& /*answer*/) {});
  world.run_for(2 * kSecond + kSecond / 5);
  at(1).disk->behind = false;
  at(1).disk->checkpoint_number = 0;
  CHECK(leader_after(2 * kSecond / 5) == 1);
  CHECK(leader_after(kSecond / 4) == 2);
}

TEST_CASE_FIXTURE(Handovers,
                  "a leader makes way each time its disk hangs, and can lead afterward") {
  for (int round = 0; round < 2; ++round) {
    const raft::Micros usual = std::exchange(at(1).disk->flush, 9 * kSecond);
    CHECK(leader_after(4 * kSecond) == 1);
    at(1).disk->flush = usual;
    CHECK(leader_after(4 * kSecond) != 1);
    ask(leader_after(4 * kSecond), net::TransferCall{raft::NodeId(1)});
    REQUIRE(leader_after(kSecond) == 1);
  }
}

TEST_CASE_FIXTURE(Handovers,
                  "a member soon gives up on each former leader, but not on the new one") {
  for (std::uint64_t leader = 1; leader <= 2; ++leader) {
    std::string answers;
    const auto forward = [&] {
      at(5).tickets->ask(ticket::Request{.value = 1}, ticket::IfFollower::kForward,
                         [&answers](const ticket::Answer& answer) {
                           answers += std::holds_alternative<services::Unknown>(answer) ? "unknown "
                                                                                        : "known ";
                         });
      world.run_for(10'000);
    };
    for (const raft::Micros delay : {kSecond / 10, kSecond}) {
      network.reply_delay = delay;
      forward();
    }
    ask(leader, net::TransferCall{raft::NodeId(leader + 1)});
    world.run_for(10'000);
    forward();
    world.run_for(at(5).replica->options().raft.election_timeout_min);
    CHECK(answers == "known unknown ");
    world.run_for(kSecond);
    REQUIRE(answers == "known unknown known ");
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
