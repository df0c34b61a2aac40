// TICKET.TIMESTAMP.
#include <doctest/doctest.h>

#include <string>

#include "net/access/file.h"
#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

TEST_CASE_FIXTURE(ServerFixture, "TICKET.TIMESTAMP replies with an integer or a range") {
  CHECK(exchange("ticket.timestamp\r\n") == ":100\r\n");
  CHECK(exchange("TICKET.TIMESTAMP HIGHEST 7 COUNT 1000\r\n") == "*2\r\n:101\r\n:1100\r\n");
  CHECK(timestamps.last->highest == 7);
  CHECK(exchange("TICKET.TIMESTAMP HIGHEST \"\"\r\n") == ":1101\r\n");
  CHECK_FALSE(timestamps.last->highest);
  timestamps.refusal = {services::Reason::kSequenceBehind, "words"};
  CHECK(exchange("TICKET.TIMESTAMP\r\n") == "-CONFLICT words [sequence-behind]\r\n");
  timestamps.refusal = {services::Reason::kNoLeader, "words"};
  CHECK(exchange("TICKET.TIMESTAMP\r\n") == "-CLUSTERDOWN No Raft leader\r\n");
  const auto& row = server->requests(io::Transport::kPlain).of(&metrics::kTimestamp);
  CHECK(row.count(metrics::Outcome::kDone) == 3);
  CHECK(row.count(metrics::Outcome::kRefused) == 1);
  CHECK(row.count(metrics::Outcome::kNotDone) == 1);
}

TEST_CASE_FIXTURE(ServerFixture, "TICKET.TIMESTAMP refuses bad options, and a transaction") {
  for (const std::string options : {"a", "COUNT", "COUNT 1 COUNT 1", "HIGHEST -1", "NX 1"}) {
    const std::string reply = exchange("TICKET.TIMESTAMP " + options + "\r\n");
    CHECK(reply.starts_with("-ERR "));
    CHECK(reply == exchange("TICKET a " + options + "\r\n"));
  }
  for (const std::string count : {"0", "1001"}) {
    CHECK(exchange("TICKET.TIMESTAMP COUNT " + count + "\r\n") ==
          "-ERR COUNT must be a whole number from 1 to 1000\r\n");
  }
  CHECK(exchange("TICKET.TIMESTAMP IDEMPOTENT k\r\n").starts_with("-ERR remove IDEMPOTENT"));
  CHECK(exchange("MULTI\r\nTICKET.TIMESTAMP\r\nEXEC\r\n")
            .starts_with("+OK\r\n-ERR TICKET.TIMESTAMP is not allowed in a transaction\r\n"
                         "-EXECABORT"));
  CHECK_FALSE(timestamps.last);
}

TEST_CASE_FIXTURE(ServerFixture, "TICKET.TIMESTAMP needs take for all names") {
  start();
  const auto ask_with = [this](const std::string& grants) {
    server->options().guard->install(*access::parse_rules("* - " + grants, "f"));
    return exchange("TICKET.TIMESTAMP\r\n");
  };
  for (const std::string grants : {"read", "take:orders", "take:orders*"}) {
    CHECK(ask_with(grants).starts_with(
        "-NOAUTH a token is required to take timestamps, which need `take` without names: send"));
  }
  CHECK(ask_with("take") == ":100\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "pipelined timestamps wait together, between the changes") {
  start();
  service.hold = timestamps.hold = true;
  const auto client = connect();
  client->send("TICKET\r\n" + repeated("TICKET.TIMESTAMP\r\n", 100) + "TICKET\r\n");
  REQUIRE(until([this] { return server->total_commands() == 102; }));
  CHECK(timestamps.waiting.empty());
  service.answer_all();
  CHECK(timestamps.waiting.size() == 100);
  CHECK(service.waiting.empty());
  timestamps.answer_all();
  CHECK(service.waiting.size() == 1);
}

TEST_CASE_FIXTURE(ServerFixture, "a Redis connection has at most 5,000 timestamps pending") {
  start();
  timestamps.hold = true;
  const auto client = connect();
  client->send(repeated("TICKET.TIMESTAMP COUNT 1000\r\n", 20));
  for (int round = 0; round < 3; ++round) {
    REQUIRE(until([this] { return !timestamps.waiting.empty(); }));
    CHECK(timestamps.waiting.size() == 5);
    timestamps.answer_all();
  }
  REQUIRE(until([this] { return !timestamps.waiting.empty(); }));
  server.reset();  // the last ones are answered after the server is gone
}

}  // namespace
}  // namespace ticketd::redis
