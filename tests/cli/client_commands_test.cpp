#include <doctest/doctest.h>

#include "cli/commands/commands.h"
#include "tests/cli/captured.h"
#include "tests/cli/scripted_cluster.h"

namespace ticketd::cli {
namespace {

using Calls = std::vector<std::string>;
using services::Reason;

Target target() {
  Target target;
  target.peers = {"127.0.0.1:9001", "127.0.0.1:9002"};
  return target;
}

Answer run_remove(ScriptedCluster& cluster, std::uint64_t node) {
  return captured([&] { return remove({target(), raft::NodeId(node)}, cluster); });
}

Answer run_transfer(ScriptedCluster& cluster, std::uint64_t node) {
  return captured([&] { return transfer({target(), raft::NodeId(node)}, cluster); });
}

TEST_CASE("the status command gets each member's progress from the leader") {
  ScriptedCluster cluster(kTwo);
  cluster.leader = raft::NodeId(2);
  const Answer answer = captured([&] { return status({target(), false}, cluster); });
  CHECK(answer.code == 0);
  CHECK(cluster.calls == Calls{"status 127.0.0.1:9001", "status 127.0.0.1:9002"});
  CHECK_FALSE(contains(answer.out, "not shown"));
}

TEST_CASE("the status command skips a peer that is down, even in a cluster without a leader") {
  ScriptedCluster cluster(kTwo);
  Target two = target();
  two.peers = {"127.0.0.1:1", "127.0.0.1:9002"};
  const Answer answer = captured([&] { return status({two, false}, cluster); });
  CHECK(answer.code == 0);
  CHECK(contains(answer.out, "This node knows no leader"));
  CHECK(contains(answer.out, "2*"));
  two.peers = {"127.0.0.1:1"};
  const Answer silent = captured([&] { return status({two, true}, cluster); });
  CHECK(silent.code == 1);
  CHECK(silent.out.empty());
  CHECK(contains(silent.err, "127.0.0.1:1"));
}

TEST_CASE("'status --check' prints the cluster's health, and fails if the cluster is unhealthy") {
  ScriptedCluster cluster(kTwo);
  const Answer ill = captured([&] { return status({target(), false, true}, cluster); });
  CHECK(ill.code == 1);
  CHECK(ill.out.starts_with("no leader, so no numbers are issued\n"));
  ScriptedCluster one({voter(1, 1)});
  one.leader = raft::NodeId(1);
  const Answer well = captured([&] { return status({target(), false, true}, one); });
  CHECK(well.code == 0);
  CHECK(well.out ==
        "healthy: 1 of 1 voters, may lose none\n"
        "warning: no backup so far: run `ticketd backup FILE`\n");
  const Answer json = captured([&] { return status({target(), true, true}, cluster); });
  CHECK(json.code == 1);
  CHECK(contains(json.out, "\"healthy\": false"));
}

TEST_CASE("the remove command removes a member, and then checks that it is gone") {
  ScriptedCluster cluster(kTwo);
  const Answer answer = run_remove(cluster, 2);
  CHECK(answer.code == 0);
  CHECK(contains(answer.out, "node 2 (127.0.0.1:9002) was removed"));
  CHECK(cluster.calls == Calls{"members", "remove 2.3", "members"});
}

TEST_CASE("removing a node during its replacement removes both the old and the new member") {
  raft::Member joining = voter(2, 5);
  joining.voter = false;
  ScriptedCluster cluster({voter(1, 1), voter(2, 3), joining});
  CHECK(run_remove(cluster, 2).code == 0);
  CHECK(cluster.calls == Calls{"members", "remove 2.5", "members", "remove 2.3", "members"});
}

TEST_CASE("commands refuse the id of an unknown node, and list the members") {
  ScriptedCluster cluster(kTwo);
  for (const Answer& answer : {run_remove(cluster, 9), run_transfer(cluster, 9)}) {
    CHECK(answer.code == 1);
    CHECK(contains(answer.err, "node 9 is not a member; the members are 1 (127.0.0.1:9001), 2 "));
  }
  CHECK(cluster.calls == Calls{"members", "members"});
}

TEST_CASE("the remove command immediately reports why a removal was refused") {
  ScriptedCluster cluster(kTwo);
  cluster.removes = false;
  cluster.removal_answer =
      net::Reply(net::ErrorReply{Reason::kRefused, "the last voter", {}, false});
  const Answer answer = run_remove(cluster, 2);
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "the last voter"));
  CHECK(cluster.pauses == 0);
}

TEST_CASE("the remove command fails if the removal is not confirmed before the timeout") {
  ScriptedCluster cluster(kTwo);
  cluster.removes = false;
  cluster.pauses_until_over = 3;
  const Answer answer = run_remove(cluster, 2);
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "not confirmed"));
  CHECK(cluster.pauses == 3);
}

TEST_CASE("the remove command succeeds if the member was already removed") {
  ScriptedCluster cluster(kTwo);
  cluster.removal_answer =
      net::Reply(net::ErrorReply{Reason::kRefused, "no such member", {}, false});
  CHECK(run_remove(cluster, 2).code == 0);
}

TEST_CASE("the transfer command waits until the given member reports that it is the leader") {
  ScriptedCluster cluster(kTwo);
  const Answer answer = run_transfer(cluster, 2);
  CHECK(answer.code == 0);
  CHECK(answer.out == "node 2 leads in term 7\n");
  CHECK(cluster.calls == Calls{"members", "transfer", "status 127.0.0.1:9002"});
}

TEST_CASE("the transfer command fails if it is refused, or if another member becomes the leader") {
  ScriptedCluster cluster(kTwo);
  cluster.transfer_answer = net::ErrorReply{Reason::kBusy, "it is not caught up", {}, false};
  const Answer refused = run_transfer(cluster, 2);
  CHECK(refused.code == 1);
  CHECK(contains(refused.err, "not caught up"));
  cluster.transfer_answer = net::DoneReply{"node 1 is now the leader"};
  const Answer other = run_transfer(cluster, 2);
  CHECK(other.code == 1);
  CHECK(contains(other.err, "node 2 is not the leader"));
}

TEST_CASE("leadership cannot be transferred to a learner") {
  std::vector<raft::Member> members = kTwo;
  members[1].voter = false;
  ScriptedCluster cluster(members);
  const Answer answer = run_transfer(cluster, 2);
  CHECK(answer.code == 1);
  CHECK(contains(answer.err, "learner"));
  CHECK(cluster.calls == Calls{"members"});
}

TEST_CASE("the upgrade command prints the leader's reply, and fails if the upgrade is refused") {
  ScriptedCluster cluster(kTwo);
  cluster.upgrade_answer = net::DoneReply{"log format 4 is now active"};
  const auto run = [&] { return captured([&] { return upgrade({target()}, cluster); }); };
  const Answer done = run();
  CHECK(done.code == 0);
  CHECK(done.out == "log format 4 is now active\n");
  cluster.upgrade_answer = net::ErrorReply{Reason::kRefused, "node 2 does not respond", {}, false};
  const Answer refused = run();
  CHECK(refused.code == 1);
  CHECK(contains(refused.err, "node 2 does not respond"));
  CHECK(cluster.calls == Calls{"upgrade", "upgrade"});
}

}  // namespace
}  // namespace ticketd::cli
