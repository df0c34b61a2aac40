#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;

struct Two : Cluster {
  Two() {
    bootstrap(1);
    REQUIRE(join(2));
    REQUIRE(await_leader() == 1);
  }
  net::Reply await_voter(std::uint64_t asked, std::uint64_t node, const std::string& address) {
    std::optional<net::Reply> answer;
    at(asked).replica->membership().await_voter(
        raft::NodeId(node), address, [&](net::Reply reply) { answer = std::move(reply); });
    REQUIRE(world.run_until([&] { return answer.has_value(); }));
    return *answer;
  }
  net::Reply remove(std::uint64_t node, const std::string& address, raft::Index expected) {
    std::optional<net::Reply> answer;
    at(1).replica->membership().remove_server(raft::NodeId(node), address, expected,
                                              [&](net::Reply reply) { answer = std::move(reply); });
    REQUIRE(world.run_until([&] { return answer.has_value(); }));
    return *answer;
  }
  raft::Index newest_configuration() { return at(1).replica->node().configuration().index; }
  net::Reply make_snapshot(std::uint64_t asked) {
    std::optional<net::Reply> answer;
    at(asked).replica->make_snapshot([&](net::Reply reply) { answer = std::move(reply); });
    REQUIRE(world.run_until([&] { return answer.has_value(); }));
    return *answer;
  }
};

Reason code_of(const net::Reply& reply) {
  REQUIRE(std::holds_alternative<net::ErrorReply>(reply));
  return std::get<net::ErrorReply>(reply).code;
}

/// A join request for a node that is added, but never started.
net::JoinCall join_of(std::uint64_t node, const std::string& address) {
  net::JoinCall call;
  call.node = raft::NodeId(node);
  call.join_token = 17;
  call.addresses.peer = address;
  call.newest_format = raft::kNewestLogFormat;
  return call;
}

TEST_CASE("await_voter() succeeds immediately if the node is already a voter") {
  Two cluster;
  CHECK(std::holds_alternative<net::DoneReply>(cluster.await_voter(1, 2, cluster.at(2).address)));
}

TEST_CASE("adding a voter is refused if no node is joining from the given address") {
  Two cluster;
  for (const auto& [node, address] :
       {std::pair(2ull, std::string("elsewhere:1")), std::pair(3ull, cluster.at(2).address)}) {
    const net::Reply reply = cluster.await_voter(1, node, address);
    CHECK(code_of(reply) == Reason::kRefused);
    CHECK(std::get<net::ErrorReply>(reply).message ==
          "no node is waiting to join at " + address + "; start it with: ticketd join " +
              cluster.at(1).address + " --id " + std::to_string(node));
  }
}

TEST_CASE("adding a voter fails after the request timeout if the node does not catch up") {
  Two cluster;
  REQUIRE(std::holds_alternative<net::JoinReply>(cluster.ask(1, join_of(3, "nobody:1"))));
  const raft::Time asked = cluster.world.now();
  CHECK(code_of(cluster.await_voter(1, 3, "nobody:1")) == Reason::kBusy);
  CHECK(cluster.world.now() - asked <= 6'000'000);
}

TEST_CASE("a permanent learner becomes a voter if an operator adds it as one") {
  Two cluster;
  REQUIRE(cluster.join(3, false, true));
  CHECK(std::holds_alternative<net::DoneReply>(cluster.await_voter(1, 3, cluster.at(3).address)));
  CHECK(cluster.world.run_until([&] { return cluster.at(3).voting; }));
}

TEST_CASE("a follower cannot add a voter") {
  Two cluster;
  CHECK(code_of(cluster.await_voter(2, 1, cluster.at(1).address)) == Reason::kNotLeader);
}

TEST_CASE("a removal is refused if the configuration has changed since the given index") {
  Two cluster;
  REQUIRE(cluster.join(3));
  const raft::Index newest = cluster.newest_configuration();
  const net::Reply older = cluster.remove(3, "", newest - 1);
  CHECK(code_of(older) == Reason::kRefused);
  CHECK(std::get<net::ErrorReply>(older).message ==
        "configuration changed since " + std::to_string(newest.value - 1) + " (latest is " +
            std::to_string(newest.value) + ")");
  CHECK(std::holds_alternative<net::DoneReply>(cluster.remove(3, cluster.at(3).address, newest)));
  CHECK(std::holds_alternative<net::DoneReply>(cluster.remove(2, "", raft::Index(0))));
}

TEST_CASE("a pending removal is refused if the configuration changes in the meantime") {
  Two cluster;
  REQUIRE(cluster.join(3));
  const raft::Index newest = cluster.newest_configuration();
  Replica& replica = *cluster.at(1).replica;
  std::optional<net::Reply> removed;
  replica.membership().remove_server(raft::NodeId(3), "", newest,
                                     [&](net::Reply reply) { removed = reply; });
  // The removal waits to hear from member 2. Meanwhile, members 1 and 3 commit another change.
  cluster.network.cut(raft::NodeId(2));
  REQUIRE(std::holds_alternative<net::JoinReply>(cluster.ask(1, join_of(4, "nobody:1"))));
  cluster.network.heal();
  REQUIRE(cluster.world.run_until([&] { return removed.has_value(); }));
  CHECK(code_of(*removed) == Reason::kRefused);
  CHECK(std::get<net::ErrorReply>(*removed).message.starts_with("configuration changed since " +
                                                                std::to_string(newest.value)));
  CHECK(replica.node().configuration().configuration.find_node(raft::NodeId(3)) != nullptr);
}

TEST_CASE(
    "a removal that names a member's old address is refused before the new one is committed") {
  Two cluster;
  const std::string before = cluster.at(2).address;
  const raft::MemberId moved{raft::NodeId(2), cluster.at(2).durable->identity.incarnation};
  Replica& replica = *cluster.at(1).replica;
  net::Hello hello;
  hello.cluster_id = cluster.cluster_id;
  hello.from = moved;
  hello.to = replica.options().raft.self;
  hello.addresses.peer = "moved:1";
  hello.configuration_index = cluster.newest_configuration();
  REQUIRE_FALSE(replica.check_hello(hello).has_value());
  // The leader has not yet written the new address into the configuration.
  REQUIRE(replica.node().configuration().configuration.find(moved)->addresses.peer == before);
  const net::Reply reply = cluster.remove(2, before, raft::Index(0));
  CHECK(code_of(reply) == Reason::kRefused);
  CHECK(std::get<net::ErrorReply>(reply).message == "member 2 is at moved:1, not at " + before);
  CHECK(std::holds_alternative<net::DoneReply>(cluster.remove(2, "moved:1", raft::Index(0))));
}

TEST_CASE("the time since the last contact with a leader keeps growing while there is no leader") {
  Two cluster;
  const auto contact = [&](std::uint64_t id) {
    return cluster.at(id).replica->peers().last_contact();
  };
  const raft::Micros timeout = cluster.at(2).replica->options().raft.election_timeout_max;
  CHECK(contact(1) == 0);
  REQUIRE(contact(2).has_value());
  CHECK(*contact(2) < timeout);

  cluster.crash(1);
  cluster.world.run_for(10 * timeout);
  REQUIRE_FALSE(cluster.at(2).replica->node().leader());
  REQUIRE(contact(2).has_value());
  CHECK(*contact(2) >= 9 * timeout);
  CHECK(*contact(2) <= 11 * timeout);

  cluster.crash(2);
  cluster.restart(2);
  CHECK_FALSE(contact(2));
  cluster.world.run_for(10 * timeout);
  CHECK_FALSE(contact(2));

  cluster.restart(1);
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t follower = 3 - leader;
  REQUIRE(cluster.world.run_until([&] { return contact(follower).has_value(); }));
  CHECK(*contact(follower) < timeout);
  // Without its follower, the leader steps down. From then on, last_contact() counts from the time
  // when it last led.
  cluster.crash(follower);
  const raft::Node& node = cluster.at(leader).replica->node();
  REQUIRE(cluster.world.run_until([&] { return node.role() != raft::Role::kLeader; }));
  REQUIRE(contact(leader).has_value());
  CHECK(*contact(leader) <= 2 * timeout);
}

TEST_CASE("any member creates a snapshot on request, unless it has one of the same state") {
  Two cluster;
  cluster.take(1);
  cluster.world.run_for(1'000'000);
  for (const std::uint64_t node : {1u, 2u}) {
    const Replica& replica = *cluster.at(node).replica;
    CHECK(std::holds_alternative<net::DoneReply>(cluster.make_snapshot(node)));
    CHECK(replica.newest_snapshot().index == replica.position().index);
    const net::Reply again = cluster.make_snapshot(node);
    CHECK(code_of(again) == Reason::kRefused);
    CHECK(std::get<net::ErrorReply>(again).message == "nothing new to snapshot");
  }
  cluster.take(1);
  CHECK(std::holds_alternative<net::DoneReply>(cluster.make_snapshot(1)));
}

TEST_CASE("creating a snapshot fails after the request timeout if the disk hangs") {
  Two cluster;
  cluster.take(1);
  cluster.at(2).disk->hang();
  CHECK(code_of(cluster.make_snapshot(2)) == Reason::kBusy);
}

/// Number of extra await_voter() calls, large enough to reallocate the list of pending calls.
constexpr int kMore = 50;

TEST_CASE("a callback of await_voter() may call it again, and no pending call is lost") {
  Two cluster;
  REQUIRE(std::holds_alternative<net::JoinReply>(cluster.ask(1, join_of(3, "nobody:1"))));
  Replica& replica = *cluster.at(1).replica;
  int voters = 0;
  int late = 0;
  const auto await_missing = [&] {
    replica.membership().await_voter(raft::NodeId(3), "nobody:1", [&](const net::Reply& reply) {
      CHECK(code_of(reply) == Reason::kBusy);
      ++late;
    });
  };
  const auto await_two = [&](net::Responder respond) {
    replica.membership().await_voter(raft::NodeId(2), cluster.at(2).address, std::move(respond));
  };
  await_missing();
  await_two([&](const net::Reply&) {
    ++voters;
    for (int i = 0; i < kMore; ++i) await_two([&](const net::Reply&) { ++voters; });
  });
  await_missing();
  CHECK(cluster.world.run_until([&] { return voters == 1 + kMore; }, 1'000'000));
  CHECK(late == 0);
  CHECK(cluster.world.run_until([&] { return late == 2; }));
  replica.check_invariants();
}

TEST_CASE("a callback may start new requests after a timeout") {
  Two cluster;
  cluster.take(1);
  cluster.at(2).disk->hang();
  Replica& replica = *cluster.at(2).replica;
  int answers = 0;
  int closing = 0;
  const auto ask = [&](net::Responder respond) { replica.make_snapshot(std::move(respond)); };
  for (int i = 0; i < 2; ++i) {
    ask([&](const net::Reply& reply) {
      CHECK(code_of(reply) == Reason::kBusy);
      ++answers;
      for (int more = 0; more < kMore; ++more) {
        ask([&](const net::Reply&) {
          ++closing;
          ask([&](const net::Reply& last) {
            closing += code_of(last) == Reason::kNoLeader ? 1 : 0;
          });
        });
      }
    });
  }
  REQUIRE(cluster.world.run_until([&] { return answers == 2; }));
  replica.close();
  CHECK(closing == 2 * 2 * kMore);
  bool stopped = false;
  replica.shut_down([&] { stopped = true; });
  CHECK(cluster.world.run_until([&] { return stopped; }));
}

TEST_CASE("close() answers pending requests that wait for a voter or a snapshot") {
  Two cluster;
  cluster.take(1);
  int answers = 0;
  Replica& replica = *cluster.at(1).replica;
  replica.make_snapshot([&](const net::Reply&) { ++answers; });
  replica.close();
  CHECK(answers == 1);
  replica.make_snapshot([&](const net::Reply&) { ++answers; });
  replica.membership().await_voter(raft::NodeId(2), "a:1", [&](const net::Reply&) { ++answers; });
  CHECK(answers == 3);
  cluster.world.run_for(1'000'000);
  CHECK(answers == 3);
}

}  // namespace
}  // namespace ticketd::replica::testing
