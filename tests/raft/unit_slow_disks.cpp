// The allowances for slow disks: their members, their limits, and their ends.
#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

TEST_CASE("a leader makes way for a voter with a faster disk in each term, but not for a learner") {
  Start start;
  start.configuration = with_learner(voters({1, 3, 4}), 2);
  Stage stage(start);
  for (int term = 0; term < 2; ++term) {
    stage.lead({2, 3, 4});
    for (const std::uint64_t faster : {2U, 4U}) {
      CHECK_FALSE(stage.node().left_for_disk());
      stage.acknowledge({2, 3, 4});
      stage.stop_disk();
      REQUIRE(stage.node().propose(stage.now(), "x"));
      stage.carry_out();
      stage.acknowledge({faster});
      stage.pass_heard_by(kDefaults.election_timeout_max, {2, 3, 4});
      stage.run_disk();
    }
    CHECK(stage.node().left_for_disk());
    CHECK(stage.take<TimeoutNowRequest>(4).size() == 1);
    stage.sent.clear();
  }
}

TEST_CASE("a late vote prolongs elections up to a limit, and only until there is a leader") {
  Stage stage;
  const Micros timeout = kDefaults.election_timeout_max;
  const auto campaign = [&stage] {
    while (stage.node().role() != Role::kPreCandidate) stage.pass_to_deadline();
    stage.receive(2, VoteResponse{stage.node().current_term() + 1, true, true});
    return stage.node().next_deadline() - stage.now();
  };
  const auto answer_after = [&stage](Micros time, bool is_granted) {
    stage.pass(time);
    stage.receive(2, VoteResponse{stage.node().current_term(), false, is_granted});
  };
  for (const bool wins : {true, false, true}) {
    CHECK(campaign() <= timeout);
    answer_after(20 * timeout, false);
    CHECK(campaign() <= timeout);
    answer_after(20 * timeout, true);
    CHECK(campaign() / timeout == 8);
    if (wins) {
      answer_after(0, true);
    } else {
      stage.receive(3, append(stage.node().current_term().value, 0, 0));
      answer_after(20 * timeout, true);
    }
  }
}

TEST_CASE("a voter with a slow disk gives the candidate a whole timeout after each vote") {
  Stage stage;
  stage.pass(kDefaults.election_timeout_max);
  for (std::uint64_t term = 1; term <= 8; ++term) {
    stage.stop_disk();
    stage.receive(2, vote(term, 0, 0));
    stage.pass(kDefaults.election_timeout_max - 1);
    stage.run_disk();
    CHECK(stage.node().role() == Role::kFollower);
    CHECK(stage.node().next_deadline() >= stage.now() + kDefaults.election_timeout_min);
  }
}

TEST_CASE("a transfer may take longer only if the last save was slow") {
  Stage stage;
  stage.lead({2, 3});
  const Micros timeout = kDefaults.election_timeout_max;
  for (const Micros save : {timeout, Micros{0}, timeout}) {
    stage.stop_disk();
    REQUIRE(stage.node().propose(stage.now(), "x"));
    stage.carry_out();
    stage.pass_heard_by(save, {2, 3});
    stage.run_disk();
    REQUIRE(stage.node().transfer_leadership(stage.now(), member(2)));
    stage.pass_heard_by(2 * timeout, {2, 3});
    CHECK(stage.node().ready_to_serve() == (save == 0));
    stage.pass_heard_by(2 * timeout, {2, 3});
  }
}

}  // namespace
}  // namespace ticketd::raft::testing
