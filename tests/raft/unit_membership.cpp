// Single-server membership changes (thesis 4.1, 4.2).
#include <algorithm>

#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

Member joiner(std::uint64_t node, std::uint64_t token) {
  Member joining;
  joining.id.node = NodeId(node);
  joining.join_token = token;
  joining.promote = true;
  joining.addresses.peer = "host:" + std::to_string(node);
  return joining;
}

/// Adds the learner, and commits its addition with acknowledgements from `followers`.
MemberId admit(Stage& stage, Member joining, std::initializer_list<std::uint64_t> followers,
               bool replace = false) {
  const auto admitted = stage.node().add_learner(stage.now(), std::move(joining), replace);
  REQUIRE(admitted);
  stage.carry_out();
  stage.acknowledge(followers);
  REQUIRE(stage.node().committed_configuration().configuration.find(admitted->id));
  return admitted->id;
}

/// Acknowledges the leader's whole log on behalf of the learner.
void catch_up(Stage& stage, MemberId learner) {
  stage.receive_from(learner,
                     stored(stage.node().current_term().value, stage.node().last_index().value));
}

TEST_CASE("a joining node starts as a learner, and is promoted once it has caught up") {
  Stage stage;
  stage.lead({2, 3});
  const MemberId id = admit(stage, joiner(4, 77), {2, 3});
  // The incarnation is the index of the entry that added the node.
  CHECK(id == MemberId{NodeId(4), Incarnation(2)});
  const Member* learner = stage.node().configuration().configuration.find(id);
  REQUIRE(learner);
  CHECK(!learner->voter);
  CHECK(learner->promote);
  CHECK(learner->join_token == 77);

  catch_up(stage, id);
  const Member* voter = stage.node().configuration().configuration.find(id);
  CHECK(voter->voter);
  CHECK(!voter->promote);
  CHECK(stage.node().configuration().configuration.quorum_size() == 3);
  stage.acknowledge({2, 3});
  CHECK(stage.node().committed_configuration() == stage.node().configuration());
}

TEST_CASE("a permanent learner is promoted only if its node asks to be a voter") {
  Stage stage;
  stage.lead({2, 3});
  Member learner = joiner(4, 77);
  learner.promote = false;
  const MemberId id = admit(stage, learner, {2, 3});
  catch_up(stage, id);
  stage.carry_out();
  stage.acknowledge({2, 3});
  CHECK(stage.node().configuration().configuration.find(id)->stays_learner());

  const Index before = stage.node().last_index();
  const auto again = stage.node().add_learner(stage.now(), learner, false);
  REQUIRE(again);
  CHECK(again->id == id);
  CHECK(stage.node().last_index() == before);

  const auto asked = stage.node().add_learner(stage.now(), joiner(4, 77), false);
  REQUIRE(asked);
  CHECK(asked->id == id);
  CHECK(asked->proposed.index == before + 1);
  stage.carry_out();
  stage.acknowledge({2, 3});
  catch_up(stage, id);
  CHECK(stage.node().configuration().configuration.is_voter(id));
}

TEST_CASE("a permanent learner can be replaced by another permanent learner") {
  Stage stage;
  stage.lead({2, 3});
  Member learner = joiner(4, 77);
  learner.promote = false;
  const MemberId first = admit(stage, learner, {2, 3});
  learner.join_token = 78;
  CHECK(stage.node().add_learner(stage.now(), learner, false).error() == Refusal::kIdInUse);
  const MemberId second = admit(stage, learner, {2, 3}, true);
  const Configuration& configuration = stage.node().configuration().configuration;
  CHECK(configuration.find(first) == nullptr);
  CHECK(configuration.find(second)->stays_learner());
  CHECK(!configuration.find(second)->replaces);
}

TEST_CASE("a voter, or a learner about to be promoted, cannot become a permanent learner") {
  Stage stage;
  stage.lead({2, 3});
  Member learner = joiner(3, 77);
  learner.promote = false;
  CHECK(stage.node().add_learner(stage.now(), learner, true).error() == Refusal::kVotes);
  const MemberId joining = admit(stage, joiner(4, 77), {2, 3});
  learner.id.node = NodeId(4);
  learner.join_token = 78;
  CHECK(stage.node().add_learner(stage.now(), learner, true).error() == Refusal::kVotes);
  // The node repeats its request with the same token. That must not cancel its promotion.
  learner.join_token = 77;
  CHECK(stage.node().add_learner(stage.now(), learner, false)->id == joining);
  CHECK(stage.node().configuration().configuration.find(joining)->promote);
}

TEST_CASE("a learner is not promoted while it is far behind") {
  Stage stage;
  stage.lead({2, 3});
  const MemberId id = admit(stage, joiner(4, 77), {2, 3});
  for (int i = 0; i < 200; ++i) {
    REQUIRE(stage.node().propose(stage.now(), "x"));
  }
  stage.carry_out();
  stage.acknowledge({2, 3});
  stage.receive_from(id, stored(1, 10));
  CHECK(!stage.node().configuration().configuration.is_voter(id));
  stage.receive_from(id, stored(1, 190));
  CHECK(stage.node().configuration().configuration.is_voter(id));
}

TEST_CASE("a learner is not promoted until it has stored the entry that adds it to the cluster") {
  Stage stage;
  stage.lead({2, 3});
  const MemberId id = admit(stage, joiner(4, 77), {2, 3});
  stage.receive_from(id, stored(1, 1));
  CHECK(!stage.node().configuration().configuration.is_voter(id));
  stage.receive_from(id, stored(1, 2));
  CHECK(stage.node().configuration().configuration.is_voter(id));
}

TEST_CASE("the next leader promotes a learner that its predecessor added") {
  Stage stage;
  stage.lead({2, 3});
  const MemberId id = admit(stage, joiner(4, 77), {2, 3});
  Start start = stage.restart();
  start.self = 2;
  Stage next(start);
  next.lead({1, 3});
  catch_up(next, id);
  CHECK(next.node().configuration().configuration.is_voter(id));
}

TEST_CASE("a repeated join request with the same token returns the same incarnation") {
  Stage stage;
  stage.lead({2, 3});
  const auto first = stage.node().add_learner(stage.now(), joiner(4, 77), false);
  REQUIRE(first);
  stage.carry_out();
  // The addition is not committed yet, so the answer contains the index to wait for.
  const auto second = stage.node().add_learner(stage.now(), joiner(4, 77), false);
  REQUIRE(second);
  CHECK(second->id == first->id);
  CHECK(second->proposed.index == first->proposed.index);
  stage.acknowledge({2, 3});
  const auto third = stage.node().add_learner(stage.now(), joiner(4, 77), false);
  REQUIRE(third);
  CHECK(third->id == first->id);
  CHECK(third->proposed.index == Index(0));
  CHECK(stage.node().last_index() == Index(2));
}

TEST_CASE("a joining node cannot use the id of an existing member, even if that member is silent") {
  Stage stage;
  stage.lead({2});
  for (const std::uint64_t node : {1U, 2U, 3U}) {
    CHECK(stage.node().add_learner(stage.now(), joiner(node, 77), false).error() ==
          Refusal::kIdInUse);
    CHECK(stage.node().add_learner(stage.now(), joiner(node, 0), false).error() ==
          Refusal::kIdInUse);
  }
}

TEST_CASE("no step of a replacement needs the new member for its commit") {
  Stage stage;
  stage.lead({2});
  const auto committed = [&] { return stage.node().committed_configuration().configuration; };
  const MemberId id = admit(stage, joiner(3, 77), {2}, true);
  CHECK(committed().is_voter(member(3)));
  catch_up(stage, id);
  stage.acknowledge({2});
  CHECK(!committed().find(member(3)));
  CHECK(committed().voter_count() == 2);
  CHECK(committed().voters_and_vacancies() == 3);
  catch_up(stage, id);
  stage.acknowledge({2});
  CHECK(committed().is_voter(id));
  CHECK(committed().voters_and_vacancies() == 3);
  CHECK(committed().find(id)->replaces == std::nullopt);
}

TEST_CASE("a voter that answers again keeps its place, and its replacement is removed") {
  Stage stage;
  stage.lead({2});
  const MemberId id = admit(stage, joiner(3, 77), {2}, true);
  const Index admitted = stage.node().last_index();
  stage.receive(3, stored(1, 1));
  catch_up(stage, id);
  CHECK(stage.node().last_index() == admitted);
  stage.acknowledge({3});
  CHECK(stage.node().configuration().configuration == voters({1, 2, 3}));
}

TEST_CASE("a leader finishes a replacement in which an earlier release has promoted first") {
  Member promoted = joiner(3, 77);
  promoted.id.incarnation = Incarnation(9);
  promoted.voter = true;
  promoted.promote = false;
  promoted.replaces = member(3);
  Start start;
  start.configuration = voters({1, 2, 3, 4}).with(promoted);
  Stage stage(start);
  stage.lead({2, 4});
  CHECK(!stage.node().configuration().configuration.find(member(3)));
}

TEST_CASE("a learner that joined to replace a member, but never caught up, can be replaced too") {
  Stage stage;
  stage.lead({2});
  const MemberId lost = admit(stage, joiner(3, 77), {2}, true);
  const MemberId next = admit(stage, joiner(3, 78), {2}, true);
  const Configuration& configuration = stage.node().configuration().configuration;
  CHECK(!configuration.find(lost));
  REQUIRE(configuration.find(next));
  CHECK(configuration.find(next)->replaces == member(3));
}

TEST_CASE("membership changes are refused until an entry of the leader's own term is committed") {
  Start start = at_term(1);
  start.log = entries(1, {1});
  Stage stage(start);
  CHECK(stage.node().remove(stage.now(), member(3)).error() == Refusal::kNotLeader);
  stage.elect({2, 3});
  stage.receive(2, stored(2, 1));
  CHECK(stage.node().remove(stage.now(), member(3)).error() == Refusal::kNotReady);
  stage.receive(2, stored(2, 2));
  CHECK(stage.node().remove(stage.now(), member(3)));
}

TEST_CASE("only one membership change can be pending") {
  Start start;
  start.configuration = voters({1, 2, 3, 4, 5});
  Stage stage(start);
  stage.lead({2, 3, 4});
  REQUIRE(stage.node().remove(stage.now(), member(5)));
  CHECK(stage.node().remove(stage.now(), member(4)).error() == Refusal::kChangePending);
  CHECK(stage.node().add_learner(stage.now(), joiner(6, 7), false).error() ==
        Refusal::kChangePending);
  CHECK(stage.node().change_addresses(stage.now(), member(2), {"a:1", {}}).error() ==
        Refusal::kChangePending);
}

TEST_CASE("a new leader refuses membership changes until its predecessor's change is committed") {
  Start start = at_term(1);
  start.configuration = voters({1, 2, 3, 4});
  start.log = {configuration_entry(1, 1, voters({1, 2, 3}))};
  Stage stage(start);
  stage.elect({2});  // 2 of 3 are a majority in the uncommitted configuration
  CHECK(stage.node().remove(stage.now(), member(3)).error() == Refusal::kNotReady);
  stage.acknowledge({2, 3});
  CHECK(stage.node().remove(stage.now(), member(3)));
}

TEST_CASE("a configuration takes effect when it is appended") {
  Start start;
  start.configuration = voters({1, 2, 3, 4});
  Stage stage(start);
  stage.lead({2, 3});
  REQUIRE(stage.node().remove(stage.now(), member(4)));
  stage.carry_out();
  stage.receive(2, stored(1, 2));
  CHECK(stage.node().commit_index() == Index(2));  // 2 of the 3 remaining voters are a majority
}

TEST_CASE("truncating an uncommitted configuration restores the previous one") {
  Stage stage;
  stage.receive(2, append(1, 0, 0, {configuration_entry(1, 1, voters({1, 2, 3, 4}))}));
  CHECK(stage.node().configuration().configuration == voters({1, 2, 3, 4}));
  CHECK(stage.node().committed_configuration().configuration == voters({1, 2, 3}));
  stage.receive(3, append(2, 0, 0, entries(1, {2})));
  CHECK(stage.node().configuration().configuration == voters({1, 2, 3}));
}

TEST_CASE("after a restart, a node uses the newest configuration in its log, committed or not") {
  Stage stage;
  stage.receive(2, append(1, 0, 0, {configuration_entry(1, 1, voters({1, 2, 3, 4, 5}))}));
  Stage again(stage.restart());
  CHECK(again.node().configuration().configuration == voters({1, 2, 3, 4, 5}));
  while (again.node().role() != Role::kPreCandidate) {
    again.pass_to_deadline();
  }
  CHECK(again.take<VoteRequest>().size() == 4);
}

TEST_CASE("a change that would leave no live majority is refused") {
  Start start;
  start.configuration = voters({1, 2, 3, 4});
  Stage stage(start);
  stage.lead({2, 3});  // node 4 is dead
  CHECK(stage.node().remove(stage.now(), member(4)));
  stage.carry_out();
  stage.acknowledge({2, 3});
  // Node 3 goes silent, so removing node 2 would leave no live majority.
  stage.pass_heard_by(stage.node().options().election_timeout_max, {2});
  CHECK(stage.node().remove(stage.now(), member(2)).error() == Refusal::kNoLiveQuorum);
  CHECK(stage.node().remove(stage.now(), member(3)));
}

TEST_CASE("a learner that caught up but fell silent is not promoted until it answers again") {
  Stage stage;
  stage.lead({2, 3});
  const auto admitted = stage.node().add_learner(stage.now(), joiner(4, 77), false);
  REQUIRE(admitted);
  stage.carry_out();
  catch_up(stage, admitted->id);  // the learner catches up before its addition is committed
  stage.pass_heard_by(stage.node().options().election_timeout_max, {2, 3});
  stage.acknowledge({2, 3});
  REQUIRE(stage.node().committed_configuration().configuration.find(admitted->id));
  CHECK(!stage.node().configuration().configuration.is_voter(admitted->id));
  stage.receive_from(admitted->id, HeartbeatResponse{Term(1), 0});
  CHECK(stage.node().configuration().configuration.is_voter(admitted->id));
}

TEST_CASE("the leader tells a removed member that its removal is committed") {
  Stage stage;
  stage.lead({2, 3});
  REQUIRE(stage.node().remove(stage.now(), member(3)));
  stage.carry_out();
  CHECK(stage.take<AppendRequest>(3).size() == 1);
  stage.receive(2, stored(1, 2));
  const AppendRequest last_request = stage.take_one<AppendRequest>(3);
  CHECK(last_request == append(1, 2, 1, {}, 2));
  CHECK(stage.node().followers(stage.now()).size() == 1);
  stage.pass_heard_by(stage.node().options().election_timeout_min, {2});
  CHECK(stage.take<HeartbeatRequest>(3).empty());
}

TEST_CASE("a leader commits its own removal without counting itself, and then steps down") {
  Stage stage;
  stage.lead({2, 3});
  REQUIRE(stage.node().remove(stage.now(), member(1)));
  stage.carry_out();
  CHECK(stage.node().configuration().configuration == voters({2, 3}));
  stage.receive(2, stored(1, 2));
  // Only 1 of the 2 remaining voters has stored the removal.
  CHECK(stage.node().role() == Role::kLeader);
  CHECK(stage.node().commit_index() == Index(1));
  stage.sent.clear();
  stage.receive(3, stored(1, 2));
  CHECK(stage.node().commit_index() == Index(2));
  CHECK(stage.node().role() == Role::kFollower);
  CHECK(stage.take_one<AppendRequest>(2).commit_index == Index(2));
  CHECK(stage.take_one<AppendRequest>(3).commit_index == Index(2));
  // The successor need not wait for an election timeout.
  CHECK(stage.take<TimeoutNowRequest>().size() == 1);
  stage.pass(10 * stage.node().options().election_timeout_max);
  CHECK(stage.node().role() == Role::kFollower);
}

TEST_CASE("an isolated leader cannot commit a removal") {
  Start start;
  start.configuration = voters({1, 2, 3, 4});
  Stage stage(start);
  stage.lead({2, 3});
  stage.pass(stage.node().options().election_timeout_max - 1);
  CHECK(stage.node().role() == Role::kLeader);
  // The leader accepts the removal, because nodes 2 and 3 still count as alive.
  REQUIRE(stage.node().remove(stage.now(), member(4)));
  stage.carry_out();
  stage.pass(1);
  CHECK(stage.node().role() != Role::kLeader);
  CHECK(stage.node().commit_index() == Index(1));
  CHECK(stage.node().configuration().configuration == voters({1, 2, 3}));
}

TEST_CASE("the leader refuses to remove the last voter or an unknown member") {
  Start start;
  start.configuration = with_learner(voters({1}), 2);
  Stage stage(start);
  stage.lead({});
  CHECK(stage.node().remove(stage.now(), member(1)).error() == Refusal::kLastVoter);
  CHECK(stage.node().remove(stage.now(), member(9)).error() == Refusal::kNoSuchMember);
  CHECK(stage.node().change_addresses(stage.now(), member(9), {}).error() ==
        Refusal::kNoSuchMember);
  CHECK(stage.node().remove(stage.now(), member(2)));
}

TEST_CASE("change_addresses() appends a configuration only if the addresses differ") {
  Stage stage;
  stage.lead({2, 3});
  const Addresses addresses{"a:1", {{"http", "b:2"}, {"redis", "c:3"}}};
  const auto changed = stage.node().change_addresses(stage.now(), member(2), addresses);
  REQUIRE(changed);
  CHECK(changed->index == Index(2));
  stage.carry_out();
  stage.acknowledge({2, 3});
  CHECK(stage.node().committed_configuration().configuration.find(member(2))->addresses ==
        addresses);
  const auto again = stage.node().change_addresses(stage.now(), member(2), addresses);
  REQUIRE(again);
  CHECK(again->index == Index(0));
}

Start with_old_data() {
  Start start;
  start.configuration = start.configuration.in_format(kOldestLogFormat);
  return start;
}

TEST_CASE("raise_log_format() appends a configuration only if the format is newer") {
  Stage stage(with_old_data());
  stage.lead({2, 3});
  REQUIRE(stage.node().configuration().configuration.log_format() == kOldestLogFormat);
  const auto raised = stage.node().raise_log_format(stage.now(), kNewestLogFormat);
  REQUIRE(raised);
  CHECK(raised->index == Index(2));
  CHECK(stage.node().remove(stage.now(), member(3)).error() == Refusal::kChangePending);
  stage.carry_out();
  stage.acknowledge({2, 3});
  for (const LogFormat format : {kOldestLogFormat, kNewestLogFormat}) {
    const auto again = stage.node().raise_log_format(stage.now(), format);
    REQUIRE(again);
    CHECK(again->index == Index(0));
  }
  REQUIRE(stage.node().remove(stage.now(), member(3)));
  CHECK(stage.node().configuration().configuration.log_format() == kNewestLogFormat);
}

TEST_CASE("no member changes while the log has a format that is not written") {
  Stage stage(with_old_data());
  stage.lead({2, 3});
  Node& node = stage.node();
  const Addresses addresses{"a:1", {{"http", "b:2"}, {"tree", "c:3"}}};
  CHECK(node.change_addresses(stage.now(), member(2), addresses).error() == Refusal::kOldFormat);
  CHECK(node.remove(stage.now(), member(3)).error() == Refusal::kOldFormat);
  CHECK(node.add_learner(stage.now(), joiner(4, 7), false).error() == Refusal::kOldFormat);
  REQUIRE(node.raise_log_format(stage.now(), kOldestWrittenLogFormat));
  stage.carry_out();
  stage.acknowledge({2, 3});
  REQUIRE(node.change_addresses(stage.now(), member(2), addresses));
  CHECK(node.configuration().configuration.find(member(2))->addresses == addresses);
}

TEST_CASE("the number of members is limited") {
  Configuration configuration = voters({1});
  for (std::uint64_t node = 2; node <= Configuration::kMaxMembers; ++node) {
    configuration = with_learner(configuration, node);
  }
  Start start;
  start.configuration = configuration;
  Stage stage(start);
  stage.lead({});
  CHECK(stage.node().add_learner(stage.now(), joiner(99, 7), false).error() ==
        Refusal::kTooManyMembers);
}

TEST_CASE(
    "a node without a configuration follows any leader, and adopts the leader's configuration") {
  Start start;
  start.self = 4;
  start.configuration = {};
  Stage stage(start);
  CHECK(stage.node().configuration().configuration.empty());
  stage.receive(2, append(3, 5, 3, entries(6, {3})));
  CHECK(stage.node().leader() == member(2));
  CHECK(stage.take_one<AppendResponse>(2) ==
        AppendResponse{Term(3), false, Index(5), Index(0), Term(0)});
  stage.receive(2, append(3, 0, 0, {configuration_entry(1, 1, voters({1, 2, 3, 4}))}, 1));
  CHECK(stage.node().configuration().configuration == voters({1, 2, 3, 4}));
  CHECK(stage.applied.size() == 1);
}

}  // namespace
}  // namespace ticketd::raft::testing
