// When followers replace a leader whose network is slow.
#include "replica/health/link_trial.h"

#include <doctest/doctest.h>

#include <cstdint>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

struct Trials : Three {
  Trials() {
    world.run_for(2 * kSecond);
    REQUIRE(await_leader() == 1);
  }
  /// On the links that `is_slow` selects, reports are late and padding takes three seconds.
  template <class Select>
  void slow_down(Select is_slow) {
    network.distance = [is_slow](std::uint64_t from, std::uint64_t to) {
      return is_slow(from, to) || is_slow(to, from) ? kSecond / 10 : 0;
    };
    network.padding_delay = [is_slow](std::uint64_t from, std::uint64_t to) {
      return is_slow(from, to) || is_slow(to, from) ? 3 * kSecond : 0;
    };
  }
  void slow_down_node(std::uint64_t id) {
    slow_down([id](std::uint64_t from, std::uint64_t /*to*/) { return from == id; });
  }
  /// Lets a trial end before any of its padding has arrived. No reports arrive either.
  void congest_all_links() {
    network.padding_delay = [](std::uint64_t, std::uint64_t) { return 60 * kSecond; };
    network.hides_reports = true;
    world.run_for(10 * kSecond);
    REQUIRE(network.paddings > 0);
  }
  /// Waits until node 3, and no other, doubts the leader.
  void make_one_follower_doubt() {
    slow_down([](std::uint64_t from, std::uint64_t to) { return from == 1 && to == 3; });
    REQUIRE(world.run_until([this] { return own_report(3).doubted_term.value != 0; }));
  }
  /// Returns true if there is an election within two seconds.
  bool elects(const std::function<void()>& ten_times_a_second = [] {}) {
    const raft::Term before = at(3).replica->node().current_term();
    for (int step = 0; step < 20; ++step) {
      ten_times_a_second();
      world.run_for(kSecond / 10);
    }
    return at(3).replica->node().current_term() != before;
  }
};

TEST_CASE_FIXTURE(Trials, "a healthy cluster sends no padding") {
  CHECK_FALSE(elects());
  CHECK(network.paddings == 0);
}

TEST_CASE_FIXTURE(Trials, "a leader with slow links is replaced, but the next one not at once") {
  // Earlier traffic says nothing about the links now.
  for (const std::uint64_t id : {2U, 3U}) {
    at(id).replica->on_receiving(at(1).replica->node().self(), 1 << 30);
  }
  slow_down_node(1);
  CHECK(elects());
  REQUIRE(await_leader() == 2);
  CHECK_FALSE(at(3).replica->ignores(at(1).replica->node().self()));
  slow_down_node(2);
  CHECK_FALSE(elects());
  slow_down_node(0);
  world.run_for(15 * kSecond);
  slow_down_node(2);
  CHECK(elects());
}

TEST_CASE_FIXTURE(Trials, "a leader stays if no majority has much faster links") {
  SUBCASE("all links are slow") {
    slow_down([](std::uint64_t, std::uint64_t) { return true; });
  }
  SUBCASE("one follower's links are slow") { slow_down_node(2); }
  SUBCASE("one of the leader's links is slow") {
    slow_down([](std::uint64_t from, std::uint64_t to) { return from == 1 && to == 2; });
  }
  SUBCASE("the other links are four times as fast") {
    slow_down_node(1);
    network.padding_delay = [](std::uint64_t, std::uint64_t to) {
      return to == 1 ? kSecond : kSecond / 4;
    };
  }
  SUBCASE("the other follower is down, and a learner is not") {
    REQUIRE(join(4, false, true));
    crash(2);
    slow_down_node(1);
  }
  CHECK_FALSE(elects([this] { CHECK(at(3).replica->node().leader()); }));
  CHECK(network.paddings > 0);
}

TEST_CASE_FIXTURE(Trials, "padding that holds up the reports on all links causes no more padding") {
  SUBCASE("all voters run") {}
  SUBCASE("one follower has never heard from the other") {
    crash(2);
    crash(3);
    restart(3);
    world.run_for(2 * kSecond);
    REQUIRE(await_leader() == 1);
  }
  congest_all_links();
  network.paddings = 0;
  ask(3, net::ServiceCall{LinkTrial::kService, "padding that arrives late"});
  world.run_for(30 * kSecond);
  CHECK(network.paddings == 0);
}

TEST_CASE_FIXTURE(Trials, "a slow leader is replaced once the followers' links have recovered") {
  congest_all_links();
  network.hides_reports = false;
  SUBCASE("the leader's links recover too, for a while") {
    slow_down_node(0);
    world.run_for(5 * kSecond);
  }
  SUBCASE("the leader's links stay slow") {}
  slow_down_node(1);
  CHECK(elects());
}

TEST_CASE("the pause between trials grows, however long each trial takes") {
  for (const raft::Micros trial : {raft::Micros{0}, 100 * kSecond}) {
    Backoff pause(kSecond);
    raft::Time now(1'000 * kSecond);
    for (const raft::Micros seconds : {1U, 2U, 4U, 8U, 16U, 16U}) {
      pause.begin(now + trial, now);
      CHECK(pause.length() == seconds * kSecond);
      now = now + trial + pause.length();
    }
  }
}

TEST_CASE_FIXTURE(Trials, "a lasting majority of doubts waits longer, but not forever") {
  make_one_follower_doubt();
  network.hides_reports = true;
  net::MemberStatus doubt = own_report(2);
  doubt.doubted_term = own_report(3).doubted_term;
  doubt.links.clear();  // a repeated echo would look like distance
  const auto repeat_doubt = [&] { at(3).replica->on_status(at(2).replica->node().self(), doubt); };
  CHECK_FALSE(elects(repeat_doubt));
  CHECK_FALSE(at(3).replica->node().leader());
  CHECK_FALSE((elects(repeat_doubt) || elects(repeat_doubt) || elects(repeat_doubt)));
  CHECK(at(3).replica->node().leader());
}

TEST_CASE_FIXTURE(Trials, "a follower returns to the leader if the others withdraw their doubts") {
  make_one_follower_doubt();
  net::MemberStatus doubt = own_report(2);
  doubt.doubted_term = own_report(3).doubted_term;
  at(3).replica->on_status(at(2).replica->node().self(), doubt);
  REQUIRE_FALSE(at(3).replica->node().leader());
  slow_down_node(0);
  // The election gets its time, because the others may doubt again.
  world.run_for(kSecond / 2);
  CHECK_FALSE(at(3).replica->node().leader());
  world.run_for(kSecond);
  CHECK(at(3).replica->node().leader());
}

TEST_CASE_FIXTURE(Trials, "a far leader may take longer than near followers") {
  ask(1, net::TransferCall{raft::NodeId(1)});
  const auto move_leader = [this](raft::Micros one_way) {
    network.distance = [one_way](std::uint64_t from, std::uint64_t to) {
      return from == 1 || to == 1 ? one_way : 0;
    };
  };
  move_leader(kSecond / 10);
  world.run_for(10 * kSecond);
  network.paddings = 0;
  slow_down_node(1);
  move_leader(kSecond / 4);
  CHECK_FALSE(elects());
  CHECK(network.paddings > 0);
}

TEST_CASE_FIXTURE(Trials, "a follower that knows only the leader's queues does not excuse them") {
  crash(2);
  slow_down_node(1);
  restart(2);
  CHECK(elects([this] { at(3).replica->on_receiving(at(1).replica->node().self(), 1'000); }));
}

TEST_CASE("padding may wait behind other data in either direction, if that moves fast") {
  for (const bool is_to_leader : {false, true}) {
    for (const bool is_fast : {false, true}) {
      Trials cluster;
      cluster.slow_down_node(1);
      const auto stream = [&] {
        for (const std::uint64_t id : {2U, 3U}) {
          const raft::MemberId sender = cluster.at(is_to_leader ? id : 1).replica->node().self();
          cluster.at(is_to_leader ? 1 : id)
              .replica->on_receiving(sender, is_fast ? 1 << 20 : 10'000);
        }
      };
      CHECK(cluster.elects(stream) == !is_fast);
    }
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
