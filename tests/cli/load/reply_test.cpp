#include "cli/load/reply.h"

#include <doctest/doctest.h>

#include <vector>

#include "cli/load/request.h"

namespace ticketd::load {
namespace {

using client::Parsed;

Work http() { return {}; }

Work redis() {
  Work work;
  work.protocol = Protocol::kRedis;
  return work;
}

Work with_count(Work work, std::uint64_t count) {
  work.sequence = "k";
  work.count = count;
  return work;
}

Work command(const std::string& expect = "") {
  Work work = redis();
  work.command = "X";
  work.expect = expect;
  return work;
}

Work target(const std::string& expect = "") {
  Work work;
  work.target = "/x";
  work.expect = expect;
  return work;
}

std::string answer(const std::string& status, const std::string& body,
                   const std::string& headers = "") {
  return "HTTP/1.1 " + status + "\r\nServer: x\r\n" + headers +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

/// Parses `bytes` as one complete reply. The parser must find the end of the reply if more data
/// follows, and ask for more data if any part of the reply is missing.
Reply whole(const Work& work, const std::string& bytes) {
  CAPTURE(bytes);
  for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
    CAPTURE(cut);
    Reply reply;
    REQUIRE(parse_reply(work, std::string_view(bytes).substr(0, cut), reply) == Parsed::kNeedMore);
  }
  const std::string followed = bytes + bytes;
  Reply reply;
  REQUIRE(parse_reply(work, followed, reply) == Parsed::kWhole);
  REQUIRE(reply.bytes == bytes.size());
  static std::string kept;  // referenced by the views in the reply
  kept = bytes;
  REQUIRE(parse_reply(work, kept, reply) == Parsed::kWhole);
  REQUIRE(reply.bytes == bytes.size());
  CHECK(reply.text == (reply.outcome == Outcome::kDone ? reply.text : kept));
  return reply;
}

Parsed parsed(const Work& work, const std::string& bytes) {
  Reply reply;
  return parse_reply(work, bytes, reply);
}

void check_tickets(const Reply& reply, std::uint64_t first, std::uint64_t last) {
  CHECK(reply.outcome == Outcome::kDone);
  CHECK(reply.has_tickets);
  CHECK(reply.first == first);
  CHECK(reply.last == last);
}

TEST_CASE("a ticket is parsed from a Redis reply, wherever the reply is split") {
  check_tickets(whole(redis(), "+42\r\n"), 42, 42);
  check_tickets(whole(redis(), ":0\r\n"), 0, 0);
  check_tickets(whole(redis(), "$20\r\n18446744073709551615\r\n"), 18446744073709551615u,
                18446744073709551615u);
  check_tickets(whole(with_count(redis(), 3), "*2\r\n:7\r\n:9\r\n"), 7, 9);
  check_tickets(whole(with_count(redis(), 1), "*2\r\n$1\r\n7\r\n:7\r\n"), 7, 7);
}

TEST_CASE("a reply without a valid ticket counts as unexpected") {
  for (const std::string bytes : {"+OK\r\n", "$-1\r\n", "*0\r\n", "*2\r\n:1\r\n:2\r\n", "+\r\n"}) {
    CHECK(whole(redis(), bytes).outcome == Outcome::kUnexpected);
  }
  for (const std::string bytes :
       {":1\r\n", "*2\r\n:1\r\n:2\r\n", "*2\r\n:3\r\n:1\r\n", "*3\r\n:1\r\n:2\r\n:3\r\n"}) {
    CHECK(whole(with_count(redis(), 3), bytes).outcome == Outcome::kUnexpected);
  }
  for (const std::string body : {"", "x", "1-2", "42 ", "-1"}) {
    CHECK(whole(http(), answer("200 OK", body)).outcome == Outcome::kUnexpected);
  }
  for (const std::string body : {"7", "7-8", "9-7", "7-"}) {
    CHECK(whole(with_count(http(), 3), answer("200 OK", body)).outcome == Outcome::kUnexpected);
  }
}

TEST_CASE("Redis errors are mapped to outcomes") {
  const Reply moved = whole(redis(), "-MOVED 0 127.0.0.1:7001\r\n");
  CHECK(moved.outcome == Outcome::kMoved);
  CHECK(moved.leader == "127.0.0.1:7001");
  CHECK(whole(redis(), "-MOVED\r\n").leader.empty());
  CHECK(whole(redis(), "-CLUSTERDOWN No Raft leader\r\n").outcome == Outcome::kNoLeader);
  CHECK(whole(redis(), "-UNKNOWN who knows\r\n").outcome == Outcome::kUnknown);
  CHECK(whole(command(), "-ERR no\r\n").outcome == Outcome::kRefused);
}

TEST_CASE("a custom Redis command succeeds if its reply contains the expected text") {
  for (const std::string bytes :
       {"+OK\r\n", ":-3\r\n", "$-1\r\n", "$0\r\n\r\n", "$4\r\n\r\n\r\n\r\n", "*-1\r\n", "*0\r\n",
        "*2\r\n*1\r\n+a\r\n$1\r\nb\r\n"}) {
    CHECK(whole(command(), bytes).outcome == Outcome::kDone);
  }
  CHECK(whole(command("b"), "*2\r\n+a\r\n$1\r\nb\r\n").outcome == Outcome::kDone);
  CHECK(whole(command("c"), "*2\r\n+a\r\n$1\r\nb\r\n").outcome == Outcome::kUnexpected);
}

TEST_CASE("a ticket is parsed from an HTTP response, wherever the response is split") {
  check_tickets(whole(http(), answer("200 OK", "42")), 42, 42);
  check_tickets(whole(with_count(http(), 3), answer("200 OK", "7-9")), 7, 9);
  check_tickets(whole(http(), "HTTP/1.1 200 OK\r\nCONTENT-LENGTH:1\r\n\r\n0"), 0, 0);
}

TEST_CASE("HTTP responses with the same head have their own tickets") {
  for (const std::uint64_t ticket : {41U, 42U, 100U, 101U, 43U}) {
    check_tickets(whole(http(), answer("200 OK", std::to_string(ticket))), ticket, ticket);
  }
  CHECK(whole(http(), answer("200 OK", "44", "Connection: close\r\n")).close);
}

TEST_CASE("the number of a series may have any format") {
  Work over_http = http(), over_redis = redis();
  over_http.series = over_redis.series = "s";
  check_tickets(whole(over_http, answer("200 OK", "0042")), 42, 42);
  check_tickets(whole(over_redis, "$2\r\n42\r\n"), 42, 42);
  const Reply formatted = whole(over_redis, "$6\r\nINV-42\r\n");
  CHECK(formatted.outcome == Outcome::kDone);
  CHECK_FALSE(formatted.has_tickets);
  CHECK(whole(over_http, answer("200 OK", "INV-42")).outcome == Outcome::kDone);
  CHECK(whole(over_http, answer("200 OK", "")).outcome == Outcome::kUnexpected);
  for (const std::string bytes : {"$-1\r\n", "+OK\r\n", "*1\r\n:1\r\n"}) {
    CHECK(whole(over_redis, bytes).outcome == Outcome::kUnexpected);
  }
}

TEST_CASE("a replayed HTTP response counts as unexpected") {
  Work with_key = http(), of_series = http();
  with_key.idempotent = true;
  of_series.series = "s";
  const std::string replayed = answer("200 OK", "42", "Idempotency-Replayed: true\r\n");
  CHECK(whole(with_key, replayed).outcome == Outcome::kUnexpected);
  CHECK(whole(of_series, replayed).outcome == Outcome::kUnexpected);
  CHECK(whole(opening_work(of_series), replayed).outcome == Outcome::kDone);
}

TEST_CASE("HTTP status codes are mapped to outcomes") {
  for (const std::string status : {"301 Moved Permanently", "307 Temporary Redirect"}) {
    const Reply moved =
        whole(http(), answer(status, "", "Location: http://127.0.0.1:8000/seq/a?b\r\n"));
    CHECK(moved.outcome == Outcome::kMoved);
    CHECK(moved.leader == "127.0.0.1:8000");
  }
  CHECK(whole(http(), answer("301 Moved", "")).outcome == Outcome::kUnexpected);
  CHECK(whole(http(), answer("503 Leader unavailable", "")).outcome == Outcome::kNoLeader);
  CHECK(whole(http(), answer("503 Service Unavailable", "x")).outcome == Outcome::kRefused);
  CHECK(whole(http(), answer("507 Insufficient Storage", "x")).outcome == Outcome::kRefused);
  CHECK(whole(http(), answer("504 Gateway Timeout", "x")).outcome == Outcome::kUnknown);
  CHECK_FALSE(whole(http(), answer("404 Not Found", "x")).close);
  CHECK(whole(http(), answer("404 Not Found", "x", "Connection: Close\r\n")).close);
}

TEST_CASE("a custom HTTP request succeeds if its response contains the expected text") {
  CHECK(whole(target(), "HTTP/1.1 204 No Content\r\n\r\n").outcome == Outcome::kDone);
  CHECK(whole(target("x"), answer("200 OK", "axb")).outcome == Outcome::kDone);
  CHECK(whole(target("y"), answer("200 OK", "axb")).outcome == Outcome::kUnexpected);
  const std::string chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  CHECK(whole(target("abc"), chunked + "3\r\nabc\r\nA;x=y\r\n0123456789\r\n0\r\n\r\n").outcome ==
        Outcome::kDone);
  const Reply split = whole(http(), chunked + "1\r\n4\r\n1\r\n2\r\n0\r\nTrailer: x\r\n\r\n");
  check_tickets(split, 42, 42);
  CHECK(split.body == "42");
}

TEST_CASE("a reply that exceeds the size limit is malformed") {
  CHECK(parsed(command(), "+" + std::string(kReplyBytesMax, 'x')) == Parsed::kMalformed);
  CHECK(parsed(http(), "HTTP/1.1 200 OK\r\nX: " + std::string(kReplyBytesMax, 'x')) ==
        Parsed::kMalformed);
}

TEST_CASE("the reply to a batch needs an increasing number for each take") {
  const auto is_done = [](Work work, const std::string& bytes) {
    work.series = "s";
    work.batch = 2;
    Reply reply;
    REQUIRE(parse_reply(work, bytes, reply) == Parsed::kWhole);
    return reply.outcome == Outcome::kDone;
  };
  const auto accepts = [&is_done](const std::string& numbers) {
    const std::string body = R"({"numbers":[)" + numbers + "]}";
    return is_done(http(), "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(body.size()) +
                               "\r\n\r\n" + body);
  };
  CHECK(accepts(R"("9","10")"));
  CHECK(accepts("\"A\\\"1\", \"A\\\"2\""));
  for (const char* wrong : {R"("1")", R"("1","1")", R"("1","2","3")", R"("1","")", R"("1","2)"}) {
    CHECK_FALSE(accepts(wrong));
  }
  CHECK(is_done(redis(), "*2\r\n$1\r\n1\r\n$1\r\n2\r\n"));
  CHECK_FALSE(is_done(redis(), "*2\r\n$1\r\n2\r\n$1\r\n1\r\n"));
  CHECK_FALSE(is_done(redis(), "*1\r\n$1\r\n1\r\n"));
}

}  // namespace
}  // namespace ticketd::load
