// Tickets, sequences and redirects.
#include <doctest/doctest.h>

#include <string>

#include "tests/redis/server_fixture.h"

namespace ticketd::redis {
namespace {

constexpr std::uint64_t kLargest = 18446744073709551615u;

TEST_CASE_FIXTURE(ServerFixture, "TICKET returns the next number as a simple string") {
  CHECK(exchange(kTicket + "ticket\r\n" + kTicket) == "+1\r\n+2\r\n+3\r\n");
  CHECK(service.changed->sequence.empty());
  CHECK(service.changed->value == 1);
}

TEST_CASE_FIXTURE(ServerFixture,
                  "TICKET returns an integer for a named sequence, or a range if COUNT is given") {
  CHECK(exchange("TICKET a\r\nTICKET a\r\nticket a count 10\r\nTICKET a COUNT 1\r\n") ==
        ":0\r\n:1\r\n*2\r\n:2\r\n:11\r\n*2\r\n:12\r\n:12\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "IDEMPOTENT sets the idempotency key") {
  CHECK(exchange("TICKET a IDEMPOTENT x-1\r\n") == ":0\r\n");
  CHECK(service.changed->key == "x-1");
  CHECK(exchange("TICKET a idempotent x-2 Count 3\r\n") == "*2\r\n:1\r\n:3\r\n");
  CHECK(service.changed->key == "x-2");
  CHECK(service.changed->value == 3);
  CHECK(exchange("TICKET a COUNT 1000000 IDEMPOTENT x-3\r\n").starts_with("*2\r\n:4\r\n"));
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a ticket number that needs more than 63 bits is sent as a bulk string") {
  service.answer = ticket::Done{kLargest - 1, 2};
  CHECK(exchange("TICKET a\r\nTICKET a COUNT 2\r\nTICKET\r\n") ==
        "$20\r\n18446744073709551614\r\n"
        "*2\r\n$20\r\n18446744073709551614\r\n$20\r\n18446744073709551615\r\n"
        "+18446744073709551614\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "TICKET.GET reads a sequence without taking a number") {
  service.sequences = {{"a", 41}, {"b", kLargest}};
  CHECK(exchange("TICKET.GET a\r\nticket.get none\r\nTICKET.GET b\r\n") ==
        ":41\r\n:-1\r\n$20\r\n18446744073709551615\r\n");
}

TEST_CASE_FIXTURE(ServerFixture,
                  "TICKET.MGET reads several sequences atomically, in the given order") {
  service.sequences = {{"a", 41}, {"b", kLargest}};
  CHECK(exchange("TICKET.MGET b none a a\r\nticket.mget a\r\n") ==
        "*4\r\n$20\r\n18446744073709551615\r\n:-1\r\n:41\r\n:41\r\n*1\r\n:41\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "invalid requests are refused without asking the leader") {
  struct Case {
    std::string request, reply;
  };
  const std::string long_key(256, 'k');
  for (const Case& c : std::vector<Case>{
           {"TICKET a b", "-ERR syntax error"},
           {"TICKET a COUNT", "-ERR syntax error"},
           {"TICKET a COUNT 1 COUNT 2", "-ERR syntax error"},
           {"TICKET a IDEMPOTENT x IDEMPOTENT y", "-ERR syntax error"},
           {"TICKET a COUNT 0", "-ERR COUNT must be a whole number from 1 to 1000000"},
           {"TICKET a COUNT 1000001", "-ERR COUNT must be a whole number from 1 to 1000000"},
           {"TICKET a COUNT -1", "-ERR COUNT must be a whole number from 1 to 1000000"},
           {"TICKET a COUNT x", "-ERR COUNT must be a whole number from 1 to 1000000"},
           {"TICKET a IDEMPOTENT \"\"",
            "-ERR the token of IDEMPOTENT must be 1 to 64 visible ASCII characters"},
           {"TICKET a IDEMPOTENT \"x y\"",
            "-ERR the token of IDEMPOTENT must be 1 to 64 visible ASCII characters"},
           {"TICKET \"\"", "-ERR the key is empty: it must be 1 to 255 bytes"},
           {"TICKET " + long_key, "-ERR the key has 256 bytes: the limit is 255"},
           {"TICKET \"\\xff\"", "-ERR the key is not UTF-8"},
           {"TICKET.GET \"\"", "-ERR the key is empty: it must be 1 to 255 bytes"},
           {"TICKET a COUNT 1 IDEMPOTENT x HIGHEST 1 y", "-ERR wrong number of arguments"},
           {"TICKET.GET", "-ERR wrong number of arguments"},
           {"TICKET.MGET", "-ERR wrong number of arguments"},
           {"TICKET.MGET a \"\"", "-ERR the key is empty: it must be 1 to 255 bytes"},
       }) {
    CAPTURE(c.request);
    CHECK(exchange(c.request + "\r\n") == c.reply + "\r\n");
  }
  CHECK(service.leader_questions == 0);
}

TEST_CASE_FIXTURE(ServerFixture, "a follower redirects clients to the leader's Redis port") {
  service.leader = services::LeaderThere{{"", {{"http", "h:1"}, {"redis", "h:7000"}}}};
  // Each redirect has the slot of the key.
  CHECK(
      exchange(
          "TICKET\r\nTICKET a\r\nTICKET.GET foo\r\nTICKET.MGET foo a\r\nRAFT.REMOVESERVER 3\r\n") ==
      "-MOVED 0 h:7000\r\n-MOVED 15495 h:7000\r\n-MOVED 12182 h:7000\r\n-MOVED 12182 h:7000\r\n"
      "-MOVED 0 h:7000\r\n");
  // An IPv6 address has no brackets, as in Redis, because clients split it at the last colon.
  service.leader = services::LeaderThere{{"", {{"http", "h:1"}, {"redis", "[::1]:7000"}}}};
  CHECK(exchange("TICKET\r\n") == "-MOVED 0 ::1:7000\r\n");
  CHECK_FALSE(service.changed);
  CHECK_FALSE(operations.removed);
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "a request fails with CLUSTERDOWN if there is no leader, or if the leader has no Redis port") {
  service.leader = services::NoLeader{};
  CHECK(exchange("TICKET\r\nTICKET.GET a\r\n") == repeated("-CLUSTERDOWN No Raft leader\r\n", 2));
  service.leader = services::LeaderThere{{"", {{"http", "h:1"}}}};
  CHECK(exchange("TICKET\r\n") == "-CLUSTERDOWN The Raft leader runs without --redis-port\r\n");
}

TEST_CASE_FIXTURE(ServerFixture, "the error code of a failed request says whether to retry") {
  using services::Reason;
  struct Case {
    Reason why;
    std::string reply;
  };
  for (const Case& c : std::vector<Case>{{Reason::kNoLeader, "-CLUSTERDOWN No Raft leader"},
                                         {Reason::kBusy, "-TRYAGAIN words [busy]"},
                                         {Reason::kKeysFull, "-TRYAGAIN words [keys-full]"},
                                         {Reason::kNoSpace, "-NOSPACE words [no-space]"},
                                         {Reason::kOverflow, "-ERR words [sequence-used-up]"},
                                         {Reason::kBehind,
                                          "-ERR SET must move a counter forward, but words "
                                          "[sequence-ahead]"},
                                         {Reason::kKeyReused, "-ERR words [key-reused]"},
                                         {Reason::kForbidden, "-ERR words [delete-disabled]"}}) {
    service.answer = services::Refusal{c.why, "words"};
    CHECK(exchange("TICKET\r\nTICKET a COUNT 2\r\n") == c.reply + "\r\n" + c.reply + "\r\n");
  }
  service.query_answer = services::Refusal{Reason::kBusy, "words"};
  CHECK(exchange("TICKET.GET a\r\n") == "-TRYAGAIN words [busy]\r\n");
}

TEST_CASE_FIXTURE(
    ServerFixture,
    "pending requests are redirected to the new leader when this node loses leadership") {
  service.hold = true;
  operations.hold = true;
  start();
  auto client = connect();
  client->send("TICKET\r\nTICKET a COUNT 2\r\nRAFT.REMOVESERVER 3\r\n");
  REQUIRE(until([&] { return service.waiting.size() == 2 && operations.waiting.size() == 1; }));
  const services::LeaderThere next{{"", {{"http", "h:1"}, {"redis", "h:7000"}}}};
  const services::Refusal lost{.message = "words", .leader = next.addresses};
  for (auto& done : std::exchange(service.waiting, {})) done(lost);
  service.leader = next;
  std::exchange(operations.waiting, {})[0](Outcome{services::Reason::kNoLeader, "words"});
  CHECK(client->wait_for("-MOVED 0 h:7000\r\n-MOVED 15495 h:7000\r\n-MOVED 0 h:7000\r\n"));
}

TEST_CASE_FIXTURE(ServerFixture, "a request with an unknown outcome is never redirected") {
  service.answer = services::Unknown{"words"};
  CHECK(exchange("TICKET\r\n").starts_with("-UNKNOWN outcome unknown: words."));
  CHECK(exchange("TICKET a\r\n").starts_with("-UNKNOWN outcome unknown: words."));
}

}  // namespace
}  // namespace ticketd::redis
