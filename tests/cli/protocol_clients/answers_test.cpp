// Parsing of server messages in all protocols.
#include <doctest/doctest.h>

#include "cli/protocol_clients/http.h"
#include "cli/protocol_clients/redis.h"
#include "cli/protocol_clients/zookeeper.h"

namespace ticketd::client {
namespace {

/// Parses `text` as one message, and checks that every prefix of it needs more data.
template <class Message>
Message whole(Parsed (*take)(std::string_view&, Message&), std::string_view text) {
  CAPTURE(text);
  Message message;
  for (std::size_t size = 0; size < text.size(); ++size) {
    std::string_view input = text.substr(0, size);
    REQUIRE(take(input, message) == Parsed::kNeedMore);
    REQUIRE(input.size() == size);
  }
  const std::string followed = std::string(text) + "more";
  std::string_view input = followed;
  REQUIRE(take(input, message) == Parsed::kWhole);
  CHECK(input == "more");
  input = text;
  REQUIRE(take(input, message) == Parsed::kWhole);
  return message;
}

template <class Message>
void check_malformed(Parsed (*take)(std::string_view&, Message&), std::string_view text) {
  CAPTURE(text);
  Message message;
  CHECK(take(text, message) == Parsed::kMalformed);
}

// --- HTTP ----------------------------------------------------------------------------------------

TEST_CASE("an HTTP response is parsed as soon as it is complete") {
  const HttpAnswer answer = whole(
      take_http_answer,
      "HTTP/1.1 301 Moved Permanently\r\nServer: ticketd/0.1.0\r\nLOCATION: http://a:1/b?c\r\n"
      "Connection: Close\r\nContent-Length:5\r\n\r\nhello");
  CHECK(answer.status == 301);
  CHECK(answer.reason == "Moved Permanently");
  CHECK(answer.redirect == "a:1");
  CHECK(answer.body == "hello");
  CHECK(answer.close);
  CHECK(whole(take_http_answer, "HTTP/1.1 204 No Content\r\n\r\n").body.empty());
  const HttpAnswer chunked =
      whole(take_http_answer,
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\nA;x=y\r\n0123456789"
            "\r\n0\r\n\r\n");
  CHECK(chunked.is_chunked);
  CHECK(chunked.body == "abc0123456789");
}

TEST_CASE("malformed HTTP responses are refused") {
  const std::string good = "HTTP/1.1 200 OK\r\n";
  const std::string chunked = good + "Transfer-Encoding: chunked\r\n\r\n";
  for (const std::string& text :
       {std::string("+OK\r\n"), std::string("HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"),
        std::string("HTTP/1.1 2x0 OK\r\nContent-Length: 0\r\n\r\n"),
        std::string("HTTP/1.1 100 Continue\r\nContent-Length: 0\r\n\r\n"), good + "\r\n",
        good + "Content-Length: 1\r\nContent-Length: 1\r\n\r\na",
        good + "Content-Length: -1\r\n\r\n", good + "Content-Length: 99999999999\r\n\r\n",
        good + "Transfer-Encoding: gzip\r\n\r\n", good + "no colon\r\n\r\n", chunked + "x\r\n",
        chunked + "1\r\nabc", chunked + "1\r\na\r\n100000\r\n",
        good + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n"}) {
    check_malformed(take_http_answer, text);
  }
}

// --- Redis protocol ------------------------------------------------------------------------------

TEST_CASE("a Redis reply is parsed as soon as it is complete") {
  for (const std::string text :
       {"+1\r\n", "-ERR no\r\n", ":-3\r\n", "$3\r\n1\r\n\r\n", "$0\r\n\r\n", "$-1\r\n", "*0\r\n",
        "*-1\r\n", "*2\r\n*1\r\n+a\r\n$1\r\nb\r\n"}) {
    CHECK(whole(take_redis_reply, text).type == text.front());
  }
  CHECK(whole(take_redis_reply, "$4\r\n\r\n\r\n\r\n").text == "\r\n\r\n");
  const RedisReply array = whole(take_redis_reply, "*2\r\n:1\r\n$2\r\n22\r\n");
  CHECK(array.elements == 2);
  CHECK(array.text == ":1\r\n$2\r\n22\r\n");
}

TEST_CASE("malformed Redis replies are refused") {
  for (const std::string_view text :
       {"HTTP/1.1 200 OK\r\n", "+a\rb", "$x\r\n", "$-2\r\n", "$1\r\nabc", "$99999999\r\n",
        "*2\r\n:1\r\n?", "_\r\n",
        "*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n+a\r\n"}) {
    check_malformed(take_redis_reply, text);
  }
}

// --- ZooKeeper's protocol ------------------------------------------------------------------------

TEST_CASE("a ZooKeeper frame is parsed as soon as it is complete") {
  const std::string text = message(7, {jute::Op::kPing});
  CHECK(whole(take_frame, text) == text.substr(4));
  check_malformed(take_frame, "HTTP/1.1 200 OK\r\n");
}

TEST_CASE("a connect response contains the session, or reports that the session has expired") {
  const auto answer = [](std::int32_t timeout_ms, std::size_t password_bytes) {
    std::string body;
    jute::Writer out(body);
    out.i32(0);
    out.i32(timeout_ms);
    out.i64(7);
    out.text(std::string(password_bytes, 'p'));
    return body;
  };
  const auto response = read_connect_response(answer(4000, 16) + '\0');
  REQUIRE(response);
  CHECK(response->session.id == 7);
  CHECK_FALSE(response->is_expired);
  CHECK(read_connect_response(answer(0, 16))->is_expired);
  CHECK_FALSE(read_connect_response(answer(4000, 15)));
  CHECK_FALSE(read_connect_response(answer(4000, 16).substr(1)));
  CHECK_FALSE(read_connect_response(answer(4000, 16) + "what"));
}

}  // namespace
}  // namespace ticketd::client
