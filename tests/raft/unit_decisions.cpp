// The reasons that a node gives for its votes, timeouts, handovers and retries.
#include <optional>
#include <vector>

#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

/// A node in term 4 whose log ends at index 2 of term 3.
struct Recording : Stage {
  static Start with_log(Start start) {
    start.log = entries(1, {2, 3});
    return at_term(4, start);
  }
  explicit Recording(const Start& start = {}) : Stage(with_log(start)) {
    node().record_decisions(true);
  }
  template <class Kind>
  std::vector<Kind> all() const {
    std::vector<Kind> found;
    for (const Decision& each : decisions) {
      if (const auto* typed = std::get_if<Kind>(&each)) found.push_back(*typed);
    }
    return found;
  }
  template <class Kind>
  Kind last() const {
    const std::vector<Kind> found = all<Kind>();
    REQUIRE_FALSE(found.empty());
    return found.back();
  }
  Ballot ballot_for(std::uint64_t candidate, const VoteRequest& request) {
    decisions.clear();
    receive(candidate, request);
    REQUIRE(all<decision::Voted>().size() == 1);
    const Ballot ballot = last<decision::Voted>().ballot;
    const std::vector<VoteResponse> responses = take<VoteResponse>(candidate);
    CHECK((ballot == Ballot::kGranted) == (!responses.empty() && responses.back().granted));
    return ballot;
  }
  std::vector<decision::Transferred::Step> transfer_steps() const {
    std::vector<decision::Transferred::Step> steps;
    for (const auto& each : all<decision::Transferred>()) {
      if (steps.empty() || steps.back() != each.step) steps.push_back(each.step);
    }
    return steps;
  }
};

TEST_CASE("a node records decisions only while it is asked to") {
  Stage stage;
  stage.lead({2});
  stage.receive(3, vote(9, 9, 9));
  stage.pass(3 * kDefaults.election_timeout_max);
  CHECK(stage.decisions.empty());
  stage.node().record_decisions(true);
  stage.pass_to_deadline();
  CHECK(stage.decisions.size() == 1);
  stage.node().record_decisions(false);
  stage.pass_to_deadline();
  CHECK(stage.decisions.size() == 1);
}

TEST_CASE("each vote request gets one decision, which names its reason") {
  Recording stage;
  CHECK(stage.ballot_for(2, pre_vote(5, 2, 3)) == Ballot::kGranted);
  CHECK(stage.ballot_for(2, pre_vote(5, 1, 3)) == Ballot::kOlderLog);
  CHECK(stage.ballot_for(2, pre_vote(4, 2, 3)) == Ballot::kOldTerm);
  CHECK(stage.ballot_for(2, vote(3, 2, 3)) == Ballot::kOldTerm);
  stage.receive(3, append(4, 2, 3));
  for (const VoteRequest& request : {pre_vote(5, 2, 3), vote(4, 2, 3), vote(5, 2, 3)}) {
    CHECK(stage.ballot_for(2, request) == Ballot::kHasLeader);
    CHECK(stage.last<decision::Voted>().leader == member(3));
  }
  stage.pass(kDefaults.election_timeout_max);
  CHECK(stage.ballot_for(2, vote(5, 9, 2)) == Ballot::kOlderLog);
  CHECK(stage.ballot_for(2, vote(5, 2, 3)) == Ballot::kGranted);
  CHECK(stage.ballot_for(3, vote(5, 2, 3)) == Ballot::kVotedForAnother);
  CHECK(stage.last<decision::Voted>().hard.voted_for == member(2));
}

TEST_CASE("an election timeout names the silent leader, and what keeps the node from campaigning") {
  Start start;
  std::optional<Obstacle> expected;
  SUBCASE("nothing") {}
  SUBCASE("its disk") { expected = Obstacle::kDiskStuck; }
  SUBCASE("its shutdown") { expected = Obstacle::kStopping; }
  SUBCASE("its lack of a vote") {
    expected = Obstacle::kNotVoter;
    start.configuration = with_learner(voters({2, 3}), 1);
  }
  Recording stage(start);
  stage.node().set_disk_hangs(expected == Obstacle::kDiskStuck);
  if (expected == Obstacle::kStopping) stage.node().stop_campaigning();
  stage.receive(3, append(4, 2, 3));
  const Time heard = stage.now();
  stage.pass_to_deadline();
  const auto timeout = stage.last<decision::TimedOut>();
  CHECK(timeout.leader == member(3));
  CHECK(timeout.silence == stage.now() - heard);
  CHECK(timeout.obstacle == expected);
  CHECK(stage.take<VoteRequest>().empty() == expected.has_value());
}

TEST_CASE("a leader records who has elected it, and why it steps down") {
  using Why = decision::SteppedDown::Why;
  Recording stage;
  stage.lead({3});
  CHECK(stage.all<decision::Won>().size() == 2);
  CHECK(stage.last<decision::Won>().term == Term(5));
  CHECK(stage.last<decision::Won>().supporters == std::vector{member(3)});
  Why expected = Why::kNoMajority;
  SUBCASE("no majority answers") {}
  SUBCASE("its disk hangs") {
    expected = Why::kDiskHangs;
    stage.node().set_disk_hangs(true);
  }
  stage.pass(kDefaults.election_timeout_max);
  CHECK(stage.last<decision::SteppedDown>().why == expected);
}

TEST_CASE("a handover that fails is recorded step by step") {
  using Step = decision::Transferred::Step;
  Recording stage;
  stage.lead({2, 3});
  REQUIRE(stage.node().transfer_leadership(stage.now(), member(2)));
  stage.pass_heard_by(2 * kDefaults.election_timeout_max, {2, 3});
  CHECK(stage.transfer_steps() ==
        std::vector{Step::kBegun, Step::kAskedToCampaign, Step::kTimedOut});
  CHECK(stage.last<decision::Transferred>().target == member(2));
}

TEST_CASE("a leader records which follower has left its entries unanswered") {
  Recording stage;
  stage.lead({2, 3});
  REQUIRE(stage.node().propose(stage.now(), "a"));
  stage.carry_out();
  stage.acknowledge({2});
  stage.pass_heard_by(kDefaults.election_timeout_max, {2, 3});
  CHECK(stage.all<decision::Resent>().size() == 1);
  CHECK(stage.last<decision::Resent>().follower == member(3));
}

}  // namespace
}  // namespace ticketd::raft::testing
