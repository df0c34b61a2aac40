#include "server/status/health.h"

#include <doctest/doctest.h>

namespace ticketd::status {
namespace {

/// Returns the status from node 1, which leads a cluster with this many voters. All of them are up
/// to date.
StatusView cluster_of(std::uint64_t voters) {
  net::StatusReply reply;
  reply.self = {raft::NodeId(1), raft::Incarnation(1)};
  reply.role = raft::Role::kLeader;
  reply.leader = reply.self;
  reply.last_index = raft::Index(5'000);
  for (std::uint64_t id = 1; id <= voters; ++id) {
    net::MemberView& view = reply.members.emplace_back();
    view.member.id = {raft::NodeId(id), raft::Incarnation(id)};
    view.member.voter = true;
    view.match_index = reply.last_index;
    view.last_heard_us = 20'000;
    view.status.emplace();
  }
  return {reply, reply};
}

std::string fault(const StatusView& view) {
  const Health health = health_of(view);
  CHECK_FALSE(health.is_healthy());
  return health.sentence;
}

std::string sentence(const StatusView& view) {
  const Health health = health_of(view);
  CHECK(health.is_healthy());
  return health.sentence;
}

TEST_CASE("a cluster with all voters up is healthy, and reports how many of them may fail") {
  CHECK(sentence(cluster_of(1)) == "healthy: 1 of 1 voters, may lose none");
  CHECK(sentence(cluster_of(2)) == "healthy: 2 of 2 voters, may lose none");
  CHECK(sentence(cluster_of(3)) == "healthy: 3 of 3 voters, may lose 1");
  CHECK(sentence(cluster_of(5)) == "healthy: 5 of 5 voters, may lose 2");
}

TEST_CASE("a cluster is not healthy if clients cannot connect to a running member") {
  constexpr std::uint64_t kTimeS = 1'000'000;
  for (const bool is_rejected : {false, true}) {
    const std::string has =
        is_rejected ? " has a certificate that they reject" : " has an expired certificate";
    const auto spoil = [is_rejected](net::MemberView& member) {
      member.status->is_certificate_rejected = is_rejected;
      member.status->certificate_end_s = is_rejected ? kTimeS + 1 : kTimeS;
    };
    StatusView view = cluster_of(3);
    view.node.time_s = kTimeS;
    std::vector<net::MemberView>& members = view.leader->members;
    members[0].status->certificate_end_s = kTimeS + 1;
    members[0].status->certificate_misfits = true;
    CHECK(health_of(view).is_healthy());
    spoil(members[1]);
    CHECK(fault(view) == "some clients cannot connect: node 2" + has);
    members[1].member.voter = false;
    CHECK(health_of(view).level == Health::Level::kAtRisk);
    members[1].last_heard_us = kSilentUs;
    CHECK(health_of(view).is_healthy());
    spoil(members[0]);
    spoil(members[2]);
    CHECK(fault(view).starts_with("clients cannot connect: node 1" + has));
    CHECK(health_of(view).level == Health::Level::kDown);
  }
}

TEST_CASE("a cluster is not healthy while it waits for its initial members") {
  StatusView view = cluster_of(2);
  view.leader->closed = "2 of 3 initial members have joined";
  CHECK(fault(view) == "not open yet: 2 of 3 initial members have joined");
}

TEST_CASE("if a voter is silent, the health report says how many more nodes may fail") {
  StatusView three = cluster_of(3);
  three.leader->members[2].last_heard_us = 40'900'000;
  CHECK(fault(three) == "at risk, one more failure stops the cluster: node 3 silent for 40 s");
  StatusView five = cluster_of(5);
  five.leader->members[4].last_heard_us = 40'000'000;
  CHECK(fault(five) == "4 of 5 voters, may lose 1 more: node 5 silent for 40 s");
  five.leader->members[3].last_heard_us.reset();
  CHECK(fault(five) ==
        "at risk, one more failure stops the cluster: node 4 has not been seen yet, node 5 silent "
        "for 40 s");
}

TEST_CASE("a voter with a bad disk counts as failed, even if it leads") {
  const std::string at_risk = "at risk, one more failure stops the cluster: node ";
  for (const std::size_t node : {1U, 3U}) {
    StatusView view = cluster_of(3);
    view.leader->majority_has_space = true;
    net::MemberStatus& status = *view.leader->members[node - 1].status;
    status.disk_hangs = true;
    CHECK(fault(view) == at_risk + std::to_string(node) + " has a disk that does not answer");
    status.space_low = true;
    CHECK(fault(view) == at_risk + std::to_string(node) + " is short of space");
  }
}

TEST_CASE("a cluster is not healthy while a voter's clock is off") {
  StatusView view = cluster_of(3);
  view.leader->members[2].status->clock_error_s = 345'600;
  CHECK(fault(view) == "at risk of wrong dates: the clock of node 3 is off by 4 d");
}

TEST_CASE("a cluster is not healthy between the removal of a voter and its successor's promotion") {
  StatusView view = cluster_of(3);
  raft::Member& successor = view.leader->members[2].member;
  successor.voter = false;
  successor.promote = true;
  CHECK(sentence(view) == "healthy: 2 of 2 voters, may lose none");
  successor.replaces = {raft::NodeId(3), raft::Incarnation(1)};
  CHECK(fault(view) == "at risk, one more failure stops the cluster: node 3 does not vote yet");
}

TEST_CASE("a voter that refuses connections is reported immediately") {
  StatusView view = cluster_of(3);
  view.leader->members[1].unreachable = "Connection refused";
  CHECK(fault(view) == "at risk, one more failure stops the cluster: node 2 cannot be reached");
}

TEST_CASE("a voter counts as healthy as soon as it has caught up") {
  StatusView view = cluster_of(3);
  view.leader->members[1].match_index = raft::Index(4'001);
  CHECK(health_of(view).is_healthy());
  view.leader->members[1].match_index = raft::Index(4'000);
  CHECK(fault(view) ==
        "at risk, one more failure stops the cluster: node 2 is 1000 entries behind");
}

TEST_CASE("a voter does not count if the leader says that it does not keep up") {
  StatusView view = cluster_of(5);
  view.leader->members[1].behind = "is receiving a snapshot";
  CHECK(fault(view) == "4 of 5 voters, may lose 1 more: node 2 is receiving a snapshot");
}

TEST_CASE("learners do not affect the health of the cluster") {
  StatusView view = cluster_of(4);
  view.leader->members[3].member.voter = false;
  view.leader->members[3].last_heard_us.reset();
  CHECK(sentence(view) == "healthy: 3 of 3 voters, may lose 1");
}

TEST_CASE("problems are reported for permanent learners, but not for joining ones") {
  StatusView view = cluster_of(5);
  for (const std::size_t i : {3U, 4U}) view.leader->members[i].member.voter = false;
  CHECK(learner_faults(*view.leader).empty());
  for (const std::size_t i : {3U, 4U}) view.leader->members[i].last_heard_us = 40'000'000;
  view.leader->members[4].member.promote = true;
  REQUIRE(learner_faults(*view.leader).size() == 1);
  CHECK(learner_faults(*view.leader)[0].sentence == "node 4 silent for 40 s");
  CHECK(health_of(view).is_healthy());
}

TEST_CASE("a cluster without a leader is not healthy") {
  StatusView view = cluster_of(3);
  view.leader.reset();
  CHECK(fault(view) == "the leader, node 1, does not respond");
  view.node.leader.reset();
  CHECK(fault(view) == "no leader, so no numbers are issued");
  view.node.members[1].unreachable = "Connection refused";
  CHECK(fault(view) == "no leader, so no numbers are issued: node 2 cannot be reached");
}

TEST_CASE("the health report says that no numbers are issued while a voter is low on space") {
  StatusView view = cluster_of(3);
  view.leader->members[2].status->space_low = true;
  CHECK(fault(view) == "issuing no numbers: node 3 is short of space");
}

TEST_CASE("a cluster that issues no numbers is reported as down, not merely at risk") {
  StatusView view = cluster_of(3);
  view.leader->members[1].status->space_low = true;
  view.leader->members[2].last_heard_us = 40'000'000;
  CHECK(health_of(view).level == Health::Level::kDown);
}

}  // namespace
}  // namespace ticketd::status
