// Joins, removals, transfers of leadership and changes of address, on replicas in virtual time.
#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using ticket::Done;

TEST_CASE("a node can join with an id that is in use only if it replaces the old incarnation") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t victim = cluster.follower();
  CHECK_FALSE(cluster.join(victim));
  cluster.crash(victim);
  REQUIRE(cluster.join(victim, true));
  REQUIRE(cluster.world.run_until([&] {
    const auto& members = cluster.at(leader).replica->node().committed_configuration();
    return members.configuration.members().size() == 3 && members.configuration.voter_count() == 3;
  }));
  CHECK(std::holds_alternative<Done>(cluster.take(leader)));
  cluster.settle();
}

/// Three voters, and node 4 as a permanent learner.
struct WithLearner : Three {
  WithLearner() {
    REQUIRE(join(4, false, true));
  }
  const raft::Member* learner() {
    const Replica& leader = *at(await_leader()).replica;
    return leader.node().committed_configuration().configuration.find_node(raft::NodeId(4));
  }
};

TEST_CASE("a permanent learner reports that it has caught up, and never votes") {
  WithLearner cluster;
  CHECK_FALSE(cluster.at(4).voting);
  CHECK(cluster.at(4).replica->membership().has_joined());
  cluster.world.run_for(10'000'000);
  CHECK(cluster.learner()->stays_learner());
  CHECK(std::holds_alternative<Done>(cluster.take(cluster.await_leader())));
  cluster.settle();
  cluster.crash(4);
  cluster.restart(4);
  cluster.at(4).learning = false;
  CHECK(cluster.world.run_until([&] { return cluster.at(4).learning; }));
  CHECK(cluster.learner()->stays_learner());
}

TEST_CASE("a removed learner cannot rejoin by asking to become a voter") {
  WithLearner cluster;
  const raft::Member learner = *cluster.learner();
  const net::RemoveCall removal{learner.id.node, learner.id.incarnation};
  REQUIRE(std::holds_alternative<net::DoneReply>(cluster.ask(cluster.await_leader(), removal)));
  net::JoinCall call;
  call.node = learner.id.node;
  call.join_token = learner.join_token;
  call.addresses = learner.addresses;
  call.newest_format = raft::kNewestLogFormat;
  call.is_member = true;
  const net::Reply reply = cluster.ask(cluster.await_leader(), call);
  REQUIRE(std::holds_alternative<net::ErrorReply>(reply));
  CHECK(std::get<net::ErrorReply>(reply).message == "node 4 was removed");
  CHECK(cluster.learner() == nullptr);
}

TEST_CASE("a permanent learner does not count toward the majority") {
  WithLearner cluster;
  const std::uint64_t leader = cluster.await_leader();
  cluster.crash(leader);
  const std::uint64_t next = cluster.await_leader();
  for (std::uint64_t id = 1; id <= 3; ++id) {
    if (id != leader && id != next) cluster.crash(id);
  }
  cluster.world.run_for(5'000'000);
  CHECK_FALSE(std::holds_alternative<Done>(cluster.take(next)));
}

TEST_CASE("a removed node stops, and the cluster continues") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t victim = cluster.follower();
  const auto reply = cluster.ask(leader, net::RemoveCall{raft::NodeId(victim), std::nullopt});
  CHECK(std::holds_alternative<net::DoneReply>(reply));
  REQUIRE(cluster.world.run_until([&] { return cluster.at(victim).ended.has_value(); }));
  CHECK(*cluster.at(victim).ended == End::kRemoved);
  CHECK(std::get<Done>(cluster.take(leader)).first == 1);
}

TEST_CASE("removing a member is safe even if the list of configurations is reallocated") {
  // A removal may reallocate the list of configurations while references into it are in use. The
  // list is reallocated whenever its length passes a power of two, and each round adds three
  // configurations. Trying three initial lengths ensures that each reallocation happens during a
  // removal in one of the runs.
  for (std::uint64_t others = 2; others <= 4; ++others) {
    Cluster cluster;
    cluster.bootstrap(1);
    for (std::uint64_t id = 2; id <= others; ++id) REQUIRE(cluster.join(id));
    const std::uint64_t leader = cluster.await_leader();
    const std::uint64_t victim = leader == 2 ? 1 : 2;
    for (int round = 0; round < 3; ++round) {
      const auto reply = cluster.ask(leader, net::RemoveCall{raft::NodeId(victim), std::nullopt});
      REQUIRE(std::holds_alternative<net::DoneReply>(reply));
      REQUIRE(cluster.world.run_until([&] { return cluster.at(victim).ended.has_value(); }));
      REQUIRE(cluster.join(victim));
    }
  }
}

TEST_CASE("a node that was removed while it was down stops after its restart") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t victim = cluster.follower();
  cluster.crash(victim);
  cluster.ask(leader, net::RemoveCall{raft::NodeId(victim), std::nullopt});
  cluster.restart(victim);
  REQUIRE(cluster.world.run_until([&] { return cluster.at(victim).ended.has_value(); }));
  CHECK(*cluster.at(victim).ended == End::kRemoved);
}

TEST_CASE("a removal that would leave no live majority is refused, even right after a crash") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t victim = cluster.follower();
  const std::uint64_t other = 6 - leader - victim;
  cluster.world.run_for(1'000'000);
  cluster.crash(other);  // the leader has just heard from this member, so it still looks alive
  const auto reply = cluster.ask(leader, net::RemoveCall{raft::NodeId(victim), std::nullopt});
  REQUIRE(std::holds_alternative<net::ErrorReply>(reply));
  CHECK(std::get<net::ErrorReply>(reply).code == services::Reason::kRefused);
  CHECK(std::holds_alternative<Done>(cluster.take(leader)));
  cluster.restart(other);
  cluster.world.run_for(1'000'000);
  CHECK(std::holds_alternative<net::DoneReply>(
      cluster.ask(cluster.await_leader(), net::RemoveCall{raft::NodeId(victim), std::nullopt})));
}

TEST_CASE("the last voter cannot be removed") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  const auto reply = cluster.ask(1, net::RemoveCall{raft::NodeId(1), std::nullopt});
  REQUIRE(std::holds_alternative<net::ErrorReply>(reply));
  CHECK(std::get<net::ErrorReply>(reply).message.find("last voter") != std::string::npos);
}

TEST_CASE("a leader transfers leadership before it is removed, and before it shuts down") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const auto reply = cluster.ask(leader, net::RemoveCall{raft::NodeId(leader), std::nullopt});
  REQUIRE(std::holds_alternative<net::ErrorReply>(reply));
  CHECK(std::get<net::ErrorReply>(reply).code == services::Reason::kBusy);
  REQUIRE(cluster.world.run_until(
      [&] { return cluster.at(leader).replica->node().role() != raft::Role::kLeader; }));
  const std::uint64_t next = cluster.await_leader();
  bool stopped = false;
  cluster.at(next).replica->shut_down([&] { stopped = true; });
  REQUIRE(cluster.world.run_until([&] { return stopped; }));
  CHECK(cluster.at(next).replica->node().role() != raft::Role::kLeader);
}

TEST_CASE("a leader that shuts down at the moment of its election transfers leadership") {
  Three cluster;
  const std::uint64_t next = cluster.follower();
  Replica& replica = *cluster.at(next).replica;
  const auto leads = [&] { return replica.node().role() == raft::Role::kLeader; };
  cluster.at(cluster.await_leader())
      .replica->on_request(net::TransferCall{raft::NodeId(next)}, [](const net::Reply&) {});
  REQUIRE(cluster.world.run_until(leads));
  replica.shut_down([] {});
  cluster.world.run_for(50'000);
  CHECK_FALSE(leads());
}

TEST_CASE("a single-node cluster answers a pending upgrade request before it stops") {
  Cluster cluster;
  cluster.bootstrap(1, kPreviousFormat);
  cluster.await_leader();
  std::optional<net::Reply> reply;
  cluster.at(1).replica->on_request(net::UpgradeCall{}, [&](net::Reply answer) { reply = answer; });
  CHECK_FALSE(reply);
  bool stopped = false;
  cluster.at(1).replica->shut_down([&] {
    stopped = true;
    REQUIRE(reply);
    CHECK(std::holds_alternative<net::DoneReply>(*reply));
  });
  CHECK(cluster.world.run_until([&] { return stopped; }));
}

TEST_CASE("an operator can transfer leadership to a given member") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t target = cluster.follower();
  const auto reply = cluster.ask(leader, net::TransferCall{raft::NodeId(target)});
  REQUIRE(std::holds_alternative<net::DoneReply>(reply));
  CHECK(cluster.await_leader() == target);
  const auto unknown = cluster.ask(target, net::TransferCall{raft::NodeId(55)});
  CHECK(std::get<net::ErrorReply>(unknown).code == services::Reason::kRefused);
}

TEST_CASE("a transfer of leadership to a dead member is refused with its number") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t dead = cluster.follower();
  cluster.crash(dead);
  cluster.world.run_for(5'000'000);
  const auto reply = cluster.ask(leader, net::TransferCall{raft::NodeId(dead)});
  CHECK(std::get<net::ErrorReply>(reply).message.starts_with("the leader cannot reach node " +
                                                             std::to_string(dead)));
}

TEST_CASE("if a member restarts at a new address, the leader commits that address") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t mover = cluster.follower();
  cluster.crash(mover);
  cluster.at(mover).address = "elsewhere:9";
  cluster.restart(mover);
  REQUIRE(cluster.world.run_until([&] {
    const auto& known = cluster.at(leader).replica->node().committed_configuration();
    const raft::Member* member = known.configuration.find_node(raft::NodeId(mover));
    return member->addresses.peer == "elsewhere:9";
  }));
}

TEST_CASE("a node reports why the leader cannot connect to it, until the connection works") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t victim = cluster.follower();
  Replica& replica = *cluster.at(victim).replica;
  net::StatusReply answer;
  answer.cluster_id = cluster.cluster_id;
  answer.self = cluster.at(leader).replica->options().raft.self;
  answer.role = raft::Role::kLeader;
  net::MemberView view;
  view.member.id = replica.options().raft.self;
  view.member.addresses.peer = "wrong.example:9000";
  view.unreachable = "Connection refused";
  answer.members = {view};
  cluster.network.status = answer;
  cluster.network.cut(raft::NodeId(victim));
  const std::string reason =
      "member " + std::to_string(leader) +
      " cannot connect to this node at wrong.example:9000 (Connection refused)";
  REQUIRE(cluster.world.run_until(
      [&] { return replica.membership().progress().find(reason) != std::string::npos; }));
  CHECK(replica.membership().progress().find("--advertise HOST") != std::string::npos);
  cluster.network.heal();
  REQUIRE(cluster.world.run_until([&] { return replica.node().leader().has_value(); }));
  CHECK(replica.membership().progress().find("cannot connect") == std::string::npos);
}

TEST_CASE("a node reports the members that are missing from its --cluster list") {
  Three cluster;
  const auto unlisted = [&cluster](const std::vector<std::string>& list) {
    cluster.cluster_list = list;
    cluster.crash(3);
    cluster.restart(3);
    std::vector<std::uint64_t> ids;
    for (const net::MemberView& view : cluster.at(3).replica->report().status().members) {
      if (view.unlisted) ids.push_back(view.member.id.node.value);
    }
    return ids;
  };
  CHECK(unlisted({}).empty());
  CHECK(unlisted({"node1:1", "node2:1", "node3:1"}).empty());
  CHECK(unlisted({"node4:1", "node2:1", "node3:1"}) == std::vector<std::uint64_t>{1});
  // If node 3 is not on its own --cluster list, it reports no member as missing. Such a list
  // probably uses other names for the same machines.
  CHECK(unlisted({"a:1", "b:1", "c:1"}).empty());
}

TEST_CASE("a member that runs on an old copy of its data stops with an explanation") {
  Three cluster;
  const std::uint64_t victim = cluster.follower();
  cluster.settle();
  cluster.crash(victim);
  const auto copy = std::make_shared<DurableState>(*cluster.at(victim).durable);
  cluster.restart(victim);
  for (int i = 0; i < 5; ++i) cluster.take(cluster.await_leader());
  cluster.settle();
  cluster.crash(victim);
  cluster.at(victim).durable = copy;
  cluster.restart(victim);
  REQUIRE(cluster.world.run_until([&] { return cluster.at(victim).ended.has_value(); }));
  CHECK(*cluster.at(victim).ended == End::kOldCopy);
  const std::string& message = cluster.at(victim).end_message;
  CHECK(message.find("the directory is an old copy") != std::string::npos);
}

TEST_CASE("a member that restarts at a new address finds a leader that joined while it was down") {
  Three cluster;
  const std::uint64_t mover = cluster.follower();
  cluster.crash(mover);
  REQUIRE(cluster.join(4));
  cluster.ask(cluster.await_leader(), net::TransferCall{raft::NodeId(4)});
  REQUIRE(cluster.world.run_until([&] { return cluster.await_leader() == 4; }));
  cluster.at(mover).address = "elsewhere:9";
  cluster.restart(mover);
  REQUIRE(cluster.world.run_until([&] {
    const auto& known = cluster.at(4).replica->node().committed_configuration().configuration;
    return known.find_node(raft::NodeId(mover))->addresses.peer == "elsewhere:9";
  }));
  cluster.settle();
}

TEST_CASE("member addresses are accepted only from the same cluster, and only if valid") {
  Three cluster;
  const std::uint64_t alone = cluster.follower();
  for (const std::uint64_t other : {1U, 2U, 3U}) {
    if (other != alone) cluster.crash(other);
  }
  const raft::MemberId unknown{raft::NodeId(99), raft::Incarnation(99)};
  net::StatusReply told;
  told.configuration_index = raft::Index(1'000'000);
  told.members.resize(2);
  told.members[0].member.id = unknown;
  told.members[0].member.addresses.peer = "node99:1";
  told.members[1].member.id.node = raft::NodeId(98);
  told.members[1].member.addresses.peer = "no address";
  const auto dialed = [&] {
    cluster.network.status = told;
    cluster.world.run_for(3'000'000);
    return cluster.at(alone).transport->peers();
  };
  told.cluster_id = cluster.cluster_id + 1;
  CHECK(dialed().size() == 2);
  told.cluster_id = cluster.cluster_id;
  CHECK(dialed().size() == 3);
  CHECK(dialed().back() == net::Peer{unknown, "node99:1"});
  // The reported configuration is older than this node's own.
  told.configuration_index = raft::Index(0);
  told.members[0].member.id.node = raft::NodeId(97);
  CHECK(dialed().size() == 3);
}

TEST_CASE("two members that moved find each other through a third member that lags behind") {
  Three cluster;
  REQUIRE(cluster.join(4));
  REQUIRE(cluster.join(5));
  const std::uint64_t leader = cluster.await_leader();
  std::vector<std::uint64_t> others;
  for (const auto& [id, node] : cluster.nodes) {
    if (id != leader) others.push_back(id);
  }
  // Two of five members are down, and one of the others lags behind, so it cannot lead.
  const std::uint64_t behind = others[0];
  cluster.network.cut(raft::NodeId(behind));
  REQUIRE(std::holds_alternative<Done>(cluster.take(leader)));
  cluster.world.run_for(100'000);
  for (const std::uint64_t id : {leader, others[1], others[2], others[3]}) cluster.crash(id);
  cluster.network.heal();
  for (const std::uint64_t id : {others[1], others[2]}) {
    cluster.at(id).address = "elsewhere:" + std::to_string(id);
    cluster.restart(id);
  }
  CHECK(std::holds_alternative<Done>(cluster.take(cluster.await_leader())));
}

TEST_CASE("a handshake on a bulk connection does not change a member's address") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const Replica& follower = *cluster.at(cluster.follower()).replica;
  net::Hello late;
  late.cluster_id = cluster.cluster_id;
  late.from = follower.options().raft.self;
  late.to = cluster.at(leader).replica->options().raft.self;
  late.addresses = {"before:1", {}};
  late.lane = net::Lane::kBulk;
  CHECK_FALSE(cluster.at(leader).replica->check_hello(late));
  const auto status = std::get<net::StatusReply>(cluster.ask(leader, net::StatusCall{}));
  const auto shown =
      std::find_if(status.members.begin(), status.members.end(),
                   [&](const net::MemberView& view) { return view.member.id == late.from; });
  REQUIRE(shown != status.members.end());
  CHECK(shown->member.addresses == follower.options().addresses);
}

TEST_CASE("reading the member list is linearizable, so only the leader can answer") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const auto reply = cluster.ask(leader, net::MembersCall{});
  REQUIRE(std::holds_alternative<net::MembersReply>(reply));
  CHECK(std::get<net::MembersReply>(reply).configuration.configuration.members().size() == 3);
  cluster.world.run_for(1'000'000);
  const auto other = cluster.ask(cluster.follower(), net::MembersCall{});
  REQUIRE(std::holds_alternative<net::ErrorReply>(other));
  CHECK(std::get<net::ErrorReply>(other).leader_peer_address == cluster.at(leader).address);
}

TEST_CASE(
    "a node that lost its data and founded a new cluster stops when its old cluster connects") {
  Three cluster;
  const std::uint64_t victim = cluster.follower();
  cluster.crash(victim);
  cluster.cluster_id = 78;
  cluster.bootstrap(victim);
  REQUIRE(cluster.world.run_until([&] { return cluster.at(victim).ended.has_value(); }));
  CHECK(*cluster.at(victim).ended == End::kForeignCluster);
  CHECK(is_unavailable(cluster.take(victim)));
}

TEST_CASE("a replica does not busy-loop if it stops while it is waiting to batch requests") {
  Three cluster;
  const std::uint64_t alone = cluster.follower();
  cluster.crash(alone);
  cluster.network.cut(raft::NodeId(alone));
  cluster.cluster_id = 78;
  cluster.bootstrap(alone);
  Replica& replica = *cluster.at(alone).replica;
  ticket::Api& tickets = *cluster.at(alone).tickets;
  REQUIRE(cluster.world.run_until([&] { return replica.node().ready_to_serve(); }));
  int answers = 0;
  const auto count = [&](const ticket::Answer&) { ++answers; };
  for (int i = 0; i < 2; ++i) tickets.ask(ticket::Request{}, ticket::IfFollower::kRefuse, count);
  REQUIRE(cluster.world.run_until([&] { return answers == 2; }));
  // One of the two clients sends its next request.
  tickets.ask(ticket::Request{}, ticket::IfFollower::kRefuse, count);
  cluster.world.run_for(services::BatchDelay::kTimeout / 2);
  REQUIRE(answers == 2);
  net::Hello hello;
  hello.cluster_id = 77;
  hello.to.node = raft::NodeId(alone);
  CHECK(replica.check_hello(hello).has_value());
  REQUIRE(cluster.at(alone).ended.has_value());
  cluster.world.run_for(1'000'000);
}

}  // namespace
}  // namespace ticketd::replica::testing
