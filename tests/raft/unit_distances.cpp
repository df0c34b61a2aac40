// Contact, timeouts and the order of candidates, with far members and long messages.
#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

constexpr Micros kFar = 300'000;

Distances all_far() { return {{{member(2), kFar}, {member(3), kFar}}, kFar}; }

void receive_parts_for(Stage& stage, Micros time, std::uint64_t from) {
  constexpr Micros kBetweenParts = 10'000;
  for (Micros passed = 0; passed < time; passed += kBetweenParts) {
    stage.node().receiving(stage.now(), member(from));
    stage.carry_out();
    stage.pass(kBetweenParts);
  }
}

TEST_CASE("a follower counts parts of messages as contact, but only from the leader of its term") {
  Stage stage;
  stage.receive(2, append(1, 0, 0));
  for (int round = 0; round < 2; ++round) {
    stage.sent.clear();
    receive_parts_for(stage, 20 * kDefaults.heartbeat_interval, 2);
    CHECK(stage.node().leader() == member(2));
    CHECK(stage.take<AppendResponse>(2) ==
          std::vector(20, AppendResponse::still_receiving(Term(1))));
    CHECK(stage.sent.empty());
    receive_parts_for(stage, kDefaults.election_timeout_max, 3);
    CHECK(stage.node().role() == Role::kPreCandidate);
  }
  stage.receive(3, vote(2, 0, 0));
  receive_parts_for(stage, kDefaults.heartbeat_interval, 2);
  CHECK_FALSE(stage.node().leader());
}

TEST_CASE("a leader stays while a follower sends parts of messages, but they confirm no read") {
  Stage stage;
  stage.lead({2, 3});
  REQUIRE(stage.node().read(stage.now()));
  receive_parts_for(stage, 3 * kDefaults.election_timeout_max, 2);
  CHECK(stage.node().role() == Role::kLeader);
  CHECK(stage.reads.empty());
  stage.pass(kDefaults.election_timeout_max);
  CHECK(stage.node().deposed_in() == Term(1));
}

TEST_CASE("a heartbeat that has overtaken entries is answered, but delays no election") {
  Stage stage;
  stage.receive(2, append(2, 0, 0, entries(1, {2})));
  const Time deadline = stage.node().next_deadline();
  stage.pass(kDefaults.heartbeat_interval);
  for (const std::uint64_t term : {3U, 2U}) {
    const HeartbeatRequest heartbeat{Term(term), Index(1), 7};
    stage.node().step(stage.now(), {member(2), member(1), heartbeat, true});
    stage.carry_out();
    CHECK(stage.applied.size() == (term == 2 ? 1 : 0));
  }
  CHECK(stage.take_one<HeartbeatResponse>() == HeartbeatResponse{Term(2), 7});
  CHECK(stage.node().next_deadline() == deadline);
}

TEST_CASE("a heartbeat that has overtaken entries cannot confirm a deposed leader") {
  Stage stage;
  stage.receive(2, append(2, 0, 0, entries(1, {2})));
  const HeartbeatRequest heartbeat{Term(1), Index(1), 7};
  stage.node().step(stage.now(), {member(3), member(1), heartbeat, true});
  stage.carry_out();
  CHECK(stage.take_one<HeartbeatResponse>() == HeartbeatResponse{Term(2), 0});
  CHECK(stage.applied.empty());
}

TEST_CASE("an append is not repeated while it is being received, or can still be on its way") {
  Stage stage;
  stage.lead({2, 3});
  stage.node().set_distances({{{member(3), kFar}}});
  REQUIRE(stage.node().propose(stage.now(), "x"));
  stage.carry_out();
  stage.sent.clear();
  for (int part = 0; part < 7; ++part) {
    stage.receive(2, AppendResponse::still_receiving(Term(1)));
    stage.pass_heard_by(kFar / 3, {2, 3});
  }
  CHECK(stage.take<AppendRequest>().empty());
  CHECK(stage.node().commit_index() < stage.node().last_index());
  stage.pass_heard_by(kFar, {2, 3});
  CHECK_FALSE(stage.take<AppendRequest>(2).empty());
  CHECK_FALSE(stage.take<AppendRequest>(3).empty());
}

TEST_CASE("followers and leaders wait longer across a distance, unless their timeouts are fixed") {
  for (const Micros round_trips : {0U, 2U}) {
    Start start;
    start.options.margin_round_trips = round_trips;
    Stage follower(start);
    follower.node().set_distances(all_far());
    follower.receive(2, append(1, 0, 0));
    follower.pass(kDefaults.election_timeout_min + round_trips * kFar - 1);
    follower.receive(3, pre_vote(2, 0, 0));
    CHECK_FALSE(follower.take_one<VoteResponse>().granted);
    follower.pass(kDefaults.election_timeout_min + 1);
    CHECK(follower.node().role() == Role::kPreCandidate);

    Stage leader(start);
    leader.lead({2, 3});
    leader.node().set_distances(all_far());
    leader.pass(kDefaults.election_timeout_max + round_trips * kFar - 1);
    CHECK(leader.node().role() == Role::kLeader);
    leader.pass(1);
    CHECK(leader.node().role() == Role::kFollower);
  }
}

TEST_CASE("the pre-vote runs while a far leader is suspected, and counts once it is dead") {
  Stage stage;
  stage.node().set_distances(all_far());
  stage.receive(2, append(1, 0, 0));
  stage.node().suspect(stage.now(), member(3));
  CHECK(stage.node().leader() == member(2));
  stage.node().suspect(stage.now(), member(2));
  stage.receive(3, VoteResponse{Term(2), true, true});
  CHECK(stage.node().role() == Role::kPreCandidate);
  SUBCASE("it is dead") {
    stage.node().disconnected(stage.now(), member(2));
    CHECK(stage.node().role() == Role::kCandidate);
  }
  SUBCASE("it is alive, and dies later") {
    stage.receive(2, append(1, 0, 0));
    CHECK(stage.node().current_term() == Term(1));
    stage.node().disconnected(stage.now(), member(2));
    CHECK_FALSE(stage.node().leader());
  }
  SUBCASE("it accepts connections, but stays silent") {
    stage.pass_to_deadline();
    stage.receive(3, VoteResponse{Term(2), true, true});
    CHECK(stage.node().role() == Role::kCandidate);
  }
}

TEST_CASE("a pre-candidate yields to a better rank or a newer log, for long enough") {
  for (const bool is_better : {false, true}) {
    for (const std::uint64_t entries : {0U, 1U}) {
      Stage stage;
      Distances distances = all_far();
      distances.members.push_back({member(1), 0, static_cast<std::uint8_t>(is_better)});
      stage.node().set_distances(distances);
      stage.receive(2, append(1, 0, 0));
      stage.node().disconnected(stage.now(), member(2));
      CHECK((stage.node().next_deadline() > stage.now()) == is_better);
      stage.pass_to_deadline();
      stage.receive(3, pre_vote(2, entries, entries));
      stage.pass(kFar + kFar / 2);
      CHECK((stage.node().role() == Role::kFollower) == (is_better || entries > 0));
    }
  }
}

TEST_CASE(
    "the successor has the best rank among the voters that keep up, and gets time to answer") {
  Start start;
  start.configuration = voters({1, 2, 3, 4});
  Stage stage(start);
  stage.lead({2, 3, 4});
  stage.node().set_distances({{{member(2), 0, 0}, {member(3), 0, 2}, {member(4), kFar, 1}}});
  REQUIRE(stage.node().propose(stage.now(), "x"));
  stage.carry_out();
  stage.acknowledge({3, 4});
  stage.pass_heard_by(kDefaults.election_timeout_max, {2, 3});
  CHECK(*stage.node().transfer_leadership(stage.now(), std::nullopt) == member(4));
  stage.pass_heard_by(3 * kFar, {2, 3});
  CHECK_FALSE(stage.node().ready_to_serve());
}

TEST_CASE("under load a far learner is promoted if it lacks only what is on its way" *
          doctest::test_suite("slow")) {
  constexpr Micros kEntryInterval = 1'000;
  for (const Micros round_trips : {1U, 2U, 5U}) {
    Stage stage;
    stage.lead({2, 3});
    Member joining;
    joining.id.node = NodeId(4);
    joining.promote = true;
    joining.addresses.peer = "host:4";
    const MemberId learner = stage.node().add_learner(stage.now(), joining, false)->id;
    stage.node().set_distances({{{learner, kFar}}});
    const std::uint64_t lag = round_trips * kFar / kEntryInterval;
    for (Micros passed = 0; passed < 12 * kFar; passed += kEntryInterval) {
      REQUIRE(stage.node().propose(stage.now(), "x"));
      stage.carry_out();
      stage.pass(kEntryInterval);
      const std::uint64_t last = stage.node().last_index().value;
      stage.receive(2, stored(1, last));
      if (passed > 6 * kFar) stage.receive_from(learner, stored(1, last - lag));
      stage.sent.clear();
    }
    CHECK(stage.node().configuration().configuration.is_voter(learner) == (round_trips <= 2));
  }
}

}  // namespace
}  // namespace ticketd::raft::testing
