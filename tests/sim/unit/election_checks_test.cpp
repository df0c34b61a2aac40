#include "tests/sim/checks/election_checks.h"

#include <doctest/doctest.h>

#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

using raft::Index;
using raft::MemberId;
using raft::Term;
using raft::Time;

constexpr raft::Micros kLeaderTimeout = 1'000;
constexpr std::uint32_t kVoter = 0, kCandidate = 1;

MemberId member(std::uint64_t node) { return {raft::NodeId(node), raft::Incarnation(1)}; }

raft::Configuration three() {
  std::vector<raft::Member> members;
  for (const std::uint64_t node : {1U, 2U, 3U}) {
    raft::Member each;
    each.id = member(node);
    each.voter = true;
    members.push_back(each);
  }
  return raft::Configuration(members);
}

raft::VoteRequest request(std::uint64_t term, bool pre_vote) {
  return {Term(term), Index(1), Term(1), pre_vote, false};
}

/// Node 1 is in term 4 and gets a heartbeat from node 3 at time 0. Node 2 asks node 1
/// for its vote in term 5.
struct ElectionFixture {
  ElectionChecks election_checks{kLeaderTimeout};

  ElectionFixture() {
    election_checks.received(kVoter,
                             {member(3), member(1), raft::HeartbeatRequest{Term(4), Index(1), 1}},
                             Term(4), Time(0));
  }
  void ask(Time now, bool pre_vote = true) {
    election_checks.received(kVoter, {member(2), member(1), request(5, pre_vote)}, Term(4), now);
  }
  void grant(bool pre_vote = true) {
    const raft::VoteResponse granted{Term(5), pre_vote, true};
    election_checks.sent(kVoter, {member(1), member(2), granted}, three());
    election_checks.received(kCandidate, {member(1), member(2), granted}, Term(4), Time(0));
  }
  void campaign() {
    election_checks.sent(kCandidate, {member(2), member(3), request(5, false)}, three());
  }
};

TEST_CASE("a node must not vote while it has a live leader") {
  for (const bool pre_vote : {false, true}) {
    ElectionFixture fixture;
    CHECK_THROWS_AS(fixture.grant(pre_vote), Violation);  // node 2 has not asked
    fixture.ask(Time(kLeaderTimeout - 1), pre_vote);
    CHECK_THROWS_AS(fixture.grant(pre_vote), Violation);
    fixture.ask(Time(kLeaderTimeout), pre_vote);
    CHECK_NOTHROW(fixture.grant(pre_vote));
  }
}

TEST_CASE("a leader whose connection is lost no longer counts as alive") {
  ElectionFixture fixture;
  fixture.election_checks.disconnected(kVoter, member(2));
  fixture.ask(Time(1));
  CHECK_THROWS_AS(fixture.grant(), Violation);
  fixture.election_checks.disconnected(kVoter, member(3));
  fixture.ask(Time(1));
  CHECK_NOTHROW(fixture.grant());
}

TEST_CASE("a node must not campaign without pre-votes from a majority") {
  ElectionFixture fixture;
  CHECK_THROWS_AS(fixture.campaign(), Violation);
  fixture.ask(Time(kLeaderTimeout));
  fixture.grant();
  CHECK_NOTHROW(fixture.campaign());
  fixture.election_checks.started(kCandidate);
  CHECK_THROWS_AS(fixture.campaign(), Violation);
}

}  // namespace
}  // namespace ticketd::sim
