// Members measure their distances, and prefer a leader that is near a majority.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

/// Node 1 leads three members.
struct Sites : Three {
  static constexpr raft::Micros kMillisecond = 1'000;

  Sites() {
    world.run_for(2 * kSecond);
    REQUIRE(await_leader() == 1);
  }
  /// Puts the nodes on a line. The difference of two places is their round trip in milliseconds.
  void place(const std::vector<std::uint64_t>& places_ms) {
    network.distance = [places_ms](std::uint64_t from, std::uint64_t to) {
      const auto [low, high] = std::minmax(places_ms[from - 1], places_ms[to - 1]);
      return (high - low) * kMillisecond / 2;
    };
  }
  std::uint64_t leader_after(unsigned seconds) {
    world.run_for(seconds * kSecond);
    return await_leader();
  }
  /// Lets the time pass while long messages flow from one node to another.
  void stream(std::uint64_t from, std::uint64_t to, unsigned seconds,
              std::size_t bytes_each = 10'000) {
    for (unsigned step = 0; step < 4 * seconds; ++step) {
      at(to).replica->on_receiving(node(from).self(), bytes_each);
      world.run_for(kSecond / 4);
    }
  }
  const raft::Node& node(std::uint64_t id) { return at(id).replica->node(); }
  std::uint64_t reported_ms(std::uint64_t from, std::uint64_t to) {
    return own_report(from).link_with(node(to).self())->round_trip_us.value() / kMillisecond;
  }
};

TEST_CASE_FIXTURE(Sites,
                  "round trips follow the network, and lengthen only the timeouts of far nodes") {
  const raft::Micros usual = node(1).options().election_timeout_max;
  for (const std::uint64_t far_ms : {150U, 20U, 300U, 0U}) {
    place({0, 0, far_ms});
    REQUIRE(leader_after(3) == 1);
    CHECK(reported_ms(1, 3) == far_ms);
    CHECK(reported_ms(3, 2) == far_ms);
    CHECK(reported_ms(1, 2) == 0);
    CHECK(node(1).election_timeout() == usual);
    CHECK(node(2).election_timeout() == usual);
    CHECK((node(3).election_timeout() - usual) / kMillisecond == 2 * far_ms);
  }
  place({0, 0, 100});
  crash(2);
  REQUIRE(leader_after(3) == 1);
  CHECK((node(1).election_timeout() - usual) / kMillisecond == 200);
}

TEST_CASE("a leader hands over only to a voter that is much nearer to a majority" *
          doctest::test_suite("slow")) {
  const auto leader_with = [](const std::vector<std::uint64_t>& places_ms) {
    Sites sites;
    sites.place(places_ms);
    CHECK(sites.leader_after(3) == 1);
    const std::uint64_t leader = sites.leader_after(4);
    CHECK(sites.leader_after(20) == leader);
    return leader;
  };
  CHECK(leader_with({0, 8, 8}) == 1);
  CHECK(leader_with({0, 20, 20}) == 2);
  CHECK(leader_with({0, 100, 180}) == 1);
  CHECK(leader_with({0, 100, 150}) == 2);
  CHECK(leader_with({0, 300, 300}) == 2);
}

TEST_CASE_FIXTURE(Sites, "a far leader stays while the near voters have no majority") {
  place({0, 100, 100});
  REQUIRE(leader_after(3) == 1);
  crash(2);
  CHECK(leader_after(10) == 1);
  restart(2);
  CHECK(leader_after(5) != 1);
}

TEST_CASE_FIXTURE(Sites, "a far leader stays while only it reaches both near sites") {
  REQUIRE((join(4) && join(5)));
  place({0, 120, 120, 128, 128});
  REQUIRE(leader_after(2) == 1);
  bool is_one_way = false;
  SUBCASE("one near voter has no majority") { crash(3); }
  SUBCASE("each near voter has a majority") {}
  SUBCASE("only one direction is down") { is_one_way = true; }
  const auto usual = network.distance;
  network.distance = [=](std::uint64_t from, std::uint64_t to) {
    const bool is_down = from != 1 && to != 1 && from / 2 != to / 2 && (from < to || !is_one_way);
    return is_down ? 3'600 * kSecond : usual(from, to);
  };
  const raft::Term term = node(1).current_term();
  CHECK(leader_after(10) == 1);
  CHECK(node(1).current_term() == term);
  network.distance = usual;
  CHECK(leader_after(5) != 1);
}

TEST_CASE_FIXTURE(Sites, "a far voter that has to lead during its rest hands over again") {
  place({0, 100, 100});
  REQUIRE(leader_after(7) == 2);
  at(3).disk->space_report().low = true;
  world.run_for(kSecond / 2);
  at(2).replica->shut_down([] {});
  REQUIRE(leader_after(1) == 1);
  at(3).disk->space_report().low = false;
  crash(2);
  restart(2);
  CHECK(leader_after(5) != 1);
}

TEST_CASE_FIXTURE(Sites, "a far leader does not hand over to a voter in trouble") {
  at(2).disk->space_report().low = true;
  place({0, 100, 100});
  const raft::Term term = node(1).current_term();
  CHECK(leader_after(8) == 3);
  CHECK(node(1).current_term() == term + 1);
}

TEST_CASE_FIXTURE(Sites, "a deposed leader gets leadership back for its place only after a rest" *
                             doctest::test_suite("slow")) {
  REQUIRE((join(4) && join(5)));
  network.distance = [](std::uint64_t from, std::uint64_t to) {
    return from == 1 || to == 1 ? 25'000U : 50'000U;
  };
  REQUIRE(leader_after(5) == 1);
  for (const unsigned rest_s : {3U, 6U, 12U}) {
    network.cut(raft::NodeId(1));
    world.run_for(2 * kSecond);
    network.heal();
    CHECK(leader_after(rest_s) != 1);
    REQUIRE(leader_after(4) == 1);
  }
}

TEST_CASE_FIXTURE(Sites, "the nearest voter sets no standard while it is in trouble") {
  REQUIRE((join(4) && join(5)));
  at(2).disk->space_report().low = true;
  network.distance = [](std::uint64_t from, std::uint64_t to) {
    return from == 1 || to == 1 ? 100'000U : from == 2 || to == 2 ? 1'000U : 20'000U;
  };
  CHECK(leader_after(8) == 3);
}

TEST_CASE_FIXTURE(
    Sites, "a near leader that stops hands over to its neighbor, and waits for the far node") {
  place({0, 300, 0});
  REQUIRE(leader_after(3) == 1);
  bool has_stopped = false;
  at(1).replica->shut_down([&has_stopped] { has_stopped = true; });
  world.run_for(300'000);
  CHECK_FALSE(has_stopped);
  CHECK(leader_after(1) == 3);
  CHECK(has_stopped);
}

TEST_CASE_FIXTURE(Sites, "a leader that stops prefers its neighbor while no voter has a majority") {
  place({0, 100, 0});
  REQUIRE(leader_after(3) == 1);
  // After a restart of the neighbor, this link is the last one to be reported.
  network.distance = [usual = network.distance](std::uint64_t from, std::uint64_t to) {
    return from == 3 && to == 2 ? 3'600 * kSecond : usual(from, to);
  };
  REQUIRE(leader_after(2) == 1);
  at(1).replica->shut_down([] {});
  CHECK(leader_after(1) == 3);
}

TEST_CASE_FIXTURE(Sites, "an operator's choice outweighs distance, but not trouble, for one term") {
  place({0, 100, 100});
  SUBCASE("the far node leads already") {}
  SUBCASE("another node leads") { REQUIRE(leader_after(8) == 2); }
  ask(await_leader(), net::TransferCall{raft::NodeId(1)});
  CHECK(leader_after(20) == 1);
  at(1).disk->space_report().low = true;
  CHECK(leader_after(1) == 2);
  CHECK_FALSE(node(1).is_appointed());
  CHECK_FALSE(node(2).is_appointed());
}

TEST_CASE("delays do not count as distance while the leader's links or its processor are loaded") {
  for (const bool is_processor : {false, true}) {
    Sites sites;
    sites.at(1).uses_whole_processor = is_processor;
    sites.place({0, 100, 100});
    for (int step = 0; step < 40; ++step) {
      for (const std::uint64_t id : {2U, 3U}) {
        if (!is_processor) sites.at(id).replica->on_receiving(sites.node(1).self(), 10'000);
      }
      sites.world.run_for(kSecond / 4);
    }
    CHECK(sites.await_leader() == 1);
    sites.at(1).uses_whole_processor = false;
    CHECK(sites.leader_after(8) == 2);
  }
}

TEST_CASE("delays on an idle link do not count as distance while another link is loaded") {
  for (const std::uint64_t sender : {1U, 2U, 3U}) {
    for (const std::uint64_t receiver : {1U, 2U, 3U}) {
      if (sender == receiver) continue;
      CAPTURE(sender);
      CAPTURE(receiver);
      Sites sites;
      const auto all_reported_ms = [&sites] {
        return std::vector{sites.reported_ms(1, 2), sites.reported_ms(1, 3),
                           sites.reported_ms(2, 1), sites.reported_ms(3, 1)};
      };
      sites.place({0, 100, 100});
      sites.stream(sender, receiver, 3);
      CHECK(all_reported_ms() == std::vector<std::uint64_t>(4, 0));
      sites.world.run_for(3 * kSecond);
      CHECK(all_reported_ms() == std::vector<std::uint64_t>(4, 100));
    }
  }
}

TEST_CASE_FIXTURE(Sites, "a few split messages do not keep a distance from rising") {
  place({0, 0, 100});
  stream(1, 2, 3, 500);
  CHECK(reported_ms(2, 3) == 100);
}

TEST_CASE_FIXTURE(Sites, "under load, only a restart renews a distance") {
  place({0, 0, 100});
  stream(1, 2, 1);
  stream(1, 2, 2);
  CHECK(reported_ms(2, 3) == 0);
  crash(3);
  restart(3);
  stream(1, 2, 1);
  CHECK(reported_ms(2, 3) == 100);
}

TEST_CASE("a pause doubles up to a limit, and starts over after a long time") {
  Backoff backoff(kSecond);
  raft::Time now;
  for (int round = 0; round < 2; ++round) {
    for (const unsigned seconds : {1U, 2U, 4U, 8U, 16U, 16U}) {
      backoff.begin(now);
      now = now + seconds * kSecond;
      CHECK((backoff.lasts(now - 1) && !backoff.lasts(now)));
    }
    now = now + 17 * kSecond;
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
