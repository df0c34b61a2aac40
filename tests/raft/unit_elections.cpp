// Elections, PreVote (thesis 9.6), CheckQuorum (thesis 6.2) and leader stickiness (thesis 4.2.3).
#include <algorithm>
#include <set>

#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

TEST_CASE("each election timeout is a random value between the minimum and the maximum") {
  std::set<Micros> drawn;
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    Start start;
    start.options.seed = seed;
    Stage stage(start);
    for (int i = 0; i < 3; ++i) {
      const Micros wait = stage.node().next_deadline() - stage.now();
      CHECK(wait >= kDefaults.election_timeout_min);
      CHECK(wait < kDefaults.election_timeout_max);
      drawn.insert(wait);
      stage.pass_to_deadline();
    }
  }
  CHECK(drawn.size() > 80);
}

TEST_CASE("members with the same seed draw different election timeouts") {
  std::set<Micros> drawn;
  for (const std::uint64_t self : {1U, 2U, 3U}) {
    Start start;
    start.self = self;
    Stage stage(start);
    drawn.insert(stage.node().next_deadline() - stage.now());
  }
  CHECK(drawn.size() == 3);
}

TEST_CASE("requesting a pre-vote changes neither the sender's term nor its vote") {
  Start start = at_term(4);
  start.log = entries(1, {2, 3});
  Stage stage(start);
  stage.pass_to_deadline();
  CHECK(stage.node().role() == Role::kPreCandidate);
  CHECK(stage.node().current_term() == Term(4));
  CHECK(stage.saves.empty());
  CHECK(stage.take_one<VoteRequest>(2) == pre_vote(5, 2, 3));
  CHECK(stage.take_one<VoteRequest>(3) == pre_vote(5, 2, 3));
}

TEST_CASE("a node does not raise its term while it cannot win a pre-vote") {
  Stage stage;
  stage.pass(20 * kDefaults.election_timeout_max);
  CHECK(stage.node().current_term() == Term(0));
}

TEST_CASE("a new leader appends a no-op and sends it to all followers") {
  Stage stage;
  stage.elect({3});
  CHECK(stage.node().leader() == member(1));
  for (const std::uint64_t to : {2U, 3U}) {
    const AppendRequest request = stage.take_one<AppendRequest>(to);
    REQUIRE(request.entries.size() == 1);
    CHECK(request.entries[0].type == EntryType::kNoop);
    CHECK(request.prev_log_index == Index(0));
  }
  CHECK(!stage.node().ready_to_serve());
  stage.receive(2, stored(1, 1));
  CHECK(stage.node().ready_to_serve());
}

TEST_CASE("a voter with a live leader refuses pre-votes and ignores vote requests") {
  Stage stage;
  stage.receive(2, append(3, 0, 0));
  stage.sent.clear();
  stage.receive(3, pre_vote(4, 9, 3));
  CHECK(stage.take_one<VoteResponse>(3) == VoteResponse{Term(3), true, false});
  stage.receive(3, vote(4, 9, 3));
  CHECK(stage.sent.empty());
  CHECK(stage.node().current_term() == Term(3));
}

TEST_CASE("a leader with a live majority refuses pre-votes and ignores vote requests") {
  Stage stage;
  stage.lead({2, 3});
  stage.receive(3, vote(9, 9, 8));
  stage.receive(3, pre_vote(9, 9, 8));
  CHECK(stage.node().role() == Role::kLeader);
  CHECK(!stage.take_one<VoteResponse>(3).granted);
}

TEST_CASE("granting a pre-vote does not delay the voter's own election") {
  Stage stage;
  const Time due = stage.node().next_deadline();
  stage.pass(200'000);
  stage.receive(3, pre_vote(1, 0, 0));
  CHECK(stage.take_one<VoteResponse>(3) == VoteResponse{Term(1), true, true});
  CHECK(stage.node().next_deadline() == due);
  CHECK(stage.node().current_term() == Term(0));
  CHECK(!stage.node().leader());
  // Granting a pre-vote is not binding, so the node can also grant one to another candidate.
  stage.receive(2, pre_vote(1, 0, 0));
  CHECK(stage.take_one<VoteResponse>(2).granted);
}

TEST_CASE("granting a vote restarts the voter's election timeout") {
  Stage stage;
  stage.pass(200'000);
  stage.receive(3, vote(1, 0, 0));
  CHECK(stage.node().next_deadline() >= stage.now() + kDefaults.election_timeout_min);
}

TEST_CASE("a pre-vote request from an old term is refused, and the sender adopts the newer term") {
  Stage voter(at_term(5));
  voter.receive(2, pre_vote(5, 9, 4));
  const VoteResponse answer = voter.take_one<VoteResponse>(2);
  CHECK(answer == VoteResponse{Term(5), true, false});
  voter.receive(2, pre_vote(3, 9, 4));
  CHECK(voter.take_one<VoteResponse>(2) == answer);

  Start start = at_term(4);
  start.self = 2;
  start.log = entries(1, {4});
  Stage candidate(start);
  candidate.pass_to_deadline();
  candidate.take<VoteRequest>();
  candidate.receive(1, answer);
  CHECK(candidate.node().current_term() == Term(5));
  candidate.pass_to_deadline();
  CHECK(candidate.take_one<VoteRequest>(1) == pre_vote(6, 1, 4));
  voter.receive(2, pre_vote(6, 1, 4));
  CHECK(voter.take_one<VoteResponse>(2).granted);
}

TEST_CASE("a leader steps down if a follower answers its heartbeat with a newer term") {
  Stage ahead(at_term(8));
  ahead.receive(2, HeartbeatRequest{Term(7), Index(0), 1});
  const HeartbeatResponse answer = ahead.take_one<HeartbeatResponse>(2);
  Start start = at_term(6);
  start.self = 2;
  Stage leader(start);
  leader.lead({3});
  leader.receive(1, answer);
  CHECK(leader.node().role() == Role::kFollower);
  CHECK(leader.node().current_term() == Term(8));
}

TEST_CASE("a leader steps down if no majority answers it for election_timeout_max") {
  Start start;
  start.configuration = voters({1, 2, 3, 4, 5});
  Stage stage(start);
  stage.lead({2, 3});
  // The leader hears from only one follower. It must step down, so that it does not block the
  // election of a new leader.
  stage.pass_heard_by(kDefaults.election_timeout_max - kDefaults.heartbeat_interval, {2});
  CHECK(stage.node().role() == Role::kLeader);
  stage.pass_heard_by(kDefaults.heartbeat_interval, {2});
  CHECK(stage.node().role() != Role::kLeader);
  CHECK(!stage.node().leader());
}

TEST_CASE(
    "a leader steps down without answers from a majority of voters, even if learners answer") {
  Start start;
  start.configuration = with_learner(voters({1, 2, 3}), 4);
  Stage stage(start);
  stage.lead({2, 3});
  stage.pass_heard_by(5 * kDefaults.election_timeout_max, {2});
  CHECK(stage.node().role() == Role::kLeader);
  stage.pass_heard_by(2 * kDefaults.election_timeout_max, {4});
  CHECK(stage.node().role() != Role::kLeader);
}

TEST_CASE("a voter grants pre-votes only after its leader has been silent for the timeout") {
  Stage voter;
  voter.receive(2, append(3, 0, 0));
  voter.pass(kDefaults.election_timeout_min - 1);
  voter.sent.clear();
  voter.receive(3, pre_vote(4, 0, 0));
  CHECK(!voter.take_one<VoteResponse>(3).granted);
  voter.pass(1);
  voter.sent.clear();
  voter.receive(3, pre_vote(4, 0, 0));
  CHECK(voter.take_one<VoteResponse>(3).granted);
}

// --- Elections after the connection to the leader broke ------------------------------------------

/// Returns the time between the loss of the leader's connection and the campaign of node `self`.
Micros campaigns_after_loss(std::uint64_t self, std::uint64_t leader) {
  Start start;
  start.self = self;
  start.configuration = voters({1, 2, 3, 4, 5});
  Stage stage(start);
  stage.receive(leader, append(3, 0, 0));
  stage.node().disconnected(stage.now(), member(leader));
  CHECK(!stage.node().leader());
  return stage.node().next_deadline() - stage.now();
}

TEST_CASE(
    "voters that lose the connection to the leader campaign one after another, in order of id") {
  CHECK(campaigns_after_loss(1, 3) == 0);
  CHECK(campaigns_after_loss(2, 3) == kDefaults.heartbeat_interval / 16);
  CHECK(campaigns_after_loss(4, 3) == 2 * campaigns_after_loss(2, 3));
  CHECK(campaigns_after_loss(5, 3) == 3 * campaigns_after_loss(2, 3));
  CHECK(campaigns_after_loss(2, 1) == 0);
}

TEST_CASE("a voter that has lost its connection to the leader grants a pre-vote immediately") {
  Stage stage;
  stage.receive(2, append(3, 0, 0));
  stage.receive(3, pre_vote(4, 0, 0));
  CHECK(!stage.take_one<VoteResponse>(3).granted);
  stage.node().disconnected(stage.now(), member(2));
  stage.receive(3, pre_vote(4, 0, 0));
  CHECK(stage.take_one<VoteResponse>(3).granted);
}

TEST_CASE("if two nodes request pre-votes at the same time, the one with the lower id wins") {
  for (const std::uint64_t other : {1U, 3U}) {
    Start start;
    start.self = 2;
    Stage stage(start);
    stage.pass_to_deadline();
    const Time next = stage.node().next_deadline();
    stage.receive(other, pre_vote(1, 0, 0));
    CHECK(stage.take_one<VoteResponse>(other).granted);
    CHECK(stage.node().next_deadline() == next);
    stage.receive(other, VoteResponse{Term(1), true, true});
    CHECK(stage.node().role() == (other == 1 ? Role::kFollower : Role::kCandidate));
  }
}

TEST_CASE("a node ignores a lost connection to a member that is not the leader") {
  Stage stage;
  stage.receive(2, append(3, 0, 0));
  const Time due = stage.node().next_deadline();
  stage.node().disconnected(stage.now(), member(3));
  CHECK(stage.node().leader() == member(2));
  CHECK(stage.node().next_deadline() == due);
}

TEST_CASE(
    "after losing the leader, a node retries pre-votes quickly at first, then at normal timeouts") {
  Stage stage;
  stage.receive(2, append(3, 0, 0));
  const Time lost = stage.now();
  stage.node().disconnected(lost, member(2));
  Micros shortest = kDefaults.heartbeat_interval / 8;
  int quick = 0;
  for (; shortest < kDefaults.election_timeout_min; shortest *= 2, ++quick) {
    stage.pass_to_deadline();
    CHECK(stage.node().role() == Role::kPreCandidate);
    const Micros wait = stage.node().next_deadline() - stage.now();
    CHECK(wait >= shortest);
    CHECK(wait < 2 * shortest);
  }
  CHECK(quick == 6);
  stage.pass_to_deadline();
  CHECK(stage.node().next_deadline() - stage.now() >= kDefaults.election_timeout_min);
  CHECK(stage.node().current_term() == Term(3));
}

TEST_CASE("a candidate does not give up while a slow disk is saving its own vote") {
  Stage stage;
  stage.receive(2, append(3, 0, 0));
  stage.node().disconnected(stage.now(), member(2));
  stage.pass_to_deadline();
  stage.stop_disk();
  stage.receive(3, VoteResponse{Term(4), true, true});
  REQUIRE(stage.node().role() == Role::kCandidate);
  stage.pass_to_deadline();
  CHECK(stage.node().role() == Role::kCandidate);
  stage.run_disk();
  stage.receive(3, VoteResponse{Term(4), false, true});
  CHECK(stage.node().role() == Role::kLeader);
}

TEST_CASE("after the loss of the leader, a candidate retries early only if a vote was refused") {
  for (const bool refused : {false, true}) {
    Stage stage;
    stage.receive(2, append(3, 0, 0));
    stage.node().disconnected(stage.now(), member(2));
    stage.pass_to_deadline();
    stage.receive(3, VoteResponse{Term(4), true, true});
    REQUIRE(stage.node().role() == Role::kCandidate);
    if (refused) stage.receive(3, VoteResponse{Term(4), false, false});
    const Micros wait = stage.node().next_deadline() - stage.now();
    CHECK(wait >= (refused ? kDefaults.heartbeat_interval / 4 : kDefaults.election_timeout_min));
    CHECK(wait < (refused ? kDefaults.heartbeat_interval / 2 : kDefaults.election_timeout_max));
  }
}

TEST_CASE("a node stops its fast election retries when it hears from the leader or grants a vote") {
  for (const bool votes : {false, true}) {
    Stage stage;
    stage.receive(2, append(3, 0, 0));
    stage.node().disconnected(stage.now(), member(2));
    stage.pass_to_deadline();
    if (votes) {
      stage.receive(3, vote(4, 0, 0));
    } else {
      stage.receive(2, HeartbeatRequest{Term(3), Index(0), 1});
      CHECK(stage.node().leader() == member(2));
    }
    CHECK(stage.node().role() == Role::kFollower);
    CHECK(stage.node().next_deadline() - stage.now() >= kDefaults.election_timeout_min);
  }
}

TEST_CASE("a learner that loses its leader does not campaign") {
  Start start;
  start.configuration = with_learner(voters({2, 3}), 1);
  Stage stage(start);
  stage.receive(2, append(1, 0, 0));
  stage.sent.clear();
  stage.node().disconnected(stage.now(), member(2));
  CHECK(!stage.node().leader());
  stage.pass(10 * kDefaults.election_timeout_max);
  CHECK(stage.sent.empty());
}

TEST_CASE("a learner never campaigns") {
  Start start;
  start.configuration = with_learner(voters({2, 3}), 1);
  Stage stage(start);
  stage.pass(10 * kDefaults.election_timeout_max);
  CHECK(stage.sent.empty());
  stage.receive(2, append(1, 0, 0));
  stage.sent.clear();
  stage.receive(2, TimeoutNowRequest{Term(1)});
  CHECK(stage.node().role() == Role::kFollower);
  CHECK(stage.sent.empty());
}

TEST_CASE("a learner grants votes, because it may have been promoted without knowing it yet") {
  Start start;
  start.configuration = with_learner(voters({2, 3}), 1);
  Stage stage(start);
  stage.receive(2, vote(1, 0, 0));
  CHECK(stage.take_one<VoteResponse>(2).granted);
}

TEST_CASE("a node outside the configuration never campaigns") {
  Start start;
  start.configuration = voters({2, 3, 4});
  Stage stage(start);
  stage.pass(10 * kDefaults.election_timeout_max);
  CHECK(stage.sent.empty());
}

TEST_CASE("a voter can still campaign while the configuration that removes it is uncommitted") {
  // Only node 1 has the entry that changes the members from {1, 2} to {2}. Node 2 cannot win,
  // because the log of node 1 is longer.
  Start start = at_term(1);
  start.configuration = voters({1, 2});
  start.log = entries(1, {1});
  start.log.push_back(configuration_entry(2, 1, voters({2})));
  start.hard_state.commit_index = Index(1);
  Stage stage(start);
  stage.elect({2});
  CHECK(stage.node().commit_index() == Index(1));
  // Node 1 commits its removal without counting itself, then steps down.
  stage.acknowledge({2});
  CHECK(stage.node().commit_index() == Index(3));
  CHECK(stage.node().role() == Role::kFollower);
  stage.pass(10 * kDefaults.election_timeout_max);
  CHECK(stage.node().role() == Role::kFollower);
}

TEST_CASE("a single voter elects itself as soon as its vote is durable") {
  Start start;
  start.configuration = voters({1});
  Stage stage(start);
  stage.stop_disk();
  CHECK(stage.node().next_deadline() == stage.now());  // there is no other voter to wait for
  stage.pass_to_deadline();
  CHECK(stage.node().role() == Role::kCandidate);
  stage.confirm();
  CHECK(stage.node().role() == Role::kLeader);
  CHECK(stage.node().commit_index() == Index(0));
  stage.confirm();
  CHECK(stage.node().commit_index() == Index(1));
}

TEST_CASE("a leader steps down if its disk hangs, and does not campaign until the disk recovers") {
  Stage stage;
  stage.lead({2, 3});
  stage.stop_disk();
  REQUIRE(stage.node().propose(stage.now(), "x"));
  stage.carry_out();
  stage.acknowledge({2});
  stage.pass_heard_by(kDefaults.election_timeout_max - kDefaults.heartbeat_interval, {2, 3});
  CHECK(stage.node().role() == Role::kLeader);
  stage.pass_heard_by(kDefaults.heartbeat_interval, {2, 3});
  CHECK(stage.node().role() == Role::kFollower);
  stage.sent.clear();
  stage.pass(10 * kDefaults.election_timeout_max);
  CHECK(stage.sent.empty());
  stage.run_disk();
  stage.pass(kDefaults.election_timeout_max);
  CHECK(stage.node().role() == Role::kPreCandidate);
}

/// Proposes an entry that the followers and the leader store after these times. Returns true if the
/// node still leads then.
bool leads_after_save(Stage& stage, Micros of_followers, Micros of_leader) {
  stage.stop_disk();
  REQUIRE(stage.node().propose(stage.now(), "x"));
  stage.carry_out();
  stage.pass_heard_by(of_followers, {2, 3});
  stage.acknowledge({2, 3});
  stage.pass_heard_by(of_leader - of_followers, {2, 3});
  stage.run_disk();
  return stage.node().role() == Role::kLeader;
}

TEST_CASE("a leader stays if the disks of its followers are about as slow as its own") {
  Stage stage;
  stage.lead({2, 3});
  for (int save = 0; save < 3; ++save) CHECK(leads_after_save(stage, 1'000'000, 3'000'000));
  CHECK_FALSE(leads_after_save(stage, 1'000'000, 4'200'000));
}

TEST_CASE("a leader steps down once its saves have lagged for an election timeout in all") {
  Stage stage;
  stage.lead({2, 3});
  for (int round = 0; round < 3; ++round) {
    stage.pass_heard_by(450'000, {2, 3});
    CHECK(leads_after_save(stage, 0, 0));
    for (int save = 0; save < 3; ++save) CHECK(leads_after_save(stage, 0, 150'000));
  }
  CHECK(leads_after_save(stage, 0, 0));  // one quick save does not make up for them
  CHECK_FALSE(leads_after_save(stage, 0, 150'000));
  CHECK(stage.node().left_for_disk());
  CHECK(stage.take<TimeoutNowRequest>().size() == 1);
}

TEST_CASE("a candidate waits longer for votes if disks are slow") {
  constexpr Micros kFlush = 1'000'000;
  Stage stage;
  const auto win_pre_vote = [&stage] {
    stage.receive(2, VoteResponse{stage.node().current_term() + 1, true, true});
  };
  const auto get_slow_vote = [&stage] {
    stage.pass(kFlush);
    stage.receive(2, VoteResponse{stage.node().current_term(), false, true});
  };
  stage.pass_to_deadline();
  SUBCASE("its own vote took long") {
    stage.stop_disk();
    win_pre_vote();
    stage.pass(kFlush);
    stage.run_disk();
  }
  SUBCASE("a vote came too late for its previous attempt") {
    win_pre_vote();
    get_slow_vote();
    win_pre_vote();
  }
  get_slow_vote();
  CHECK(stage.node().role() == Role::kLeader);
}

TEST_CASE("while its disk hangs, a leader hands over leadership and does not campaign again") {
  Stage stage;
  stage.lead({2, 3});
  stage.sent.clear();
  stage.node().set_disk_hangs(true);
  stage.pass_heard_by(kDefaults.heartbeat_interval, {2, 3});
  CHECK(stage.node().role() == Role::kFollower);
  CHECK(stage.take<TimeoutNowRequest>().size() == 1);
  stage.sent.clear();
  stage.pass(10 * kDefaults.election_timeout_max);
  stage.receive(2, TimeoutNowRequest{stage.node().current_term()});
  CHECK(stage.sent.empty());
  stage.node().set_disk_hangs(false);
  stage.pass(kDefaults.election_timeout_max);
  CHECK(stage.node().role() == Role::kPreCandidate);
}

}  // namespace
}  // namespace ticketd::raft::testing
