// Bootstrapping a cluster of several nodes, up to the point where it accepts requests.
#include <doctest/doctest.h>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

struct Founders : Cluster {
  explicit Founders(std::vector<std::string> list = {"node1:1", "node2:1", "node3:1"}) {
    founders = std::move(list);
    bootstrap(1);
  }
  std::string refusal(const ticket::Answer& answer) {
    const auto* not_done = std::get_if<services::Refusal>(&answer);
    return not_done == nullptr ? "" : not_done->message;
  }
  std::string closed() {
    return std::get<net::StatusReply>(ask(await_leader(), net::StatusCall{})).closed;
  }
  bool opens() {
    return world.run_until(
        [&] { return at(1).replica->node().committed_configuration().configuration.is_open(); });
  }
};

TEST_CASE("a new cluster issues no numbers until all initial members have joined") {
  Founders cluster;
  const std::string one = "1 of 3 initial members have joined; waiting for node2:1, node3:1";
  CHECK(cluster.refusal(cluster.take(cluster.await_leader())) == one);
  CHECK(cluster.closed() == one);
  REQUIRE(cluster.join(2));
  CHECK(cluster.refusal(cluster.take(cluster.await_leader())) ==
        "2 of 3 initial members have joined; waiting for node3:1");
  REQUIRE(cluster.join(3));
  REQUIRE(cluster.opens());
  CHECK(cluster.closed() == "");
  CHECK(std::get<ticket::Done>(cluster.take(cluster.await_leader())).first == 1);
}

TEST_CASE(
    "while a cluster waits for its initial members, it refuses other joins and all removals") {
  Founders cluster;
  REQUIRE(cluster.join(2));
  CHECK_FALSE(cluster.join(4));
  const net::Reply removal =
      cluster.ask(cluster.await_leader(), net::RemoveCall{raft::NodeId(2), {}});
  CHECK(std::get<net::ErrorReply>(removal).code == services::Reason::kRefused);
  REQUIRE(cluster.join(3));
  REQUIRE(cluster.opens());
  CHECK(cluster.join(4));
}

TEST_CASE(
    "a new cluster accepts no requests until all initial members have stored the member list") {
  Founders cluster;
  REQUIRE(cluster.join(2));
  REQUIRE(cluster.join(3));
  REQUIRE(cluster.opens());
  // In a second cluster, the third node is cut off as it joins, so the cluster accepts no requests.
  Founders other;
  REQUIRE(other.join(2));
  const raft::Index before = other.at(1).replica->node().last_index();
  other.network.cut(raft::NodeId(3));
  CHECK_FALSE(other.join(3));
  other.world.run_for(5'000'000);
  CHECK(other.at(1).replica->node().last_index() > before);
  CHECK_FALSE(other.at(1).replica->why_closed().empty());
}

TEST_CASE("a new cluster accepts no requests while one of its initial members is down") {
  Founders cluster({"node1:1", "node2:1", "node3:1", "node4:1"});
  REQUIRE(cluster.join(2));
  REQUIRE(cluster.join(3));
  cluster.at(3).replica->close();
  REQUIRE(cluster.join(4));
  cluster.world.run_for(5'000'000);
  CHECK(cluster.at(1).replica->why_closed() ==
        "3 of 4 initial members have joined; waiting for node3:1");
}

TEST_CASE(
    "a node abandons an incomplete cluster if a foreign node that is not on its list connects") {
  Founders cluster;
  REQUIRE(cluster.join(2));
  net::Hello hello;
  hello.cluster_id = cluster.cluster_id + 1;
  hello.from = {raft::NodeId(4), raft::Incarnation(9)};
  hello.to = {raft::NodeId(2), raft::Incarnation(5)};
  hello.addresses.peer = "node3:1";
  Replica& second = *cluster.at(2).replica;
  REQUIRE(cluster.world.run_until([&] {
    return second.node().configuration().configuration.is_voter(second.options().raft.self);
  }));
  CHECK(second.check_hello(hello).has_value());
  CHECK_FALSE(cluster.at(2).ended);
  hello.addresses.peer = "node4:1";
  CHECK(second.check_hello(hello).has_value());
  CHECK(cluster.at(2).ended == End::kForeignCluster);
}

TEST_CASE("a join request with the spare_living flag cannot replace a live member") {
  Founders cluster;
  REQUIRE(cluster.join(2));
  net::JoinCall call{raft::NodeId(2), 99, true, {"node2:1", {}}, raft::kNewestLogFormat, true};
  const net::Reply refused = cluster.ask(cluster.await_leader(), call);
  CHECK(std::get<net::ErrorReply>(refused).message ==
        "member 2 at node2:1 is alive: stop it, or use a different address for this node");
}

}  // namespace
}  // namespace ticketd::replica::testing
