// The commands CLUSTER and RAFT.*.
#include <doctest/doctest.h>

#include <set>
#include <string>

#include "redis/replies/replies.h"
#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

std::string name(std::uint64_t node) { return node_name(0xabcdef0123456789, {node, 2 * node - 1}); }

TEST_CASE("the slot of a key is computed from its hash tag, if it has one") {
  // Values from the Redis cluster specification, and from Redis itself.
  CHECK(key_slot("123456789") == 0x31c3 % 16'384);
  CHECK(key_slot("foo") == 12'182);
  CHECK(key_slot("{foo}bar") == 12'182);
  CHECK(key_slot("a{foo}{bar}") == 12'182);
  CHECK(key_slot("foo{}{bar}") == 8'363);
  CHECK(key_slot("foo{{bar}}zap") == key_slot("{bar"));
  CHECK(key_slot("{foo") != 12'182);
  CHECK(key_slot("") == 0);
}

TEST_CASE("a member's name is 40 hexadecimal digits, and differs between incarnations") {
  std::set<std::string> names;
  for (const MemberId id : {MemberId{0, 1}, MemberId{1, 1}, MemberId{1, 2}, MemberId{2, 1},
                            MemberId{18446744073709551615u, 18446744073709551615u}}) {
    const std::string digits = node_name(1, id);
    CHECK(digits.size() == 40);
    CHECK(digits.find_first_not_of("0123456789abcdef") == std::string::npos);
    names.insert(digits);
  }
  CHECK(names.size() == 5);
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "CLUSTER SLOTS assigns all slots to the leader, and lists the other members as replicas") {
  operations.seen.leader = MemberId{2, 3};
  const auto node = [](std::uint64_t number) {
    return "*4\r\n" + bulk("127.0.0.1") + ":700" + std::to_string(number) + "\r\n" +
           bulk(name(number)) + "*0\r\n";
  };
  CHECK(exchange("CLUSTER SLOTS\r\n") ==
        "*1\r\n*5\r\n:0\r\n:16383\r\n" + node(2) + node(1) + node(3));
}

TEST_CASE_FIXTURE(ServerFixture, "dead replicas are not listed") {
  operations.seen.members[1].alive = false;
  const std::string slots = exchange("CLUSTER SLOTS\r\n");
  CHECK(slots.starts_with("*1\r\n*4\r\n:0\r\n"));
  CHECK(slots.find(name(2)) == std::string::npos);
  CHECK(slots.find(name(3)) != std::string::npos);
}

TEST_CASE_FIXTURE(ServerFixture, "members without a Redis port are not listed") {
  operations.seen.members[1].redis.clear();
  CHECK(exchange("CLUSTER SLOTS\r\n").starts_with("*1\r\n*4\r\n:0\r\n"));
  CHECK(exchange("CLUSTER SLOTS\r\n").find(name(2)) == std::string::npos);
  CHECK(exchange("CLUSTER NODES\r\n").find(name(2)) == std::string::npos);
  operations.seen.members[0].redis.clear();
  CHECK(exchange("CLUSTER SLOTS\r\nCLUSTER SHARDS\r\n") ==
        repeated("-CLUSTERDOWN No Raft leader\r\n", 2));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "CLUSTER commands are answered when the wait for a leader times out") {
  service.hold_leader = true;
  operations.seen.leader.reset();
  start();
  auto client = connect();
  client->send("CLUSTER SLOTS\r\nCLUSTER SHARDS\r\nCLUSTER NODES\r\nCLUSTER INFO\r\n");
  REQUIRE(until([&] { return !service.leader_waiting.empty(); }));
  loop.poll();
  service.hold_leader = false;
  std::exchange(service.leader_waiting, {})[0](services::NoLeader{});
  REQUIRE(client->wait_for("cluster_my_epoch"));
  CHECK(client->starts_with(repeated("-CLUSTERDOWN No Raft leader\r\n", 2)));
  CHECK(client->received.find("master") == std::string::npos);
  CHECK(client->received.find("cluster_state:fail\r\ncluster_slots_assigned:0\r\n") !=
        std::string::npos);
}

TEST_CASE_FIXTURE(ServerFixture,
                  "CLUSTER SHARDS returns one shard, with the health of its members") {
  operations.seen.members[2].alive = false;
  const std::string reply = exchange("HELLO 3\r\nCLUSTER SHARDS\r\n");
  CHECK(reply.find("*1\r\n%2\r\n" + bulk("slots") + "*2\r\n:0\r\n:16383\r\n" + bulk("nodes") +
                   "*3\r\n%7\r\n" + bulk("id") + bulk(name(1)) + bulk("port") + ":7001\r\n" +
                   bulk("ip") + bulk("127.0.0.1") + bulk("endpoint") + bulk("127.0.0.1") +
                   bulk("role") + bulk("master") + bulk("replication-offset") + ":41\r\n" +
                   bulk("health") + bulk("online")) != std::string::npos);
  CHECK(reply.ends_with(bulk("health") + bulk("fail")));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "CLUSTER NODES, INFO, MYID and KEYSLOT return what cluster clients expect") {
  operations.seen.members[2].alive = false;
  CHECK(exchange("CLUSTER NODES\r\n") ==
        bulk(name(1) + " 127.0.0.1:7001@9001 myself,master - 0 0 7 connected 0-16383\n" + name(2) +
             " 127.0.0.1:7002@9002 slave " + name(1) + " 0 0 7 connected\n" + name(3) +
             " 127.0.0.1:7003@9003 slave,fail " + name(1) + " 0 0 7 disconnected\n"));
  CHECK(exchange("cluster info\r\n").find("cluster_state:ok\r\ncluster_slots_assigned:16384\r\n") !=
        std::string::npos);
  CHECK(exchange("CLUSTER MYID\r\n") == bulk(name(1)));
  CHECK(exchange("CLUSTER KEYSLOT foo\r\n") == ":12182\r\n");
  CHECK(exchange("CLUSTER\r\nCLUSTER KEYSLOT\r\nCLUSTER SLOTS x\r\nCLUSTER FOO\r\n") ==
        repeated("-ERR wrong number of arguments\r\n", 3) + "-ERR unknown subcommand 'FOO'\r\n");
}

TEST_CASE_FIXTURE(ServerFixture,
                  "RAFT.LEADER returns the leader's peer address, or an empty string") {
  CHECK(exchange("RAFT.LEADER\r\n") == "+127.0.0.1:9001\r\n");
  operations.seen.leader.reset();
  CHECK(exchange("raft.leader\r\n") == "+\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "RAFT.STATS returns names and values, sorted by name") {
  CHECK(exchange("RAFT.STATS\r\nRAFT.LASTCONTACT\r\n") ==
        "*8\r\n" + bulk("applied_index") + bulk("41") + bulk("last_contact") + bulk("0") +
            bulk("sequences") + bulk("5") + bulk("term") + bulk("7") + bulk("0"));
}

TEST_CASE_FIXTURE(ServerFixture, "RAFT.CONFIGURATION returns the list of members") {
  const auto member = [](const std::string& id, const std::string& suffrage) {
    return "*6\r\n" + bulk("id") + bulk(id) + bulk("address") + bulk("127.0.0.1:900" + id) +
           bulk("suffrage") + bulk(suffrage);
  };
  CHECK(exchange("RAFT.CONFIGURATION\r\n") ==
        "*3\r\n" + member("1", "Voter") + member("2", "Voter") + member("3", "Nonvoter"));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "the leader carries out RAFT commands that change the membership, and replies "
                  "with the result") {
  CHECK(exchange("RAFT.ADDVOTER 3 127.0.0.1:9003 17\r\n") == "+OK\r\n");
  CHECK(operations.added->node == 3);
  CHECK(operations.added->address == "127.0.0.1:9003");
  CHECK(operations.added->previous_index == 17);
  CHECK(exchange("RAFT.REMOVESERVER 2\r\n") == "+OK\r\n");
  CHECK(operations.removed->node == 2);
  CHECK(operations.removed->address.empty());
  CHECK(operations.removed->previous_index == 0);
  CHECK(exchange("RAFT.SNAPSHOT\r\n") == "+OK\r\n");
  using services::Reason;
  for (const auto& [kind, reply] :
       {std::pair(Reason::kRefused, "-ERR words"), std::pair(Reason::kBusy, "-TRYAGAIN words"),
        std::pair(Reason::kNoLeader, "-CLUSTERDOWN No Raft leader"),
        std::pair(Reason::kUnknown, "-UNKNOWN outcome unknown: words")}) {
    operations.outcome = {kind, "words"};
    CHECK(exchange("RAFT.REMOVESERVER 2 127.0.0.1:9002 4\r\n") == std::string(reply) + "\r\n");
  }
}

TEST_CASE_FIXTURE(ServerFixture, "a follower redirects changes of the membership") {
  service.leader = services::LeaderThere{{"", {{"redis", "l:1"}}}};
  CHECK(exchange("RAFT.ADDVOTER 3 127.0.0.1:9003 17\r\nRAFT.REMOVESERVER 2\r\n") ==
        repeated("-MOVED 0 l:1\r\n", 2));
  CHECK_FALSE(operations.added);
  CHECK_FALSE(operations.removed);
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "RAFT.SNAPSHOT on a follower delays later replies until the snapshot is complete") {
  service.leader = services::LeaderThere{{"", {{"redis", "l:1"}}}};
  operations.hold = true;
  start();
  auto client = connect();
  client->send("RAFT.SNAPSHOT\r\nPING\r\n");
  REQUIRE(until([&] { return operations.waiting.size() == 1; }));
  loop.poll();
  CHECK(client->received.empty());
  std::exchange(operations.waiting, {})[0]({services::Reason::kRefused, "nothing new to snapshot"});
  REQUIRE(client->wait_for("+PONG\r\n"));
  CHECK(client->received == "-ERR nothing new to snapshot\r\n+PONG\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "RAFT.SNAPSHOT does not wait for earlier commands") {
  service.hold_leader = true;
  start();
  auto client = connect();
  client->send("CLUSTER SLOTS\r\nRAFT.SNAPSHOT\r\n");
  CHECK(until([&] { return operations.snapshots == 1; }));
}

TEST_CASE_FIXTURE(ServerFixture, "RAFT commands may be answered after the server is gone") {
  operations.hold = true;
  start();
  auto client = connect();
  client->send("RAFT.REMOVESERVER 2\r\n");
  REQUIRE(until([&] { return operations.waiting.size() == 1; }));
  service.hold_leader = true;
  client->send("RAFT.ADDVOTER 3 127.0.0.1:9003\r\n");
  REQUIRE(until([&] { return service.leader_waiting.size() == 1; }));
  server.reset();
  std::exchange(service.leader_waiting, {})[0](services::LeaderHere{});
  std::exchange(operations.waiting, {})[0]({services::Reason::kNoLeader, "words"});
  CHECK_FALSE(operations.added);
  CHECK(service.leader_questions == 2);
}

TEST_CASE_FIXTURE(ServerFixture, "invalid RAFT commands are refused without asking the leader") {
  for (const std::string request :
       {"RAFT.ADDVOTER x a:1", "RAFT.ADDVOTER -1 a:1", "RAFT.ADDVOTER 1 nowhere",
        "RAFT.REMOVESERVER 1 a:1 x", "RAFT.REMOVESERVER 18446744073709551616"}) {
    CAPTURE(request);
    CHECK(exchange(request + "\r\n").starts_with("-ERR "));
  }
  CHECK(exchange("RAFT.ADDVOTER 1\r\nRAFT.REMOVESERVER\r\nRAFT.SNAPSHOT x\r\nRAFT.LEADER x\r\n") ==
        repeated("-ERR wrong number of arguments\r\n", 4));
  CHECK(service.leader_questions == 0);
}

}  // namespace
}  // namespace ticketd::redis
