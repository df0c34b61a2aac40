#include <doctest/doctest.h>

#include <string>

#include "jepsen/ticket/protocol.h"
#include "tests/jepsen/requests.h"

namespace ticketd::jepsen {
namespace {

/// Parses a complete reply.
Answer answer_to(const TicketRequest& request, const std::string& text) {
  std::string_view input = text;
  Answer answer;
  REQUIRE(kRedis.take_answer(request, input, answer) == client::Parsed::kWhole);
  CHECK(input.empty());
  return answer;
}

std::string redis_request(const TicketRequest& request) { return kRedis.request(request, {}, ""); }

TEST_CASE("ticket requests are encoded as Redis commands") {
  CHECK(redis_request({}) == "*1\r\n$6\r\nTICKET\r\n");
  TicketRequest request = take(30);
  request.key = "k-1";
  CHECK(redis_request(request) ==
        "*6\r\n$6\r\nTICKET\r\n$1\r\ns\r\n$5\r\nCOUNT\r\n$2\r\n30\r\n$10\r\nIDEMPOTENT\r\n"
        "$3\r\nk-1\r\n");
  CHECK(redis_request(read()) == "*2\r\n$10\r\nTICKET.GET\r\n$1\r\ns\r\n");
}

TEST_CASE("Redis replies are interpreted as docs/reference/redis.md specifies") {
  const Reply unnamed = answer_to({}, "+41\r\n").reply;
  CHECK(unnamed.type == EventType::kOk);
  CHECK(unnamed.begin == 41);
  CHECK(unnamed.end == 42);
  CHECK(answer_to(take(), ":41\r\n").reply.begin == 41);
  const Reply three = answer_to(take(3), "*2\r\n:4\r\n:6\r\n").reply;
  CHECK(three.type == EventType::kOk);
  CHECK(three.begin == 4);
  CHECK(three.end == 7);
  CHECK(answer_to(take(), "$19\r\n9223372036854775808\r\n").reply.begin == std::uint64_t{1} << 63);
  CHECK(answer_to(read(), ":41\r\n").reply.end == 42);
  CHECK(answer_to(read(), ":-1\r\n").reply.end == 0);
  CHECK(answer_to(read(), ":-1\r\n").reply.type == EventType::kOk);
  for (const char* refusal :
       {"CLUSTERDOWN No Raft leader", "CLUSTERDOWN The Raft leader runs without --redis-port",
        "TRYAGAIN too much is waiting", "NOSPACE full", "ERR max number of clients reached"}) {
    const Reply reply = answer_to(take(), std::string("-") + refusal + "\r\n").reply;
    CHECK(reply.type == EventType::kFail);
    CHECK(reply.error == refusal);
    CHECK_FALSE(reply.malformed);
  }
  const Reply unknown = answer_to(take(), "-UNKNOWN outcome unknown: time ran out\r\n").reply;
  CHECK(unknown.type == EventType::kInfo);
  CHECK_FALSE(unknown.malformed);
  CHECK(answer_to(take(), "-MOVED 16383 10.77.0.3:7000\r\n").redirect == "10.77.0.3:7000");
}

TEST_CASE("the client accepts only the expected error as the reply to an invalid Redis command") {
  TicketRequest unknown = take();
  unknown.unsupported = true;
  CHECK(redis_request(unknown) == "*1\r\n$7\r\nNOWHERE\r\n");
  const std::string no_command = "-ERR unknown command 'NOWHERE'\r\n", wrong = "-ERR no\r\n";
  CHECK_FALSE(answer_to(unknown, no_command).reply.malformed);
  CHECK(answer_to(unknown, no_command).reply.type == EventType::kFail);
  CHECK_FALSE(answer_to(take(0), wrong).reply.malformed);
  CHECK(answer_to(take(0), wrong).reply.type == EventType::kFail);
  CHECK(answer_to(unknown, wrong).reply.malformed);
  CHECK(answer_to(take(0), no_command).reply.malformed);
  for (const char* text : {":41\r\n", "-UNKNOWN outcome unknown: time ran out\r\n"}) {
    CHECK(answer_to(unknown, text).reply.malformed);
    CHECK(answer_to(take(0), text).reply.malformed);
  }
}

TEST_CASE("a Redis reply that ticketd never gives is malformed") {
  for (const char* text : {"+41\r\n", ":-1\r\n", ":041\r\n", ":+41\r\n", ":\r\n", "$2\r\n41\r\n",
                           ":9223372036854775808\r\n", "*2\r\n:4\r\n:6\r\n", "$-1\r\n", "*-1\r\n",
                           "-ERR syntax error\r\n", "-LOADING\r\n", "-UNKNOWNS\r\n", "-MOVED\r\n",
                           "-MOVED 7\r\n", "-MOVED 16384 10.0.0.1:1\r\n"}) {
    const Answer answer = answer_to(take(), text);
    CHECK_MESSAGE(answer.reply.malformed, text);
    CHECK(answer.reply.type == EventType::kInfo);
    CHECK_FALSE(answer.redirect);
  }
  CHECK(answer_to({}, ":41\r\n").reply.malformed);
  CHECK(answer_to(read(), ":-2\r\n").reply.malformed);
  for (const char* text : {":4\r\n", "*1\r\n:4\r\n", "*2\r\n:6\r\n:4\r\n", "*2\r\n+4\r\n+6\r\n"}) {
    CHECK_MESSAGE(answer_to(take(3), text).reply.malformed, text);
  }
  // A range of the wrong size does not count as malformed, because the checker reports it.
  CHECK_FALSE(answer_to(take(3), "*2\r\n:4\r\n:5\r\n").reply.malformed);
}

}  // namespace
}  // namespace ticketd::jepsen
