// Tests the commands that monitoring tools send.
#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

TEST_CASE_FIXTURE(
    ServerFixture,
    "ROLE lists the live replicas on the leader, and names the leader on a follower") {
  operations.seen.members[1].alive = false;
  CHECK(exchange("ROLE\r\n") == "*3\r\n" + bulk("master") + ":41\r\n*1\r\n*3\r\n" +
                                    bulk("127.0.0.1") + bulk("7003") + bulk("43"));
  operations.seen.leader = MemberId{2, 3};
  CHECK(exchange("ROLE\r\n") ==
        "*5\r\n" + bulk("slave") + bulk("127.0.0.1") + ":7002\r\n" + bulk("connected") + ":41\r\n");
  operations.seen.leader.reset();
  CHECK(exchange("ROLE\r\n") ==
        "*5\r\n" + bulk("slave") + bulk("") + ":0\r\n" + bulk("connect") + ":41\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "DBSIZE is the number of sequences") {
  CHECK(exchange("DBSIZE\r\nINFO keyspace\r\n") ==
        ":5\r\n" + bulk("# Keyspace\r\ndb0:keys=5,expires=0,avg_ttl=0\r\n"));
  operations.seen.stats["sequences"] = "0";
  CHECK(exchange("DBSIZE\r\nINFO keyspace\r\n") == ":0\r\n" + bulk("# Keyspace\r\n"));
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "the metrics count each ticket request, even if it was combined with identical ones") {
  using metrics::Outcome;
  start();
  const auto requests = [&] { return std::as_const(*server).requests(io::Transport::kPlain); };
  const auto takes = [&](Outcome outcome) { return requests().of(&metrics::kTake).count(outcome); };
  exchange(repeated(kTicket, 5) + "PING\r\nTICKET.GET a\r\nTICKET a COUNT x\r\n");
  CHECK(takes(Outcome::kDone) == 5);
  CHECK(takes(Outcome::kRefused) == 1);
  CHECK(requests().of(&metrics::kRead).count(Outcome::kDone) == 1);
  CHECK(requests().of(&metrics::kTake).durations.count() == 6);
  // The sequence has only two numbers left for five requests.
  service.answer = ticket::Done{.first = 1, .count = 1, .times = 2};
  exchange(repeated(kTicket, 5));
  CHECK(takes(Outcome::kDone) == 7);
  CHECK(takes(Outcome::kRefused) == 4);
  service.answer = services::Unknown{"lost"};
  exchange("MULTI\r\n" + kTicket + "EXEC\r\n" + kTicket);
  CHECK(takes(Outcome::kUnknown) == 1);
  CHECK(takes(Outcome::kDone) == 8);
  service.leader = services::NoLeader{};
  exchange(kTicket);
  CHECK(takes(Outcome::kNotDone) == 1);
}

TEST_CASE_FIXTURE(ServerFixture, "LATENCY and SLOWLOG have no entries") {
  CHECK(exchange("LATENCY LATEST\r\nLATENCY HISTOGRAM\r\nLATENCY HISTORY x\r\nLATENCY RESET\r\n"
                 "SLOWLOG LEN\r\nSLOWLOG GET 1\r\nslowlog get\r\nSLOWLOG RESET\r\n") ==
        "*0\r\n*0\r\n*0\r\n:0\r\n:0\r\n*0\r\n*0\r\n+OK\r\n");
  CHECK(exchange("LATENCY HISTORY\r\nSLOWLOG LEN x\r\nLATENCY FOO\r\nSLOWLOG FOO\r\n") ==
        repeated("-ERR wrong number of arguments\r\n", 2) +
            repeated("-ERR unknown subcommand 'FOO'\r\n", 2));
}

TEST_CASE_FIXTURE(ServerFixture, "CLIENT LIST has a line for each connection") {
  start();
  auto other = connect();
  other->send("HELLO 3 SETNAME me\r\nCLIENT SETINFO LIB-NAME x\r\nMULTI\r\n");
  REQUIRE(other->wait_for("+OK\r\n+OK\r\n"));
  const std::string list = exchange("CLIENT LIST\r\n");
  CHECK(list.contains("id=1 addr=127.0.0.1:"));
  CHECK(
      list.contains(" name=me age=0 idle=0 flags=x db=0 user=default resp=3 lib-name=x lib-ver=\n"
                    "id=2 addr=127.0.0.1:"));
  CHECK(list.ends_with(
      " name= age=0 idle=0 flags=N db=0 user=default resp=2 lib-name= lib-ver=\n\r\n"));
  const std::string own = exchange("CLIENT INFO\r\n");
  CHECK(own.contains("id=3 "));
  CHECK(!own.contains("id=1 "));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "RESET returns a connection to its initial state, but keeps its id") {
  CHECK(exchange("HELLO 3 SETNAME me\r\nRESET\r\nCLIENT GETNAME\r\nCLIENT ID\r\n")
            .ends_with("+RESET\r\n$-1\r\n:1\r\n"));
}

}  // namespace
}  // namespace ticketd::redis
