// How a follower handles AppendEntries (Raft 5.3).
#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

Start follower(Entries log, std::uint64_t term, std::uint64_t commit = 0) {
  Start start = at_term(term);
  start.log = std::move(log);
  start.hard_state.commit_index = Index(commit);
  return start;
}

TEST_CASE(
    "a follower refuses an append that does not match its log, and says where to probe next") {
  Stage shorter(follower(entries(1, {1, 1}), 2));
  shorter.receive(2, append(2, 5, 2, entries(6, {2})));
  CHECK(shorter.take_one<AppendResponse>(2) ==
        AppendResponse{Term(2), false, Index(5), Index(2), Term(1)});

  Stage other(follower(entries(1, {1, 2, 2, 2}), 3));
  other.receive(2, append(3, 4, 1));
  CHECK(other.take_one<AppendResponse>(2) ==
        AppendResponse{Term(3), false, Index(4), Index(1), Term(1)});
  CHECK(other.node().last_index() == Index(4));
}

TEST_CASE("an append replaces conflicting entries, and only the new entries are saved") {
  Stage stage(follower(entries(1, {1, 1, 1, 1}), 2));
  stage.receive(2, append(2, 2, 1, entries(3, {2})));
  CHECK(stage.node().last_index() == Index(3));
  CHECK(stage.node().last_term() == Term(2));
  REQUIRE(stage.saves.size() == 1);
  CHECK(stage.saves[0].entries == entries(3, {2}));
  CHECK(stage.take_one<AppendResponse>(2) == stored(2, 3));
}

TEST_CASE("a repeated or late append does not truncate matching entries") {
  Stage stage(follower({}, 2));
  stage.receive(2, append(2, 0, 0, entries(1, {1, 1, 2, 2})));
  stage.take<AppendResponse>();
  const std::size_t saves = stage.saves.size();
  stage.receive(2, append(2, 0, 0, entries(1, {1, 1})));
  CHECK(stage.node().last_index() == Index(4));
  CHECK(stage.saves.size() == saves);
  // The response acknowledges only the entries of this request.
  CHECK(stage.take_one<AppendResponse>(2) == stored(2, 2));
  stage.receive(2, append(2, 1, 1));
  CHECK(stage.take_one<AppendResponse>(2) == stored(2, 1));
}

TEST_CASE("a follower commits only entries that are known to match the leader's log") {
  // Entries 2 and 3 are from an old leader. An empty append after entry 1 must not commit them.
  Stage stage(follower(entries(1, {1, 1, 1}), 2));
  stage.receive(2, append(2, 1, 1, {}, 3));
  CHECK(stage.node().commit_index() == Index(1));
  stage.receive(2, append(2, 1, 1, entries(2, {2}), 3));
  CHECK(stage.node().commit_index() == Index(2));
  CHECK(stage.applied.size() == 2);
}

TEST_CASE("an append that starts below the commit index is answered with the commit index") {
  Stage stage(follower(entries(1, {1, 1, 1, 1}), 2, 3));
  stage.receive(2, append(2, 1, 1, entries(2, {1, 1, 1, 2})));
  CHECK(stage.take_one<AppendResponse>(2) == stored(2, 3));
  CHECK(stage.node().last_index() == Index(4));
}

TEST_CASE("an append that starts in the compacted log is answered with the compacted index") {
  Start start = at_term(7);
  start.compacted = {Index(10), Term(6)};
  Stage stage(start);
  stage.receive(2, append(7, 4, 0, entries(5, {1})));
  CHECK(stage.take_one<AppendResponse>(2) == stored(7, 10));
  CHECK(stage.node().last_index() == Index(10));
}

TEST_CASE("a node aborts if an append claims that the last compacted entry has term 0") {
  CHECK(aborts([] {
    Start start = at_term(7);
    start.compacted = {Index(10), Term(6)};
    Stage stage(start);
    stage.receive(2, append(7, 10, 0, entries(11, {7})));
  }));
}

TEST_CASE("a node aborts if an append conflicts with a committed entry") {
  CHECK(aborts([] {
    Stage stage(follower(entries(1, {1, 1, 1}), 2, 2));
    stage.receive(2, append(2, 1, 1, entries(2, {2})));
  }));
  CHECK(aborts([] {
    Stage stage(follower(entries(1, {1, 1, 1}), 2, 2));
    stage.receive(2, append(2, 2, 2));
  }));
  CHECK(!aborts([] {
    Stage stage(follower(entries(1, {1, 1, 1}), 2, 2));
    stage.receive(2, append(2, 2, 1, entries(3, {2})));
  }));
}

TEST_CASE("a node aborts if the leader relies on entries that the node's disk has lost") {
  CHECK(aborts([] {
    Stage stage(follower(entries(1, {1}), 2));
    stage.receive(2, HeartbeatRequest{Term(2), Index(2), 0});
  }));
}

TEST_CASE("malformed appends are dropped") {
  Stage stage(at_term(2));
  Entries gap = entries(1, {1, 1, 1});
  gap.erase(gap.begin() + 1);
  for (const AppendRequest& request :
       {append(2, 0, 0, gap), append(2, 0, 0, entries(1, {2, 1})), append(2, 0, 0, entries(1, {3})),
        append(2, 0, 0, entries(2, {1})), append(2, 3, 3), append(2, 0, 1)}) {
    stage.receive(2, request);
  }
  CHECK(stage.node().last_index() == Index(0));
  CHECK(stage.sent.empty());
  CHECK(stage.node().malformed_messages() == 6);
}

TEST_CASE("an append is acknowledged only after its entries are durable") {
  Stage stage(follower({}, 1));
  stage.stop_disk();
  stage.receive(2, append(1, 0, 0, entries(1, {1})));
  stage.receive(2, append(1, 1, 1, entries(2, {1})));
  CHECK(stage.sent.empty());
  REQUIRE(stage.saves.size() == 1);  // one save at a time
  stage.confirm();
  CHECK(stage.take_one<AppendResponse>(2) == stored(1, 1));
  REQUIRE(stage.saves.size() == 2);
  CHECK(stage.saves[1].entries == entries(2, {1}));
  stage.confirm();
  CHECK(stage.take_one<AppendResponse>(2) == stored(1, 2));
}

TEST_CASE("a repeated append is acknowledged only after the first one has been saved") {
  Stage stage(follower({}, 1));
  stage.stop_disk();
  stage.receive(2, append(1, 0, 0, entries(1, {1, 1})));
  stage.receive(2, append(1, 0, 0, entries(1, {1, 1})));
  stage.receive(2, append(1, 0, 0));
  CHECK(stage.take_one<AppendResponse>(2) == stored(1, 0));
  stage.confirm();
  CHECK(stage.take_one<AppendResponse>(2) == stored(1, 2));
}

TEST_CASE("acknowledgements that wait for the same save are combined into one") {
  Stage stage(follower({}, 1));
  stage.stop_disk();
  stage.receive(2, append(1, 0, 0, entries(1, {1})));
  for (std::uint64_t i = 1; i < 50; ++i) {
    stage.receive(2, append(1, i, 1, entries(i + 1, {1})));
  }
  stage.confirm();
  stage.confirm();
  const std::vector<AppendResponse> answers = stage.take<AppendResponse>(2);
  REQUIRE(answers.size() == 2);
  CHECK(answers[1] == stored(1, 50));
}

TEST_CASE("committed entries are applied only after they are durable on this node") {
  Stage stage(follower({}, 1));
  stage.stop_disk();
  stage.receive(2, append(1, 0, 0, entries(1, {1}), 1));
  CHECK(stage.node().commit_index() == Index(1));
  CHECK(stage.applied.empty());
  stage.confirm();
  CHECK(stage.applied.size() == 1);
}

TEST_CASE("a follower does not acknowledge entries to the leader of an earlier term") {
  Stage stage(follower({}, 1));
  stage.stop_disk();
  stage.receive(2, append(1, 0, 0, entries(1, {1, 1, 1})));
  // A new leader replaces entries that are not durable yet.
  stage.receive(3, append(2, 1, 1, entries(2, {2})));
  stage.confirm();
  CHECK(stage.take<AppendResponse>(2).empty());
  CHECK(stage.take<AppendResponse>(3).empty());
  REQUIRE(stage.saves.size() == 2);
  CHECK(stage.saves[1].entries == entries(2, {2}));
  CHECK(stage.saves[1].hard_state->current_term == Term(2));
  stage.confirm();
  CHECK(stage.take<AppendResponse>(2).empty());
  CHECK(stage.take_one<AppendResponse>(3) == stored(2, 2));
}

TEST_CASE("a node sends no response in a new term until that term is durable") {
  Stage stage;
  stage.stop_disk();
  stage.receive(2, HeartbeatRequest{Term(4), Index(0), 1});
  stage.receive(2, append(4, 7, 3));
  CHECK(stage.sent.empty());
  stage.confirm();
  CHECK(stage.take<HeartbeatResponse>(2).size() == 1);
  CHECK(stage.take<AppendResponse>(2).size() == 1);
}

TEST_CASE("a new commit index does not trigger a save, but is included in the next one") {
  Stage stage(follower({}, 1));
  stage.receive(2, append(1, 0, 0, entries(1, {1})));
  const std::size_t saves = stage.saves.size();
  stage.receive(2, append(1, 1, 1, {}, 1));
  CHECK(stage.saves.size() == saves);
  stage.receive(2, append(1, 1, 1, entries(2, {1}), 1));
  REQUIRE(stage.saves.size() == saves + 1);
  CHECK(stage.saves.back().hard_state->commit_index == Index(1));
}

TEST_CASE("the disk may delay the entries of a follower, but no term and no entry of a leader") {
  Stage following(follower({}, 1));
  following.receive(2, append(1, 0, 0, entries(1, {1})));
  CHECK(following.saves.back().may_wait);
  following.receive(2, append(2, 1, 1));
  CHECK_FALSE(following.saves.back().may_wait);

  Stage leading;
  leading.lead({2, 3});
  REQUIRE_FALSE(leading.saves.back().entries.empty());
  CHECK_FALSE(leading.saves.back().may_wait);
}

TEST_CASE("the number of responses that wait for a hung disk is limited") {
  Stage stage(follower({}, 1));
  stage.stop_disk();
  for (std::uint64_t i = 0; i < 20'000; ++i) {
    stage.receive(2, HeartbeatRequest{Term(2), Index(0), i});
  }
  stage.confirm();
  CHECK(stage.take<HeartbeatResponse>(2).size() < 5'000);
}

}  // namespace
}  // namespace ticketd::raft::testing
