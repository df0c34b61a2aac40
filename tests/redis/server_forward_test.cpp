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

TEST_CASE_FIXTURE(ForwardingFixture,
                  "a node with --redis-forward refuses requests while there is no leader") {
  service.leader = services::NoLeader{};
  CHECK(exchange("TICKET a\r\nTICKET b\r\nTICKET.GET a\r\n") ==
        repeated("-CLUSTERDOWN No Raft leader\r\n", 3));
}

}  // namespace
}  // namespace ticketd::redis
