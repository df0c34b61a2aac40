// MULTI, EXEC and DISCARD, with commands for sequences.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

const std::string kOk = "+OK\r\n";
const std::string kQueued = "+QUEUED\r\n";
const std::string kDiscarded = "-EXECABORT Transaction discarded because of previous errors.\r\n";

std::string array(std::size_t size) { return "*" + std::to_string(size) + "\r\n"; }

TEST_CASE_FIXTURE(ServerFixture, "a transaction runs as one request, and returns one array") {
  CHECK(exchange("MULTI\r\nTICKET\r\nTICKET a COUNT 3\r\nTICKET a\r\nEXEC\r\nTICKET a\r\n") ==
        kOk + repeated(kQueued, 3) + array(3) + "+1\r\n*2\r\n:0\r\n:2\r\n:3\r\n:4\r\n");
  CHECK(service.changed_together.size() == 3);
}

TEST_CASE_FIXTURE(ServerFixture, "identical adjacent commands of a transaction are combined") {
  std::string numbers;
  for (int i = 0; i < 2'000; ++i) {
    numbers += ":" + std::to_string(i) + "\r\n";
  }
  CHECK(exchange("MULTI\r\n" + repeated("TICKET a\r\n", 2'000) + "EXEC\r\n") ==
        kOk + repeated(kQueued, 2'000) + array(2'000) + numbers);
  REQUIRE(service.changed_together.size() == 2);
  CHECK(service.changed_together[0].times == ticket::kMaxTimes);
  CHECK(exchange("MULTI\r\nTICKET a\r\nTICKET b\r\nTICKET b COUNT 1\r\nPING\r\nTICKET b COUNT 1\r\n"
                 "TICKET b IDEMPOTENT x\r\nTICKET b IDEMPOTENT x\r\nEXEC\r\n") ==
        kOk + repeated(kQueued, 7) + array(7) +
            ":2000\r\n:0\r\n*2\r\n:1\r\n:1\r\n+PONG\r\n*2\r\n:2\r\n:2\r\n:3\r\n:4\r\n");
  CHECK(service.changed_together.size() == 6);
}

TEST_CASE_FIXTURE(ServerFixture, "pipelined transactions run in order") {
  CHECK(exchange(repeated("MULTI\r\nTICKET a\r\nEXEC\r\nTICKET.GET a\r\n", 3) +
                 "MULTI\r\nTICKET.GET a\r\nEXEC\r\n") ==
        kOk + kQueued + "*1\r\n:0\r\n:0\r\n" + kOk + kQueued + "*1\r\n:1\r\n:1\r\n" + kOk +
            kQueued + "*1\r\n:2\r\n:2\r\n" + kOk + kQueued + "*1\r\n:2\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "a transaction reads all its sequences atomically") {
  service.sequences = {{"a", 7}, {"b", 8}};
  CHECK(exchange("MULTI\r\nTICKET.GET a\r\nPING x\r\nTICKET.MGET b none\r\nTICKET.GET b\r\n"
                 "EXEC\r\n") ==
        kOk + repeated(kQueued, 4) + array(4) + ":7\r\n$1\r\nx\r\n*2\r\n:8\r\n:-1\r\n:8\r\n");
  CHECK(std::get<ticket::Lookup>(service.asked->query).sequences ==
        std::vector<std::string>{"a", "b", "none", "b"});
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a transaction without ticket commands works while there is no leader") {
  service.leader = services::NoLeader{};
  CHECK(exchange("MULTI\r\nEXEC\r\nHELLO 3\r\nMULTI\r\nPING\r\nECHO x\r\nUNWATCH\r\nEXEC\r\n")
            .ends_with(repeated(kQueued, 3) + array(3) + "+PONG\r\n$1\r\nx\r\n+OK\r\n"));
  CHECK(exchange("MULTI\r\nEXEC\r\n") == kOk + array(0));
  CHECK(exchange("MULTI\r\nTIME\r\nEXEC\r\n").starts_with(kOk + kQueued + "*1\r\n*2\r\n"));
  CHECK(service.leader_questions == 0);
}

TEST_CASE_FIXTURE(ServerFixture, "an invalid command aborts the whole transaction") {
  const std::string end = "\r\n" + kQueued + kDiscarded + "+PONG\r\n";
  for (const std::string wrong :
       {"NONE", "TICKET a COUNT 0", "TICKET a b", "TICKET.GET", "PING a b", "INFO", "HELLO 3",
        "MULTI", "WATCH a", "CLUSTER SLOTS", "RAFT.SNAPSHOT", "GET a"}) {
    CAPTURE(wrong);
    const std::string reply =
        exchange("MULTI\r\nTICKET a\r\n" + wrong + "\r\nTICKET a\r\nEXEC\r\nPING\r\n");
    CHECK(reply.starts_with(kOk + kQueued + "-ERR "));
    CHECK(reply.ends_with(end));
  }
  CHECK(exchange("MULTI\r\nGET a\r\nTICKET a\r\nEXEC\r\n").ends_with(kDiscarded));
  CHECK(service.changed_together.empty());
  CHECK_FALSE(service.changed);
  // The next transaction is not affected.
  CHECK(exchange("MULTI\r\nNONE\r\nEXEC\r\nMULTI\r\nTICKET a\r\nEXEC\r\n")
            .ends_with(kDiscarded + kOk + kQueued + "*1\r\n:0\r\n"));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "DISCARD, RESET, QUIT and a disconnect end a transaction without effect") {
  CHECK(exchange("MULTI\r\nTICKET\r\nDISCARD\r\nTICKET\r\n") == kOk + kQueued + kOk + "+1\r\n");
  CHECK(exchange("MULTI\r\nTICKET\r\nRESET\r\nTICKET\r\n") == kOk + kQueued + "+RESET\r\n+2\r\n");
  CHECK(exchange("MULTI\r\nTICKET\r\nQUIT\r\n") == kOk + kQueued + kOk);
  CHECK(exchange("MULTI\r\nTICKET\r\n") == kOk + kQueued);
  CHECK(exchange("EXEC\r\nDISCARD\r\nTICKET\r\n") ==
        "-ERR EXEC without MULTI\r\n-ERR DISCARD without MULTI\r\n+3\r\n");
  CHECK(service.changed_together.empty());
}

TEST_CASE_FIXTURE(ServerFixture,
                  "if a follower redirects a ticket command, EXEC discards the transaction") {
  service.leader = services::LeaderThere{{"", {{"redis", "l:1"}}}};
  CHECK(exchange("MULTI\r\nTICKET a\r\nPING\r\nTICKET\r\nEXEC\r\n") ==
        kOk + "-MOVED 15495 l:1\r\n" + kQueued + "-MOVED 0 l:1\r\n" + kDiscarded);
  service.leader = services::NoLeader{};
  CHECK(exchange("MULTI\r\nTICKET a\r\nEXEC\r\n") ==
        kOk + "-CLUSTERDOWN No Raft leader\r\n" + kDiscarded);
  CHECK(service.changed_together.empty());
}

TEST_CASE_FIXTURE(ServerFixture, "all commands of a transaction wait until a leader is known") {
  service.hold_leader = true;
  start();
  auto client = connect();
  client->send("MULTI\r\nTICKET a\r\nEXEC\r\nMULTI\r\nTICKET a\r\nEXEC\r\nPING\r\n");
  REQUIRE(until([&] { return service.leader_waiting.size() == 1; }));
  loop.poll();
  service.hold_leader = false;
  std::exchange(service.leader_waiting, {})[0](services::LeaderHere{});
  REQUIRE(client->wait_for("+PONG\r\n"));
  CHECK(client->received ==
        kOk + kQueued + "*1\r\n:0\r\n" + kOk + kQueued + "*1\r\n:1\r\n+PONG\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "EXEC is redirected if the node has lost leadership since MULTI") {
  start();
  auto client = connect();
  client->send("MULTI\r\nTICKET a\r\n");
  REQUIRE(client->wait_for(kQueued));
  service.leader = services::LeaderThere{{"", {{"redis", "l:1"}}}};
  client->send("EXEC\r\n");
  REQUIRE(client->wait_for("-MOVED 15495 l:1\r\n"));
  CHECK(service.changed_together.empty());
}

TEST_CASE_FIXTURE(ServerFixture, "if a whole transaction fails, the reply to EXEC is an error") {
  const std::string request = "MULTI\r\nTICKET a\r\nTICKET b\r\nEXEC\r\n";
  const std::string begin = kOk + kQueued + kQueued;
  service.answer_group = services::Refusal{services::Reason::kBusy, "words"};
  CHECK(exchange(request) == begin + "-TRYAGAIN words [busy]\r\n");
  service.answer_group = services::Refusal{services::Reason::kNoSpace, "words"};
  CHECK(exchange(request) == begin + "-NOSPACE words [no-space]\r\n");
  service.answer_group = services::Unknown{"words"};
  CHECK(exchange(request).starts_with(begin + "-UNKNOWN outcome unknown: words."));
  // The node loses leadership while EXEC is pending.
  service.answer_group.reset();
  service.hold = true;
  auto client = connect();
  client->send(request);
  REQUIRE(until([&] { return service.group_waiting.size() == 1; }));
  std::exchange(service.group_waiting, {})[0](
      services::Refusal{.message = {}, .leader = raft::Addresses{"", {{"redis", "l:1"}}}});
  REQUIRE(client->wait_for("-MOVED 15495 l:1\r\n"));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "if a command fails during EXEC, its element of the reply array is an error") {
  using services::Reason;
  service.answer_group = std::vector<ticket::Answer>{
      ticket::Done{.first = 7, .count = 1, .times = 2},
      services::Refusal{Reason::kKeyReused, "words"}, ticket::Done{.first = 3, .count = 1}};
  CHECK(exchange("MULTI\r\n" + repeated("TICKET a\r\n", 3) +
                 "TICKET b IDEMPOTENT x\r\nTICKET b\r\nEXEC\r\n") ==
        kOk + repeated(kQueued, 5) + array(5) + ":7\r\n:8\r\n-ERR " + std::string(ticket::kUsedUp) +
            " [sequence-used-up]\r\n-ERR words [key-reused]\r\n:3\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "a transaction that is too long is refused and has no effect") {
  const TransactionLimits limits;
  const std::string many = repeated("TICKET a\r\n", limits.commands);
  const std::string longest = exchange("MULTI\r\n" + many + "EXEC\r\n");
  CHECK(longest.ends_with(":" + std::to_string(limits.commands - 1) + "\r\n"));
  CHECK(exchange("MULTI\r\n" + many + "TICKET a\r\nEXEC\r\n")
            .ends_with("-ERR too many commands in a transaction (limit: " +
                       std::to_string(limits.commands) + ")\r\n" + kDiscarded));
  const std::string long_one = "ECHO " + std::string(16'000, 'x') + "\r\n";
  CHECK(exchange("MULTI\r\n" + repeated(long_one, 17) + "EXEC\r\n")
            .ends_with(" bytes)\r\n" + kDiscarded));
  const std::string read = "TICKET.GET " + std::string(255, 'x') + "\r\n";
  CHECK(exchange("MULTI\r\n" + repeated(read, 258) + "EXEC\r\n")
            .ends_with(" bytes)\r\n" + kDiscarded));
  CHECK(exchange("MULTI\r\nTICKET a\r\n" + repeated("TICKET.MGET a b\r\n", 2'048) + "EXEC\r\n")
            .ends_with("changes sequences (limit: 4096)\r\n" + kDiscarded));
  CHECK(service.sequences["a"] == limits.commands - 1);
}

TEST_CASE_FIXTURE(ServerFixture, "a transaction reads a limited number of keys, however short") {
  const std::string full = "MULTI\r\n" + repeated("TICKET.MGET" + repeated(" a", 32) + "\r\n",
                                                  ticket::kMaxLookupNames / 32);
  CHECK(exchange(full + "EXEC\r\n").find("-ERR") == std::string::npos);
  CHECK(exchange(full + "TICKET.GET a\r\nEXEC\r\n").ends_with(kDiscarded));
}

}  // namespace
}  // namespace ticketd::redis
