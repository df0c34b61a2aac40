// The commit rule (Raft 5.4.2) and the delivery of committed entries.
#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

void propose(Stage& stage) {
  REQUIRE(stage.node().propose(stage.now(), "x"));
  stage.carry_out();
}

TEST_CASE("a leader never commits an entry from an earlier term by counting replicas (figure 8)") {
  Start start = at_term(3);
  start.configuration = voters({1, 2, 3, 4, 5});
  start.log = entries(1, {1, 2});
  Stage stage(start);
  stage.elect({2, 3});
  // A majority has entry 2, of term 2, but a leader from term 3 could still overwrite it.
  stage.receive(2, stored(4, 2));
  stage.receive(3, stored(4, 2));
  CHECK(stage.node().commit_index() == Index(0));
  stage.receive(2, stored(4, 3));
  stage.receive(3, stored(4, 3));
  CHECK(stage.node().commit_index() == Index(3));
  CHECK(stage.applied.size() == 3);
}

TEST_CASE("half of the voters are not a majority") {
  Start start;
  start.configuration = voters({1, 2, 3, 4});
  Stage stage(start);
  stage.elect({2, 3});
  stage.receive(2, stored(1, 1));
  CHECK(stage.node().commit_index() == Index(0));
  stage.receive(4, stored(1, 1));
  CHECK(stage.node().commit_index() == Index(1));
}

TEST_CASE("learners do not count toward the majority") {
  Start start;
  start.configuration = with_learner(with_learner(voters({1, 2, 3}), 4), 5);
  Stage stage(start);
  stage.elect({2});
  stage.receive(4, stored(1, 1));
  stage.receive(5, stored(1, 1));
  CHECK(stage.node().commit_index() == Index(0));
  stage.receive(3, stored(1, 1));
  CHECK(stage.node().commit_index() == Index(1));
}

TEST_CASE("followers are told immediately when an entry marked with announce() is committed") {
  Stage stage;
  stage.lead({2, 3});
  for (const bool announced : {false, true}) {
    stage.sent.clear();
    propose(stage);
    const Index index = stage.node().last_index();
    if (announced) stage.node().announce(index);
    stage.receive(2, stored(1, index.value));
    REQUIRE(stage.node().commit_index() == index);
    CHECK(stage.take<HeartbeatRequest>(3).empty());
    stage.receive(3, stored(1, index.value));
    for (const std::uint64_t follower : {2U, 3U}) {
      const auto heard = stage.take<HeartbeatRequest>(follower);
      REQUIRE(heard.size() == (announced ? 1 : 0));
      if (announced) CHECK(heard.front().commit_index == index);
    }
  }
}

TEST_CASE("the leader counts toward the majority only for entries on its own disk") {
  Stage stage;
  stage.lead({2, 3});
  stage.stop_disk();
  propose(stage);
  stage.receive(2, stored(1, 2));
  CHECK(stage.node().commit_index() == Index(1));
  stage.confirm();
  CHECK(stage.node().commit_index() == Index(2));
}

TEST_CASE("the leader may commit an entry before saving it, but applies it only after saving it") {
  Stage stage;
  stage.lead({2, 3});
  stage.stop_disk();
  propose(stage);
  stage.receive(2, stored(1, 2));
  stage.receive(3, stored(1, 2));
  CHECK(stage.node().commit_index() == Index(2));
  CHECK(stage.applied.size() == 1);
  CHECK(stage.node().applied_index() == Index(1));
  stage.confirm();
  CHECK(stage.applied.size() == 2);
}

TEST_CASE("a single voter commits an entry only after it is durable") {
  Start start;
  start.configuration = voters({1});
  Stage stage(start);
  stage.lead({});
  stage.stop_disk();
  propose(stage);
  CHECK(stage.node().commit_index() == Index(1));
  CHECK(stage.applied.size() == 1);
  stage.confirm();
  CHECK(stage.applied.size() == 2);
}

TEST_CASE("committed entries are delivered once each, in order and without gaps") {
  Stage stage;
  stage.lead({2, 3});
  for (int i = 0; i < 40; ++i) {
    for (int burst = 0; burst <= i % 5; ++burst) {
      REQUIRE(stage.node().propose(stage.now(), std::to_string(i)));
    }
    stage.carry_out();
    if (i % 3 == 0) {
      stage.acknowledge({2});
    }
  }
  stage.acknowledge({2});
  Index expected(1);
  for (const Entry& entry : stage.applied) {
    CHECK(entry.index == expected);
    ++expected;
  }
  CHECK(stage.applied.size() == stage.node().last_index().value);
}

TEST_CASE("after a restart, only entries that were not yet applied are delivered") {
  Start start = at_term(2);
  start.log = entries(1, {1, 1, 2, 2});
  start.applied = Index(2);
  // The saved commit index may be behind the applied index.
  start.hard_state.commit_index = Index(1);
  Stage stage(start);
  CHECK(stage.node().commit_index() == Index(2));
  stage.receive(2, append(2, 4, 2, {}, 4));
  REQUIRE(stage.applied.size() == 2);
  CHECK(stage.applied[0].index == Index(3));
}

}  // namespace
}  // namespace ticketd::raft::testing
