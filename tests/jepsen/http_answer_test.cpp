#include <doctest/doctest.h>

#include <string>

#include "jepsen/ticket/protocol.h"
#include "tests/jepsen/requests.h"

namespace ticketd::jepsen {
namespace {

/// Parses an answer with this status and body.
Reply meaning(const TicketRequest& request, int status, const std::string& body) {
  const std::string text = "HTTP/1.1 " + std::to_string(status) +
                           " Well\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
                           body;
  std::string_view input = text;
  Answer answer;
  REQUIRE(kHttp.take_answer(request, input, answer) == client::Parsed::kWhole);
  CHECK_FALSE(answer.redirect);
  return answer.reply;
}

std::string request_text(const TicketRequest& request) {
  return kHttp.request(request, {"h", 1}, "");
}

TEST_CASE("ticket requests are encoded as HTTP requests") {
  TicketRequest request;
  CHECK(request_text(request) == "POST / HTTP/1.1\r\nHost: h:1\r\nContent-Length: 0\r\n\r\n");
  request.sequence = "a/b \xc3\xa9";
  request.count = 3;
  request.key = "k-1";
  CHECK(request_text(request) ==
        "POST /seq/a%2Fb%20%C3%A9?count=3 HTTP/1.1\r\nHost: h:1\r\nContent-Length: 0\r\n"
        "Idempotency-Key: k-1\r\n\r\n");
  CHECK(request_text(read()) == "GET /seq/s HTTP/1.1\r\nHost: h:1\r\n\r\n");
}

TEST_CASE("HTTP answers are interpreted as docs/reference/http.md specifies") {
  const Reply one = meaning(take(), 200, "41");
  CHECK(one.type == EventType::kOk);
  CHECK(one.begin == 41);
  CHECK(one.end == 42);
  const Reply three = meaning(take(3), 200, "4-6");
  CHECK(three.type == EventType::kOk);
  CHECK(three.begin == 4);
  CHECK(three.end == 7);
  CHECK(meaning(read(), 200, "41").end == 42);
  CHECK(meaning(read(), 200, "-1").end == 0);
  CHECK(meaning(read(), 200, "-1").type == EventType::kOk);
  for (const int status : {408, 503, 507}) {
    CHECK(meaning(take(), status, "").type == EventType::kFail);
  }
  const Reply unknown = meaning(take(), 504, "outcome unknown");
  CHECK(unknown.type == EventType::kInfo);
  CHECK(unknown.error == "504 outcome unknown");
  CHECK_FALSE(unknown.malformed);
}

TEST_CASE("the client accepts only the expected error as the answer to an invalid HTTP request") {
  TicketRequest unknown = take();
  unknown.unsupported = true;
  CHECK(request_text(unknown).starts_with("POST /nowhere/seq/s HTTP/1.1\r\n"));
  CHECK(request_text(take(0)).starts_with("POST /seq/s?count=0 HTTP/1.1\r\n"));
  for (const auto& [request, due] : {std::pair(unknown, 404), std::pair(take(0), 400)}) {
    for (const int status : {due, 503}) {
      const Reply reply = meaning(request, status, "no");
      CHECK(reply.type == EventType::kFail);
      CHECK_FALSE(reply.malformed);
    }
    for (const int status : {200, 504, 804 - due}) {
      CHECK_MESSAGE(meaning(request, status, "41").malformed, status);
    }
  }
}

TEST_CASE("an HTTP answer that ticketd never gives is malformed") {
  for (const char* body : {"", "x", "-1", "4-6", "41 ", " 41", "18446744073709551615", "41\n"}) {
    const Reply reply = meaning(take(), 200, body);
    CHECK_MESSAGE(reply.malformed, body);
    CHECK(reply.type == EventType::kInfo);
  }
  for (const char* body : {"41", "4-", "6-4", "-6", "4-6-8"}) {
    CHECK_MESSAGE(meaning(take(3), 200, body).malformed, body);
  }
  CHECK(meaning(read(), 200, "-2").malformed);
  for (const int status : {201, 204, 302, 400, 404, 409, 418, 422, 500, 502}) {
    CHECK_MESSAGE(meaning(take(), status, "").malformed, status);
  }
  // A range of the wrong size does not count as malformed, because the checker reports it.
  CHECK_FALSE(meaning(take(3), 200, "4-5").malformed);
}

}  // namespace
}  // namespace ticketd::jepsen
