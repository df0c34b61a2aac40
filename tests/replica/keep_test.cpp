// The steps of `keep`, its entries in the log, and the changes that a decision covers.
#include "replica/keep.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "replica/members/lineage.h"
#include "replica/services.h"
#include "services/fence/state_machine.h"
#include "services/lock/encoding.h"
#include "services/lock/records.h"
#include "services/tree/records.h"
#include "tests/replica/fence_sites.h"
#include "tests/replica/keep_run.h"

namespace ticketd::replica::testing {
namespace {

TEST_CASE("several decisions about a cluster cover exactly what one of them covers") {
  // The marks of a cluster that makes two changes, and then counts a `keep`, again and again.
  std::vector<fence::Mark> history;
  std::vector<fence::Acceptance> decisions;
  for (std::uint64_t index = 1; index <= 8; ++index) {
    history.push_back({raft::Term(1 + index / 4), raft::Index(index), index / 3});
    for (const bool has_jumped : {false, true}) {
      decisions.push_back({5, history.back(), has_jumped});
    }
  }
  const auto stop_after = [](const fence::Acceptance& decision, const fence::Mark& seen) {
    if (seen.index <= decision.mark.index) return fence::Stop::kNothing;
    const bool is_far_below = decision.has_jumped && seen.keeps == decision.mark.keeps;
    return is_far_below ? fence::Stop::kSeries : fence::Stop::kEverything;
  };
  for (const fence::Acceptance& one : decisions) {
    for (const fence::Acceptance& other : decisions) {
      fence::Decisions logged{.accepted = {one}};
      logged.add({.accepted = {other}});
      REQUIRE(logged.accepted.size() == 1);
      for (const fence::Mark& seen : history) {
        fence::OtherCluster reported{5, "other:1", seen, one};
        reported.merge({.id = 5, .accepted = other});
        REQUIRE(reported.stop() == std::min(stop_after(one, seen), stop_after(other, seen)));
        REQUIRE(reported.accepted == logged.accepted.front());
      }
    }
  }
}

struct KeptSites : Sites {
  /// Raises the cluster's fencing numbers, as a leader does whose clock is a day ahead.
  void run_ahead(std::uint64_t cluster) {
    constexpr std::uint64_t kDayMs = 86'400'000;
    Replica& leader = *at(leader_of(cluster)).replica;
    const std::uint64_t now_ms = clock_origin_ms + world.now().value / 1'000;
    const services::Resumed ahead{leader.position().time_us, now_ms + kDayMs, leader.log_format()};
    const auto number = leader.state().list({std::string(lock::kNumberKey), "", 1});
    for (const services::StateMachine* machine : machines().all()) {
      for (const std::string& command : machine->recovery(number, ahead)) {
        REQUIRE(leader.propose(command));
      }
    }
    world.run_for(kSecond);
  }
  std::map<std::string, std::uint64_t> fencing_numbers(std::uint64_t cluster) {
    Node& leader = at(leader_of(cluster));
    leader.disk->checkpoint(0);
    const auto& records = leader.durable->records;
    const tree::Totals totals =
        tree::decode_totals(records.at(std::string(tree::kTotalsKey))).value();
    return {{"lock", lock::decode_number(records.at(std::string(lock::kNumberKey))).value()},
            {"zxid", totals.zxid},
            {"session", totals.next_session}};
  }
};

TEST_CASE_FIXTURE(KeptSites, "`keep` passes all fencing numbers of a side whose clock is ahead") {
  Forward forward;
  fence::Stop stopped = fence::Stop::kEverything;
  SUBCASE("only the series have stopped") { stopped = fence::Stop::kSeries; }
  SUBCASE("everything has stopped") { forward.distance = 1'000; }
  const std::uint64_t copy = recover(kLearner, forward);
  run_ahead(kOld);
  restart(kLearner);
  world.run_for(4 * kSecond);
  REQUIRE(fence(kLearner).stop() == stopped);
  const auto before = fencing_numbers(copy);
  REQUIRE(KeepRun(*this, copy, kLearner, {}).wait());
  const auto after = fencing_numbers(copy);
  for (const auto& theirs : fencing_numbers(kOld)) {
    CAPTURE(theirs.first);
    REQUIRE(before.at(theirs.first) < theirs.second);
    CHECK(after.at(theirs.first) > theirs.second);
  }
}

TEST_CASE_FIXTURE(FenceSites, "`keep` passes the timestamps of a side whose clocks are ahead") {
  Forward forward;
  SUBCASE("only the series have stopped") {}
  SUBCASE("everything has stopped") { forward.distance = 1'000; }
  const std::uint64_t copy = recover_learner(forward);
  for (const std::uint64_t id : nodes_of(kOld)) at(id).clock_origin_ms += 3'600'000;
  reboot(kOld);
  const std::uint64_t theirs = timestamp(kOld).value();
  REQUIRE(timestamp(copy).value() + 3'000 * kSecond < theirs);
  network.heal();
  REQUIRE(stop_of(copy) != fence::Stop::kNothing);
  REQUIRE(KeepRun(*this, copy, kLearner, {}).wait());
  CHECK(timestamp(copy).value() > theirs);
}

TEST_CASE("`keep` asks for an upgrade if only the other side's log format has timestamps") {
  FenceSites sites(raft::kTimestampsSince - 1);
  const std::uint64_t theirs = sites.timestamp(sites.recover_learner()).value();
  sites.network.heal();
  REQUIRE(sites.stop_of(Sites::kOld) == fence::Stop::kEverything);
  const Result<KeepPlan> refused = KeepRun(sites, Sites::kOld, 1, {}).wait();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains("`ticketd upgrade`"));

  // The learner has become the other cluster, so it would never report its release.
  const std::uint64_t leader = sites.leader_of(Sites::kOld);
  sites.ask(leader, net::RemoveCall{raft::NodeId(Sites::kLearner), {}});
  REQUIRE(std::holds_alternative<net::DoneReply>(sites.ask(leader, net::UpgradeCall{})));
  REQUIRE(KeepRun(sites, Sites::kOld, 1, {}).wait());
  CHECK(sites.timestamp(Sites::kOld).value() > theirs);
}

TEST_CASE_FIXTURE(KeptSites, "only a fenced leader logs an entry of `keep`, and no malformed one") {
  const std::uint64_t leader = leader_of(kOld);
  const auto is_refused = [&](std::uint64_t id, const std::string& command) {
    const raft::Index before = at(leader).replica->node().last_index();
    const net::Reply reply = ask(id, net::ServiceCall{fence::kServiceNumber, command});
    const bool has_failed = std::holds_alternative<net::ErrorReply>(reply);
    REQUIRE(at(leader).replica->node().last_index() == before + (has_failed ? 0 : 1));
    return has_failed;
  };
  world.run_for(120 * kSecond);  // the lock expires, which is an entry too
  const fence::Mark mark{raft::Term(9), raft::Index(900)};
  const std::string valid = fence::encode_command({1, {{5, mark}}});
  CHECK(is_refused(leader, valid));

  fence(leader).met(successor_of(kOld), "copy:1", {mark});
  world.run_for(kSecond);
  CHECK(is_refused(leader % 3 + 1, valid));
  for (std::size_t size = 0; size < valid.size(); ++size) {
    CHECK(is_refused(leader, valid.substr(0, size)));
  }
  CHECK(is_refused(leader, valid + '\0'));
  for (const std::size_t place : {0U, 1U}) {  // the service and the version
    CHECK(is_refused(leader, std::string(valid).replace(place, 1, "\xff")));
  }
  CHECK_FALSE(is_refused(leader, valid));
}

TEST_CASE_FIXTURE(FenceSites, "`keep --forward 0` returns from an unused copy with small ids") {
  const std::uint64_t last = issue(kOld).value(), copy = recover_learner();
  network.heal();
  REQUIRE(stop_of(kOld) == fence::Stop::kEverything);
  REQUIRE(KeepRun(*this, kOld, 1, {[](const RecoveryPlan&) { return Forward{0}; }}).wait());
  CHECK(issue(kOld) == last + 1);
  reboot(copy);
  CHECK(stop_of(copy) == fence::Stop::kEverything);
  CHECK(stop_of(kOld) == fence::Stop::kNothing);
}

TEST_CASE_FIXTURE(FenceSites,
                  "`keep` does not trust a file `fence` that an acceptance has outdated") {
  const std::uint64_t copy = recover_learner({50});
  network.heal();
  REQUIRE(stop_of(kOld) == fence::Stop::kEverything);
  write_fence = [](std::uint64_t id, const FinishWrite& finish) { finish(id == kLearner); };
  REQUIRE(KeepRun(*this, kOld, 1, {}).wait());
  REQUIRE(stop_of(copy) == fence::Stop::kEverything);
  // The old site cannot store that it is fenced again, so a restart would let it serve.
  CHECK_FALSE(KeepRun(*this, copy, kLearner, {}).wait());
  CHECK_FALSE(issue(copy));
}

TEST_CASE_FIXTURE(FenceSites, "`keep` needs a majority of the other side to store its fence") {
  const std::uint64_t copy = recover_learner({50});
  REQUIRE(issue(kOld));
  const std::uint64_t follower = old_follower();
  std::set<std::uint64_t> failing{follower, follower % 3 + 1};
  write_fence = [&](std::uint64_t id, const FinishWrite& finish) { finish(!failing.contains(id)); };
  network.heal();
  REQUIRE(stop_of(copy) == fence::Stop::kEverything);
  REQUIRE(stop_of(kOld) == fence::Stop::kEverything);
  // After a restart, the two followers could elect a leader that serves.
  const Result<KeepPlan> refused = KeepRun(*this, copy, kLearner, {}).wait();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains("its followers cannot write their file `fence`"));
  CHECK_FALSE(issue(copy));

  failing.erase(follower);
  REQUIRE(KeepRun(*this, copy, kLearner, {}).wait());
  CHECK(issue(copy));
  isolate(copy);
  reboot(kOld);
  CHECK(stop_of(kOld) == fence::Stop::kEverything);
}

TEST_CASE_FIXTURE(FenceSites, "KeepRun notices if `keep` trusts files that the voters have lost") {
  const std::uint64_t copy = recover_learner({50});
  REQUIRE(issue(kOld));
  network.heal();
  REQUIRE(stop_of(kOld) == fence::Stop::kEverything);
  write_fence = [](std::uint64_t id, const FinishWrite& finish) { finish(id > 2); };
  at(1).fence = at(2).fence = {};
  std::string violation;
  const auto note = [&violation](const std::string& property) { violation = property; };
  REQUIRE(KeepRun(*this, copy, kLearner, {.violated = note}).wait());
  CHECK(violation.starts_with("stored: "));
}

TEST_CASE("`keep` accepts a mark that only a follower has seen so far") {
  for (raft::Micros delay = 0; delay < kSecond / 2; delay += kSecond / 10) {
    CAPTURE(delay);
    FenceSites sites;
    const std::uint64_t copy = sites.recover_learner();
    sites.network.heal();
    REQUIRE(sites.stop_of(Sites::kOld) == fence::Stop::kEverything);
    fence::Mark last = sites.mark(Sites::kLearner);
    last.index = last.index + 1;
    sites.crash(Sites::kLearner);
    sites.world.run_for(delay);
    const std::uint64_t follower = sites.old_follower();
    const auto meet_before_commit = [&](const std::string& step) -> raft::Micros {
      if (step == "commit") sites.fence(follower).met(copy, address_of(Sites::kLearner), {last});
      return 0;
    };
    const auto in_place = [](const RecoveryPlan&) { return Forward{0}; };
    CHECK(KeepRun(sites, Sites::kOld, 1, {in_place, meet_before_commit}).wait());
    CHECK(sites.stop_of(Sites::kOld) == fence::Stop::kNothing);
  }
}

TEST_CASE_FIXTURE(FenceSites, "a repeated entry of `keep` does not move locks past the clock") {
  recover_learner();
  network.heal();
  REQUIRE(stop_of(kOld) == fence::Stop::kEverything);
  bool is_lost = false;
  REQUIRE(KeepRun(*this, kOld, 1, {.loses_reply = [&] { return is_lost ^= true; }}).wait());
  CHECK(issue(kOld, Kind::kLock).value() < clock_origin_ms * 1'000 + world.now().value);
}

TEST_CASE_FIXTURE(FenceSites, "`keep` does not accept changes that it sees after its plan") {
  const std::uint64_t copy = recover_learner({50});
  network.heal();
  REQUIRE(stop_of(kOld) == fence::Stop::kEverything);
  isolate(copy);
  int commits = 0;
  const auto heal_after_plan = [&](const std::string& step) -> raft::Micros {
    if (step != "commit" || ++commits != 2) return 0;
    request(kLearner, Kind::kId, [this](auto number) {
      CHECK(number);
      network.heal();
    });
    return 5 * kSecond;
  };
  const auto in_place = [](const RecoveryPlan&) { return Forward{0}; };
  CHECK_FALSE(KeepRun(*this, kOld, 1, {in_place, heal_after_plan}).wait());
  CHECK(stop_of(kOld) == fence::Stop::kEverything);
}

TEST_CASE_FIXTURE(FenceSites, "a jump to the clock does not cover a `keep` that ends after it") {
  const std::uint64_t copy = recover_learner({50});
  REQUIRE(issue(kOld));
  network.heal();
  REQUIRE(stop_of(copy) == fence::Stop::kEverything);
  const auto to_clock = [](const RecoveryPlan&) { return Forward{}; };
  // The old site's command stalls after its first entry. The copy sees that entry before the cut.
  bool has_begun = false, has_stalled = false;
  const auto stall = [&](const std::string& request) -> raft::Micros {
    if (has_begun && !std::exchange(has_stalled, true)) return 30 * kSecond;
    has_begun = request == "commit";
    return 0;
  };
  KeepRun slow(*this, kOld, 1, {to_clock, stall});
  world.run_for(2 * kSecond);
  isolate(copy);
  REQUIRE(KeepRun(*this, copy, kLearner, {to_clock}).wait());
  REQUIRE(slow.wait());
  REQUIRE(issue(kOld) > issue(copy));
  network.heal();
  CHECK(stop_of(copy) == fence::Stop::kEverything);
}

}  // namespace
}  // namespace ticketd::replica::testing
