// One member's machine has a wrong clock, too little space, a bad disk, or no processor time.
#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

#include "base/random.h"
#include "net/wire/protocol_version.h"
#include "replica/health/starvation.h"
#include "replica/members/lineage.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

constexpr std::uint64_t kRightClockMs = 1'800'000'000'000;

struct ThreeWithClocks : Three {
  ThreeWithClocks() {
    for (auto& [id, node] : nodes) node.clock_origin_ms = kRightClockMs;
    world.run_for(kSecond);
  }
  void set_error_s(std::uint64_t id, std::int64_t error_s) {
    at(id).clock_origin_ms = kRightClockMs + static_cast<std::uint64_t>(error_s * 1'000);
  }
  /// Returns the error of the time that the member would write into an entry.
  std::int64_t used_error_s(std::uint64_t id) {
    const std::uint64_t right_ms = kRightClockMs + world.now().value / 1'000;
    const auto error_ms = static_cast<std::int64_t>(at(id).replica->clocks().now_ms() - right_ms);
    return (error_ms + (error_ms < 0 ? -500 : 500)) / 1'000;
  }
  std::uint64_t reported_error_s(std::uint64_t id) {
    return at(id).replica->report().own_status().clock_error_s;
  }
};

TEST_CASE_FIXTURE(ThreeWithClocks, "one wrong clock is outvoted at once, and is soon reported") {
  for (std::uint64_t wrong = 1; wrong <= 3; ++wrong) {
    for (const std::int64_t error_s : {-345'600, -6, 6, 345'600, 0}) {
      INFO("the clock of node ", wrong, " is off by ", error_s, " s");
      set_error_s(wrong, error_s);
      for (int step = 0; step < 20; ++step, world.run_for(kSecond / 10)) {
        for (const auto& [id, node] : nodes) REQUIRE(used_error_s(id) == 0);
      }
      for (const auto& [id, node] : nodes) {
        CHECK(std::cmp_equal(reported_error_s(id), id == wrong ? std::abs(error_s) : 0));
      }
    }
  }
}

TEST_CASE_FIXTURE(ThreeWithClocks,
                  "the time follows the median of the clocks, however often they jump") {
  Random random(1);
  std::vector<std::int64_t> errors_s(3);
  std::int64_t confirmed_s = 0;
  for (int jump = 1; jump < 90; ++jump) {
    CAPTURE(jump);
    if (jump % 30 == 0) {
      errors_s.assign(errors_s.size() + 1, confirmed_s);
      REQUIRE(join(errors_s.size()));
    } else {
      errors_s[random.below(errors_s.size())] =
          60 * static_cast<std::int64_t>(random.below(3)) - 60;
    }
    for (const auto& [id, node] : nodes) set_error_s(id, errors_s[id - 1]);
    world.run_for(3 * kSecond / 2);
    const auto has_majority = [&](std::int64_t error_s) {
      return 2 * std::ranges::count(errors_s, error_s) > std::ssize(errors_s);
    };
    std::vector<std::int64_t> sorted = errors_s;
    std::ranges::sort(sorted);
    const std::int64_t median_s =
        std::clamp(confirmed_s, sorted[(sorted.size() - 1) / 2], sorted[sorted.size() / 2]);
    if (has_majority(median_s)) confirmed_s = median_s;
    for (const auto& [id, node] : nodes) {
      REQUIRE(used_error_s(id) == median_s);
      REQUIRE((reported_error_s(id) == 0) == has_majority(errors_s[id - 1]));
    }
  }
}

TEST_CASE_FIXTURE(ThreeWithClocks, "short disagreements do not add up to a wrong clock") {
  for (int step = 0; step < 8; ++step) {
    set_error_s(1, step % 2 == 0 ? 60 : 0);
    CHECK_FALSE(world.run_until([this] { return reported_error_s(1) != 0; }, 2 * kSecond / 3));
  }
}

TEST_CASE_FIXTURE(ThreeWithClocks, "the last readings of the other clocks keep running") {
  SUBCASE("their reports are lost") { network.hides_reports = true; }
  SUBCASE("their reports have no time") { at(2).clock_origin_ms = at(3).clock_origin_ms = 0; }
  set_error_s(1, 60);
  world.run_for(20 * kSecond);
  CHECK(used_error_s(1) == 0);
}

TEST_CASE_FIXTURE(ThreeWithClocks, "after each restart, a leader waits a moment for other clocks") {
  // Without reports, a leader also waits for its search for other clusters. So only clocks that
  // differ show that it waits for the time.
  enum class Reports : std::uint8_t { kAgree, kDiffer, kHidden };
  using enum Reports;
  for (const Reports reports : {kHidden, kAgree, kDiffer, kAgree, kHidden}) {
    network.hides_reports = reports == kHidden;
    for (std::uint64_t id = 1; id <= 3; ++id) crash(id);
    set_error_s(1, reports == kDiffer ? -60 : 0);
    set_error_s(3, reports == kDiffer ? 60 : 0);
    for (std::uint64_t id = 1; id <= 3; ++id) restart(id);
    const std::uint64_t leader = await_leader();
    const raft::Time elected = world.now();
    CHECK(std::holds_alternative<ticket::Done>(take(leader)));
    CHECK((world.now() - elected > kSecond / 2) == (reports != kAgree));
  }
}

TEST_CASE_FIXTURE(ThreeWithClocks, "a clock that is off by a few seconds is used as it is") {
  set_error_s(1, 4);
  world.run_for(2 * kSecond);
  CHECK(used_error_s(1) == 4);
  CHECK(reported_error_s(1) == 0);
}

TEST_CASE_FIXTURE(ThreeWithClocks, "learners cannot outvote the clocks of the voters") {
  for (std::uint64_t id = 4; id <= 5; ++id) REQUIRE(join(id, false, true));
  for (std::uint64_t id = 3; id <= 5; ++id) set_error_s(id, 3'600);
  world.run_for(2 * kSecond);
  for (const auto& [id, node] : nodes) CHECK(used_error_s(id) == 0);
}

TEST_CASE_FIXTURE(ThreeWithClocks, "a restarted member compares its clock before it writes") {
  for (std::uint64_t id = 1; id <= 3; ++id) crash(id);
  set_error_s(3, 3'600);
  restart(3);
  world.run_for(5 * kSecond);
  for (std::uint64_t id = 1; id <= 2; ++id) restart(id);
  REQUIRE(world.run_until([this] { return at(3).replica->clocks().is_settled(); }));
  CHECK(used_error_s(3) == 0);
}

TEST_CASE_FIXTURE(ThreeWithClocks, "a clock stays outvoted when one of the other two is gone") {
  const std::uint64_t leader = await_leader();
  set_error_s(leader, 3'600);
  const net::Reply reply = ask(leader, net::RemoveCall{raft::NodeId(follower()), {}});
  REQUIRE(std::holds_alternative<net::DoneReply>(reply));
  world.run_for(5 * kSecond);
  CHECK(used_error_s(leader) == 0);
}

TEST_CASE_FIXTURE(ThreeWithClocks, "two members that disagree about the time still serve") {
  for (std::uint64_t id = 1; id <= 3; ++id) crash(id);
  set_error_s(2, 3'600);
  for (std::uint64_t id = 1; id <= 2; ++id) restart(id);
  CHECK(std::holds_alternative<ticket::Done>(take(await_leader())));
  world.run_for(2 * kSecond);
  CHECK(reported_error_s(1) == 3'600);
  CHECK(reported_error_s(2) == 3'600);
}

TEST_CASE_FIXTURE(Three, "a leader hands over for lack of space only if that helps") {
  for (auto& [id, node] : nodes) node.disk->space_report() = {500, 1'000, 500};
  world.run_for(kSecond);
  const std::uint64_t leader = await_leader();
  store::SpaceReport& space = at(leader).disk->space_report();
  space.low = true;
  bool helps = true;
  SUBCASE("its disk is nearly full") { space.disk_short = true; }
  SUBCASE("its database is smaller than the others") { space.map_bytes = 550; }
  SUBCASE("the data fills all databases") {
    space.used_bytes = 901;
    helps = false;
  }
  CHECK(std::holds_alternative<ticket::Done>(take(leader)) == helps);
  world.run_for(kSecond);
  CHECK((await_leader() != leader) == helps);
  CHECK(std::holds_alternative<ticket::Done>(take(await_leader())) == helps);
}

TEST_CASE_FIXTURE(Three, "only the voters that are present and have room make up for a full one") {
  REQUIRE(join(4, false, true));
  at(3).disk->space_report() = {500, 550, 500};
  at(3).disk->space_report().low = true;
  const auto has_space = [this] {
    world.run_for(kSecond);
    return at(1).replica->lack_of_space().empty();
  };
  for (int round = 0; round < 2; ++round) {
    CHECK(has_space());
    at(2).disk->space_report().map_bytes = 550;
    CHECK_FALSE(has_space());
    at(2).disk->space_report().map_bytes = 560;
    CHECK(has_space());
    crash(2);
    CHECK_FALSE(has_space());
    restart(2);
  }
}

TEST_CASE_FIXTURE(Three, "an idle cluster notices a hung disk, for as long as it hangs") {
  std::uint64_t hung = await_leader();
  SUBCASE("of the leader") {}
  SUBCASE("of a follower") { hung = follower(); }
  settle();
  at(hung).disk->hang();
  for (int round = 0; round < 3; ++round) {
    world.run_for(8 * kSecond);
    CHECK(await_leader() != hung);
    for (const net::MemberView& view : at(await_leader()).replica->report().status().members) {
      CHECK(view.status->disk_hangs == (view.member.id.node.value == hung));
    }
  }
}

TEST_CASE_FIXTURE(Three, "a leader hands over for slow reads only if the others read faster") {
  const std::uint64_t leader = await_leader();
  bool are_others_slow = false;
  SUBCASE("only its own disk is slow") {}
  SUBCASE("all disks are slow") { are_others_slow = true; }
  for (auto& [id, node] : nodes) {
    node.disk->clear_cache();
    if (id == leader || are_others_slow) node.disk->prefetch_time = kSecond;
  }
  take(leader);
  CHECK((await_leader() == leader) == are_others_slow);
}

TEST_CASE("a node is starved if most timers are late although it hardly runs") {
  Starvation starvation;
  raft::Time now;
  raft::Micros used = 0;
  const auto is_starved = [&](int late_timers, raft::Micros late_by, raft::Micros used_per_timer) {
    for (int timer = 0; timer < 8; ++timer) {
      const raft::Time due = now + 250'000;
      now = due + (timer < late_timers ? late_by : 0);
      starvation.update(due, now, used += used_per_timer);
    }
    return starvation.is_starved();
  };
  CHECK_FALSE(is_starved(8, 50'000, 200'000));
  CHECK(is_starved(5, 50'000, 30'000));
  CHECK_FALSE(is_starved(4, 9'000'000, 0));
  CHECK_FALSE(is_starved(8, 20'000, 0));
  CHECK_FALSE(is_starved(8, 50'000, 100'000));
  CHECK(is_starved(8, 50'000, 60'000));
}

}  // namespace
}  // namespace ticketd::replica::testing
