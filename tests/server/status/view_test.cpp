#include "server/status/view.h"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

namespace ticketd::status {
namespace {

using raft::Incarnation;
using raft::Index;
using raft::MemberId;
using raft::NodeId;
using raft::Role;
using raft::Term;

constexpr std::uint64_t kHuge = 18446744073709551615u;

MemberId id(std::uint64_t node, std::uint64_t incarnation) {
  return {NodeId(node), Incarnation(incarnation)};
}

net::MemberView member(MemberId member_id, bool voter) {
  net::MemberView view;
  view.member.id = member_id;
  view.member.voter = voter;
  view.member.addresses.peer = "127.0.0.1:900" + std::to_string(member_id.node.value % 10);
  view.member.addresses.set("http", "127.0.0.1:800" + std::to_string(member_id.node.value % 10));
  if (voter) {
    view.member.addresses.set("redis", "127.0.0.1:700" + std::to_string(member_id.node.value % 10));
  }
  return view;
}

net::StatusReply reply(MemberId self, Role role) {
  net::StatusReply out;
  out.cluster_id = 0xabc;
  out.self = self;
  out.role = role;
  out.term = Term(7);
  out.leader = id(1, 1);
  out.commit_index = Index(98);
  out.applied_index = Index(97);
  out.last_index = Index(100);
  out.compacted_index = Index(10);
  out.configuration_index = Index(5);
  out.digest = 0x1234;
  out.sequences = 3;
  out.keys = 5;
  out.map_bytes = 1000u << 20;
  out.used_bytes = 12u << 20;
  out.free_bytes = 988u << 20;
  out.journal_flushes = 42;
  out.checkpoints = 6;
  out.checkpoint_bytes = 9u << 20;
  out.last_checkpoint_bytes = 2u << 20;
  out.snapshots_made = 4;
  out.snapshots_installed = 1;
  out.version = "0.1.0";
  out.members = {member(id(1, 1), true), member(id(2, 3), true), member(id(3, 5), false)};
  for (net::MemberView& view : out.members) {
    if (view.member.id != self) continue;
    view.status.emplace();
    view.status->applied_index = out.applied_index;
    view.status->digest = out.digest;
    view.status->newest_format = 4;
    view.status->version = "0.1.0";
    view.status->uptime_us = 7'200'999'999;
    view.status->verified_s = 1'700'000'000;
    view.status->verify_interval_s = 86'400;
    view.status->repaired_s = {1'699'000'000};
  }
  return out;
}

/// The reply of node 1, which is the leader and has contact with node 2, but not with node 3.
net::StatusReply leader_reply() {
  net::StatusReply out = reply(id(1, 1), Role::kLeader);
  out.last_index = Index(110);
  out.members[0].match_index = Index(110);
  out.members[1].match_index = Index(100);
  out.members[1].last_heard_us = 12'345;
  net::MemberStatus status;
  status.applied_index = Index(96);
  status.digest = 0x99;
  out.members[1].status = status;
  return out;
}

TEST_CASE("the leader's data on replication progress is merged into the node's view") {
  const StatusView view{reply(id(2, 3), Role::kFollower), leader_reply()};
  const std::vector<MemberRow> rows = merged_members(view);
  REQUIRE(rows.size() == 3);
  CHECK(rows[0].match_index == Index(110));
  CHECK(rows[0].lag == 0);
  CHECK(rows[1].match_index == Index(100));
  CHECK(rows[1].lag == 10);
  CHECK(rows[1].last_heard_us == 12'345);
  // The node's own status is newer than the one that it last reported to the leader.
  REQUIRE(rows[1].status);
  CHECK(rows[1].status->applied_index == Index(97));
  CHECK(rows[1].status->digest == 0x1234);
  CHECK_FALSE(rows[2].match_index);
  CHECK_FALSE(rows[2].lag);
  CHECK_FALSE(rows[2].status);
}

TEST_CASE("a member that is ahead of the leader's reported last index has a lag of 0") {
  StatusView view{reply(id(2, 3), Role::kFollower), leader_reply()};
  view.leader->members[1].match_index = Index(120);
  CHECK(merged_members(view)[1].lag == 0);
}

TEST_CASE("a member's lag is unknown until it has confirmed an entry to the leader") {
  StatusView view{reply(id(2, 3), Role::kFollower), leader_reply()};
  view.node.members[1].match_index = Index(100);  // of its own log, which may not be the leader's
  for (const std::size_t index : {1U, 2U}) {
    view.leader->members[index].match_index = Index(0);
    CHECK_FALSE(merged_members(view)[index].match_index);
    CHECK_FALSE(merged_members(view)[index].lag);
  }
}

TEST_CASE("the role of a node can be leader, follower, candidate or learner") {
  CHECK(role_name(reply(id(1, 1), Role::kLeader)) == "leader");
  CHECK(role_name(reply(id(2, 3), Role::kFollower)) == "follower");
  CHECK(role_name(reply(id(2, 3), Role::kPreCandidate)) == "candidate");
  CHECK(role_name(reply(id(2, 3), Role::kCandidate)) == "candidate");
  CHECK(role_name(reply(id(3, 5), Role::kFollower)) == "learner");
  CHECK(role_name(reply(id(4, 9), Role::kFollower)) == "learner");
}

TEST_CASE("a learner that will be promoted is shown as joining") {
  const StatusView view{reply(id(3, 5), Role::kFollower), leader_reply()};
  MemberRow learner;
  learner.member.id = id(3, 5);
  CHECK(role_of(view, learner) == "learner");
  learner.member.promote = true;
  CHECK(role_of(view, learner) == "joining");
}

TEST_CASE("a member without recent contact is shown as silent") {
  const StatusView view{reply(id(1, 1), Role::kLeader), leader_reply()};
  MemberRow other;
  other.member.id = id(2, 3);
  other.member.voter = true;
  other.last_heard_us = 2'999'999;
  CHECK(role_of(view, other) == "follower");
  other.last_heard_us = 3'000'000;
  CHECK(role_of(view, other) == "silent");
  other.last_heard_us.reset();
  CHECK(role_of(view, other) == "silent");
  // A joining member is not shown as silent, because it has had no time to report.
  other.member.voter = false;
  other.member.promote = true;
  CHECK(role_of(view, other) == "joining");
}

TEST_CASE("the status in JSON has the documented fields") {
  const StatusView view{reply(id(2, 3), Role::kFollower), leader_reply()};
  const auto json = nlohmann::json::parse(status_json(view));
  CHECK(json["cluster_id"] == "0000000000000abc");
  CHECK(json["id"] == 2);
  CHECK(json["incarnation"] == 3);
  CHECK(json["role"] == "follower");
  CHECK(json["term"] == 7);
  CHECK(json["leader"] == 1);
  CHECK(json["healthy"] == true);
  CHECK(json["health"] == "healthy: 2 of 2 voters, may lose none");
  CHECK(json["commit_index"] == 98);
  CHECK(json["applied_index"] == 97);
  CHECK(json["last_index"] == 100);
  CHECK(json["compacted_index"] == 10);
  CHECK(json["configuration_index"] == 5);
  CHECK(json["digest"] == "0000000000001234");
  CHECK(json["sequences"] == 3);
  CHECK(json["keys"] == 5);
  CHECK(json["beginning"] == 0);
  CHECK(json["space"] == nlohmann::json{{"map_bytes", 1000u << 20},
                                        {"used_bytes", 12u << 20},
                                        {"free_bytes", 988u << 20},
                                        {"low", false}});
  CHECK(json["disk"] == nlohmann::json{{"journal_flushes", 42},
                                       {"checkpoints", 6},
                                       {"checkpoint_bytes", 9u << 20},
                                       {"last_checkpoint_bytes", 2u << 20},
                                       {"snapshots_made", 4},
                                       {"snapshots_installed", 1}});
  CHECK(json["version"] == "0.1.0");
  CHECK(json["members"][1] == nlohmann::json{{"id", 2},
                                             {"incarnation", 3},
                                             {"suffrage", "voter"},
                                             {"joining", false},
                                             {"peer", "127.0.0.1:9002"},
                                             {"http", "127.0.0.1:8002"},
                                             {"redis", "127.0.0.1:7002"},
                                             {"match_index", 100},
                                             {"lag", 10},
                                             {"last_heard_ms", 12},
                                             {"applied_index", 97},
                                             {"digest", "0000000000001234"},
                                             {"durability", "high"},
                                             {"uptime_s", 7200},
                                             {"version", "0.1.0"},
                                             {"newest_log_format", 4},
                                             {"tls", nullptr},
                                             {"access", nullptr},
                                             {"certificate_end_s", nullptr},
                                             {"verified_s", 1'700'000'000},
                                             {"verify_interval_s", 86'400},
                                             {"repaired_s", {1'699'000'000}}});
  const auto& third = json["members"][2];
  CHECK(third["suffrage"] == "learner");
  for (const char* name : {"match_index", "lag", "last_heard_ms", "applied_index", "digest",
                           "durability", "uptime_s", "verified_s"}) {
    CAPTURE(name);
    CHECK(third[name].is_null());
  }
}

TEST_CASE("the status JSON has exact 64-bit numbers, and null for an unknown leader") {
  StatusView view{reply(id(kHuge, kHuge), Role::kFollower), std::nullopt};
  view.node.leader.reset();
  view.node.commit_index = Index(kHuge);
  const auto json = nlohmann::json::parse(status_json(view));
  CHECK(json["id"].get<std::uint64_t>() == kHuge);
  CHECK(json["commit_index"].get<std::uint64_t>() == kHuge);
  CHECK(json["leader"].is_null());
  CHECK(status_json(view).contains("18446744073709551615"));
}

TEST_CASE("invalid characters neither break the JSON nor reach the terminal") {
  StatusView view{reply(id(2, 3), Role::kFollower), std::nullopt};
  view.node.version = "\xff\x1b[2J";
  CHECK(nlohmann::json::accept(status_json(view)));
  CHECK(!status_text(view).contains('\x1b'));
}

TEST_CASE("the start value of new sequences is shown if a recovery has raised it") {
  StatusView view{reply(id(2, 3), Role::kFollower), std::nullopt};
  view.node.beginning = kHuge;
  CHECK(nlohmann::json::parse(status_json(view))["beginning"].get<std::uint64_t>() == kHuge);
  CHECK(status_text(view).contains("3 sequences, new ones start at 18446744073709551615, 5 "));
}

TEST_CASE("the status shows the load of the whole cluster, as reported by the leader") {
  StatusView view{reply(id(2, 3), Role::kFollower), leader_reply()};
  CHECK(nlohmann::json::parse(status_json(view))["last_minute"] ==
        nlohmann::json{{"tickets_per_second", nullptr}, {"p99_ms", nullptr}, {"failed", nullptr}});
  view.node.last_minute = {.seconds = 1, .tickets = 7};
  view.leader->last_minute = {.seconds = 60, .tickets = 90'000, .failed = 3, .p99_us = 2'345};
  CHECK(nlohmann::json::parse(status_json(view))["last_minute"] ==
        nlohmann::json{{"tickets_per_second", 1500.0}, {"p99_ms", 2.345}, {"failed", 3}});
  CHECK(status_text(view).contains("\nload     1,500 tickets/s, p99 2.3 ms in the last minute\n"));
  view.leader.reset();
  CHECK(status_text(view).contains("\nload     7 tickets/s, p99 - in"));
}

TEST_CASE("the status shows the ZooKeeper tree if there is one") {
  StatusView view{reply(id(2, 3), Role::kFollower), std::nullopt};
  CHECK(!status_text(view).contains("tree"));
  view.node.tree_nodes = 1204;
  view.node.tree_sessions = 7;
  view.node.tree_data_bytes = 3 << 20;
  CHECK(status_text(view).contains("\ntree     1204 nodes, 7 sessions, 3.0 MiB of data\n"));
  const auto tree = nlohmann::json::parse(status_json(view))["tree"];
  CHECK(tree["nodes"] == 1204);
  CHECK(tree["sessions"] == 7);
  CHECK(tree["data_bytes"] == 3 << 20);
}

TEST_CASE("the status text has a header and a table of members") {
  const StatusView view{reply(id(2, 3), Role::kFollower), leader_reply()};
  CHECK(status_text(view) == R"(cluster  0000000000000abc
node     2, incarnation 3, ticketd 0.1.0
role     follower in term 7
leader   node 1
health   healthy: 2 of 2 voters, may lose none
log      commit 98, applied 97, last 100, compacted 10, configuration 5
format   log format 3; some members cannot read format 4 yet: upgrade ticketd on them
state    3 sequences, 5 idempotency keys, digest 0000000000001234
space    12.0 MiB of 1000.0 MiB used, 988.0 MiB free
load     - tickets/s, p99 - in the last minute
disk     42 flushes, 6 checkpoints (9.0 MiB, the last 2.0 MiB), snapshots: 4 made, 1 installed

ID  ROLE      SUFFRAGE  PEER            HTTP            REDIS           DURABILITY  VERSION  FORMAT  TLS  MATCH  LAG  LAST HEARD  APPLIED  UPTIME              VERIFIED
1   leader    voter     127.0.0.1:9001  127.0.0.1:8001  127.0.0.1:7001  high        0.1.0    4       -      110    0           -       97     2 h  2023-11-14T22:13:20Z
2*  follower  voter     127.0.0.1:9002  127.0.0.1:8002  127.0.0.1:7002  high        0.1.0    4       -      100   10       12 ms       97     2 h  2023-11-14T22:13:20Z
3   silent    learner   127.0.0.1:9003  127.0.0.1:8003  -               -           -        -       -        -    -           -        -       -                     -
)");
}

TEST_CASE("the status text says why a newer log format is not active yet") {
  StatusView view{reply(id(2, 3), Role::kFollower), leader_reply()};
  const auto says = [&view](const std::string& line) {
    return status_text(view).contains("\nformat   " + line + "\n");
  };
  CHECK(says("log format 3; some members cannot read format 4 yet: upgrade ticketd on them"));
  for (net::MemberView& member : view.leader->members) {
    member.status.emplace();
    member.status->newest_format = 4;
  }
  CHECK(
      says("log format 3; all members support log format 4: run `ticketd upgrade` to activate it"));
  view.node.log_format = 4;
  CHECK(says("log format 4"));
  view.leader->members[2].status->newest_format = 3;
  CHECK(
      says("log format 4; node 3 cannot read the active log format: upgrade ticketd on that node"));
}

TEST_CASE("the uptime is shown in the largest unit that gives a value of at least 2") {
  const std::vector<std::pair<std::uint64_t, std::string>> told = {
      {0, "0 s"},    {119, "119 s"},    {120, "2 min"},   {7199, "119 min"},
      {7200, "2 h"}, {172'799, "47 h"}, {172'800, "2 d"}, {8'640'000, "100 d"}};
  for (const auto& [seconds, text] : told) {
    StatusView view{reply(id(2, 3), Role::kFollower), std::nullopt};
    view.node.members[1].status->uptime_us = seconds * 1'000'000;
    CHECK(status_text(view).contains("  " + text + "  2023"));
  }
}

TEST_CASE("the status text warns if the leader is missing or space is low") {
  StatusView view{reply(id(2, 3), Role::kFollower), std::nullopt};
  CHECK(status_text(view).contains("The leader, node 1, did not respond"));
  view.node.leader.reset();
  CHECK(status_text(view).contains("This node knows no leader"));
  CHECK(status_text(view).contains("unknown"));
  CHECK(!status_text(view).contains("LOW"));
  view.node.space_low = true;
  CHECK(status_text(view).contains("LOW"));
}

}  // namespace
}  // namespace ticketd::status
