// Linearizable reads (thesis 6.4).
#include <vector>

#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

ReadId read(Stage& stage) {
  const Answer<ReadId> id = stage.node().read(stage.now());
  REQUIRE(id);
  return *id;
}

/// Returns the leader of a cluster of five, in term 1. Entry 1 is committed.
Stage leader_of_five() {
  Start start;
  start.configuration = voters({1, 2, 3, 4, 5});
  Stage stage(start);
  stage.lead({2, 3});
  stage.sent.clear();
  return stage;
}

void answer(Stage& stage, std::uint64_t from, std::uint64_t round) {
  stage.receive(from, HeartbeatResponse{stage.node().current_term(), round});
}

TEST_CASE("a read is answered once a majority confirms a heartbeat that was sent after the read") {
  Stage stage = leader_of_five();
  const ReadId id = read(stage);
  stage.carry_out();
  const std::uint64_t round = stage.take_one<HeartbeatRequest>(2).round;
  answer(stage, 2, round);
  CHECK(stage.reads.empty());
  answer(stage, 2, round);  // a second response from the same voter does not count
  CHECK(stage.reads.empty());
  answer(stage, 4, round);
  REQUIRE(stage.reads.size() == 1);
  CHECK(stage.reads[0].id == id);
  CHECK(stage.reads[0].index == Index(1));
}

TEST_CASE("a late heartbeat response does not confirm a newer heartbeat round") {
  Stage stage = leader_of_five();
  read(stage);
  stage.carry_out();
  const std::uint64_t first = stage.take_one<HeartbeatRequest>(2).round;
  answer(stage, 2, first);
  answer(stage, 3, first);
  REQUIRE(stage.reads.size() == 1);

  read(stage);
  stage.carry_out();
  const std::uint64_t second = stage.take<HeartbeatRequest>(2).back().round;
  CHECK(second > first);
  answer(stage, 4, first);
  answer(stage, 5, first);
  CHECK(stage.reads.size() == 1);
  answer(stage, 4, second);
  answer(stage, 5, second + 7);  // the leader never started this round
  CHECK(stage.reads.size() == 1);
  answer(stage, 5, second);
  CHECK(stage.reads.size() == 2);
}

TEST_CASE("reads that arrive early in a heartbeat round wait, and then share the next round") {
  Stage stage = leader_of_five();
  read(stage);
  read(stage);
  stage.carry_out();
  const std::uint64_t first = stage.take_one<HeartbeatRequest>(2).round;
  read(stage);
  read(stage);
  read(stage);
  stage.carry_out();
  CHECK(stage.take<HeartbeatRequest>(2).empty());
  answer(stage, 2, first);
  answer(stage, 3, first);
  CHECK(stage.reads.size() == 2);
  // The next round starts immediately, without a timer.
  const std::uint64_t second = stage.take_one<HeartbeatRequest>(2).round;
  answer(stage, 2, second);
  answer(stage, 3, second);
  CHECK(stage.reads.size() == 5);
}

TEST_CASE("rounds to far members overlap, and each confirms only the reads that came before it") {
  Stage stage = leader_of_five();
  std::vector<std::uint64_t> rounds;
  for (int i = 0; i < 4; ++i) {
    read(stage);
    stage.carry_out();
    stage.pass(500);  // a timer begins the round
    rounds.push_back(stage.take_one<HeartbeatRequest>(2).round);
  }
  answer(stage, 2, rounds[3]);
  CHECK(stage.reads.empty());
  answer(stage, 3, rounds[0]);
  CHECK(stage.reads.size() == 1);
  answer(stage, 4, rounds[2]);
  CHECK(stage.reads.size() == 3);
  answer(stage, 3, rounds[3]);
  CHECK(stage.reads.size() == 4);
}

TEST_CASE("the answer to a heartbeat of an earlier term confirms no read in a later one") {
  Start start;
  start.configuration = voters({1, 2, 3, 4, 5});
  Stage leader(at_term(4, start));
  leader.lead({2, 3});
  leader.sent.clear();
  read(leader);
  leader.carry_out();
  const std::uint64_t round = leader.take_one<HeartbeatRequest>(2).round;
  for (const std::uint64_t member : {2U, 3U}) {
    start.self = member;
    Stage follower(at_term(5, start));
    follower.receive(1, HeartbeatRequest{Term(3), Index(0), round});
    leader.receive(member, follower.take_one<HeartbeatResponse>(1));
  }
  CHECK(leader.reads.empty());
  for (const std::uint64_t member : {2U, 3U}) answer(leader, member, round);
  CHECK(leader.reads.size() == 1);
}

TEST_CASE("if a heartbeat round is lost, the leader repeats it with the next heartbeat") {
  Stage stage = leader_of_five();
  read(stage);
  stage.carry_out();
  const std::uint64_t round = stage.take_one<HeartbeatRequest>(2).round;
  stage.pass(stage.node().options().heartbeat_interval);
  CHECK(stage.take_one<HeartbeatRequest>(2).round == round);
}

TEST_CASE("responses from learners, or from an earlier term, do not confirm reads") {
  Start start;
  start.configuration = with_learner(voters({1, 2, 3}), 4);
  Stage stage(start);
  stage.lead({2, 3});
  read(stage);
  stage.carry_out();
  const std::uint64_t round = stage.take<HeartbeatRequest>(2).back().round;
  CHECK(round > 0);
  answer(stage, 4, round);
  stage.receive(2, HeartbeatResponse{Term(0), round});
  CHECK(stage.reads.empty());
  answer(stage, 2, round);
  CHECK(stage.reads.size() == 1);
}

TEST_CASE("reads are refused until the leader has committed an entry of its own term") {
  Start start = at_term(1);
  start.log = entries(1, {1, 1});
  Stage stage(start);
  CHECK(stage.node().read(stage.now()).error() == Refusal::kNotLeader);
  stage.elect({2, 3});
  stage.receive(2, stored(2, 2));
  CHECK(stage.node().read(stage.now()).error() == Refusal::kNotReady);
  stage.receive(2, stored(2, 3));
  read(stage);
}

TEST_CASE("the read index is the commit index at the time the read was requested") {
  Stage stage = leader_of_five();
  REQUIRE(stage.node().propose(stage.now(), "x"));
  stage.carry_out();
  read(stage);
  stage.carry_out();
  stage.acknowledge({2, 3});
  REQUIRE(stage.node().commit_index() == Index(2));
  read(stage);
  stage.carry_out();
  stage.answer_heartbeats({2, 3});
  stage.answer_heartbeats({2, 3});
  REQUIRE(stage.reads.size() == 2);
  CHECK(stage.reads[0].index == Index(1));
  CHECK(stage.reads[1].index == Index(2));
}

TEST_CASE("a single voter answers reads immediately") {
  Start start;
  start.configuration = voters({1});
  Stage stage(start);
  stage.lead({});
  const ReadId id = read(stage);
  stage.carry_out();
  REQUIRE(stage.reads.size() == 1);
  CHECK(stage.reads[0].id == id);
}

TEST_CASE("the number of pending reads is limited") {
  Start start;
  start.options.max_pending_reads = 3;
  Stage stage(start);
  stage.lead({2, 3});
  read(stage);
  stage.carry_out();
  read(stage);
  read(stage);
  CHECK(stage.node().read(stage.now()).error() == Refusal::kBusy);
}

TEST_CASE("a leader that steps down fails all pending reads") {
  Stage stage = leader_of_five();
  read(stage);
  stage.carry_out();
  read(stage);
  SUBCASE("pending reads fail if the leader sees a newer term") {
    stage.receive(2, append(2, 1, 1));
  }
  SUBCASE("pending reads fail if the leader gets no answer from a majority") {
    stage.pass(stage.node().options().election_timeout_max);
  }
  REQUIRE(stage.reads.size() == 2);
  CHECK(!stage.reads[0].index);
  CHECK(!stage.reads[1].index);
}

TEST_CASE("a read during a leadership transfer also needs a confirmed heartbeat round") {
  Stage stage = leader_of_five();
  REQUIRE(stage.node().transfer_leadership(stage.now(), member(2)));
  read(stage);
  stage.carry_out();
  CHECK(stage.reads.empty());
  // The transfer target has won the election in the meantime, so node 3 answers with a newer term.
  stage.receive(3, HeartbeatResponse{Term(2), 1});
  REQUIRE(stage.reads.size() == 1);
  CHECK(!stage.reads[0].index);
}

}  // namespace
}  // namespace ticketd::raft::testing
