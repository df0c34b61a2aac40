// After a start or an outage, a node tries each member's address once before it serves.
#include <doctest/doctest.h>

#include <cstdint>
#include <variant>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

/// Three voters and a learner. The voters can elect a leader without it.
struct SearchingVoters : Cluster {
  static constexpr std::uint64_t kLearner = 4;

  SearchingVoters() {
    search_time = 4 * kSecond;
    bootstrap(1);
    REQUIRE((join(2) && join(3) && join(kLearner, false, true)));
  }
  void restart_voters() {
    for (const std::uint64_t id : {1U, 2U, 3U}) crash(id);
    for (const std::uint64_t id : {1U, 2U, 3U}) restart(id);
    began = world.now();
  }
  /// Lets attempts to reach the learner last much longer than the search time.
  void delay_attempts() {
    network.distance = [](std::uint64_t, std::uint64_t to) {
      return to == kLearner ? 60 * kSecond : 0;
    };
  }
  /// Returns the time from `began` until the cluster has issued a number.
  raft::Micros time_to_serve() {
    REQUIRE(std::holds_alternative<ticket::Done>(take(await_leader())));
    return world.now() - began;
  }

  raft::Time began;
};

TEST_CASE_FIXTURE(SearchingVoters,
                  "a start does not wait for a member at whose address nothing listens") {
  crash(kLearner);
  restart_voters();
  await_leader();
  began = world.now();
  CHECK(time_to_serve() < kSecond / 20);
}

TEST_CASE_FIXTURE(SearchingVoters,
                  "a start waits for a silent member until the attempt has failed") {
  SUBCASE("it is cut off") { network.cut(raft::NodeId(kLearner)); }
  SUBCASE("it is frozen") { freeze(kLearner); }
  restart_voters();
  const raft::Micros took = time_to_serve();
  CHECK(took >= FakeTransport::kDialTimeout);
  CHECK(took < search_time / 2);
}

TEST_CASE_FIXTURE(SearchingVoters,
                  "a start waits only for the search time if an attempt never ends") {
  delay_attempts();
  restart_voters();
  const raft::Micros took = time_to_serve();
  CHECK(took >= search_time);
  CHECK(took < search_time + kSecond);
}

TEST_CASE_FIXTURE(SearchingVoters, "after an outage, only a new attempt to reach a member counts") {
  crash(kLearner);
  world.run_for(kSecond);
  for (const std::uint64_t id : {1U, 2U, 3U}) network.cut(raft::NodeId(id));
  world.run_for(20 * kSecond);
  network.heal();
  began = world.now();
  SUBCASE("the attempt fails") { CHECK(time_to_serve() < search_time / 2); }
  SUBCASE("the attempt never ends") {
    delay_attempts();
    CHECK(time_to_serve() >= search_time);
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
