// A follower that forwards requests (--redis-forward).
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

struct ForwardingFixture : ServerFixture {
  ForwardingFixture() {
    raft::Addresses leader;
    leader.set("redis", "127.0.0.1:7002");
    service.leader = services::LeaderThere{leader};
    Options options;
    options.forward = true;
    start(std::move(options));
  }
};

TEST_CASE_FIXTURE(ForwardingFixture,
                  "a follower with --redis-forward serves tickets, reads and transactions") {
  CHECK(exchange("TICKET a\r\nTICKET a\r\nTICKET.GET a\r\n") == ":0\r\n:1\r\n:1\r\n");
  CHECK(exchange("MULTI\r\nTICKET a\r\nTICKET b\r\nEXEC\r\n") ==
        "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:2\r\n:0\r\n");
  CHECK(exchange("MULTI\r\nTICKET.GET b\r\nEXEC\r\n") == "+OK\r\n+QUEUED\r\n*1\r\n:0\r\n");
}

TEST_CASE_FIXTURE(ForwardingFixture, "a pipeline is forwarded one group at a time") {
  service.hold = true;
  const auto client = connect();
  client->send("TICKET a\r\nTICKET b\r\nPING\r\nTICKET c\r\nTICKET c\r\n");
  client->half_close();
  REQUIRE(until([&] { return service.waiting.size() == 1; }));
  CHECK(service.group_waiting.empty());

  std::exchange(service.waiting, {}).front()(ticket::Done{5, 1});
  REQUIRE(until([&] { return service.group_waiting.size() == 1; }));
  CHECK(service.changed_together ==
        std::vector<ticket::Request>{{.sequence = "b"}, {.sequence = "c", .times = 2}});
  CHECK(service.waiting.empty());

  std::exchange(service.group_waiting, {}).front()(services::Refusal{});
  REQUIRE(client->wait_for_end());
  const std::string refused = "-CLUSTERDOWN No Raft leader\r\n";
  CHECK(client->received == ":5\r\n" + refused + "+PONG\r\n" + repeated(refused, 2));
}

/// A forwarding follower that shuts down while it has a client.
struct StoppingFixture : ForwardingFixture {
  StoppingFixture() { operations.seen.leader = MemberId{2, 3}; }

  /// Sends `before`, begins the shutdown, and returns the replies to `after`.
  std::string replies_at_shutdown(const std::string& before, const std::string& after) {
    const auto client = connect();
    client->send(before + "TICKET a\r\nPING\r\n");
    REQUIRE(until([&] { return client->received.ends_with(":0\r\n+PONG\r\n"); }));
    client->received.clear();
    server->close([] {});
    client->send(after);
    client->half_close();
    REQUIRE(client->wait_for_end());
    return client->received;
  }
};

TEST_CASE_FIXTURE(StoppingFixture, "a stopping node redirects all keys of a cluster client") {
  std::string question;
  SUBCASE("SLOTS") { question = "CLUSTER SLOTS\r\n"; }
  SUBCASE("SHARDS") { question = "CLUSTER SHARDS\r\n"; }
  SUBCASE("NODES") { question = "CLUSTER NODES\r\n"; }
  const std::string moved = "-MOVED 15495 127.0.0.1:7002\r\n";
  CHECK(replies_at_shutdown(question,
                            "TICKET a\r\nSET a ann NX\r\nSERIES.TAKE a r\r\nEVAL 'return 1' 1 a\r\n"
                            "TICKET\r\nPING\r\nMULTI\r\nTICKET a\r\nEXEC\r\n")
            .starts_with(repeated(moved, 4) + "-MOVED 0 127.0.0.1:7002\r\n+PONG\r\n+OK\r\n" +
                         moved + "-EXECABORT"));
  CHECK(service.sequences.at("a") == 0);
}

TEST_CASE_FIXTURE(StoppingFixture, "a stopping node still forwards for a plain client") {
  CHECK(replies_at_shutdown("INFO cluster\r\n", "TICKET a\r\n") == ":1\r\n");
}

TEST_CASE_FIXTURE(StoppingFixture, "a stopping node serves a cluster client that has no other") {
  SUBCASE("this node still leads") { operations.seen.leader = operations.seen.self; }
  SUBCASE("no leader is known") { operations.seen.leader.reset(); }
  SUBCASE("the leader has no Redis port") { operations.seen.members[1].redis.clear(); }
  CHECK(replies_at_shutdown("CLUSTER NODES\r\n", "TICKET a\r\n") == ":1\r\n");
}

TEST_CASE_FIXTURE(StoppingFixture,
                  "a stopping node makes go-redis reconnect, except in a transaction") {
  CHECK(replies_at_shutdown("CLIENT SETINFO LIB-NAME go-redis(,go1.24)\r\n",
                            "TICKET a\r\nMULTI\r\nTICKET a\r\nEXEC\r\n") ==
        "-READONLY this node is shutting down: connect to another one\r\n"
        "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
}

TEST_CASE_FIXTURE(ForwardingFixture,
                  "a node with --redis-forward refuses requests while there is no leader") {
  service.leader = services::NoLeader{};
  CHECK(exchange("TICKET a\r\nTICKET b\r\nTICKET.GET a\r\n") ==
        repeated("-CLUSTERDOWN No Raft leader\r\n", 3));
}

}  // namespace
}  // namespace ticketd::redis
