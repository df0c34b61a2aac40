#include "http/response.h"

#include <doctest/doctest.h>

#include <limits>
#include <string>

#include "http/answers.h"
#include "http/routes/ticket_answers.h"

namespace ticketd::http {
namespace {

constexpr Framing kKeep{.persistent = true};

struct Responses {
  Responses() { writer.set_time(784111777); }
  ResponseWriter writer{"ticketd/1"};

  std::string ticket(std::uint64_t number, Framing framing) {
    std::string out;
    writer.write_ticket(out, number, framing);
    return out;
  }
  std::string write(const Response& response, Framing framing = kKeep) {
    std::string out;
    writer.write(out, response, framing);
    return out;
  }
};

const std::string kCommon = "Server: ticketd/1\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n";

TEST_CASE_FIXTURE(Responses, "the response with a ticket has exactly the expected bytes") {
  CHECK(ticket(42, kKeep) == "HTTP/1.1 200 OK\r\n" + kCommon +
                                 "Content-Type: text/plain\r\nContent-Length: 2\r\n\r\n42");
  CHECK(ticket(std::numeric_limits<std::uint64_t>::max(), kKeep)
            .ends_with("Content-Length: 20\r\n\r\n18446744073709551615"));
}

TEST_CASE_FIXTURE(
    Responses,
    "the Connection header is sent only if it differs from the default of the HTTP version") {
  CHECK(ticket(1, {}).find("\r\nConnection: close\r\n") != std::string::npos);
  CHECK(ticket(1, {.http10 = true, .persistent = true}).find("\r\nConnection: keep-alive\r\n") !=
        std::string::npos);
  CHECK(ticket(1, kKeep).find("Connection:") == std::string::npos);
}

TEST_CASE_FIXTURE(Responses,
                  "the response to HEAD has the Content-Length of the body, but omits the body") {
  const std::string out = write(not_found("/a"), {.persistent = true, .without_body = true});
  CHECK(out.find("Content-Length: 0") == std::string::npos);
  CHECK(out.ends_with("\r\n\r\n"));
}

TEST_CASE_FIXTURE(Responses, "a header and a body of any length are written completely") {
  for (std::size_t size = 1; size < 1'200; ++size) {
    const std::string text(size, 'x');
    std::string expected = "HTTP/1.1 200 OK\r\n" + kCommon;
    expected.append("Location: ").append(text).append("\r\nCache-Control: no-store\r\n");
    expected.append("Content-Type: text/plain\r\nContent-Length: ").append(std::to_string(size));
    expected.append("\r\n\r\n").append(text);
    REQUIRE(write({.body = text, .location = text}) == expected);
  }
}

TEST_CASE_FIXTURE(Responses, "the response '503 Leader unavailable' has no body") {
  CHECK(write(leader_unavailable()) == "HTTP/1.1 503 Leader unavailable\r\n" + kCommon +
                                           "Ticketd-Error: no-leader\r\n"
                                           "Retry-After: 1\r\nCache-Control: no-store\r\n"
                                           "Content-Length: 0\r\n\r\n");
}

TEST_CASE_FIXTURE(Responses, "only responses that never change may be cached") {
  const std::string header = "\r\nCache-Control: no-store\r\n";
  for (const Response& response :
       {Response{}, not_found("/a"), method_not_allowed("/", "POST", "h"),
        found(Shape::kLast, {.found = {{"a", 1}}})}) {
    CHECK(write(response).find(header) != std::string::npos);
  }
  CHECK(write({.constant = true}).find("Cache-Control") == std::string::npos);
}

TEST_CASE_FIXTURE(Responses, "a redirect names the leader, and may not be cached") {
  CHECK(write(redirect(Status::kMovedPermanently, "http://h:1", "/?a=b")) ==
        "HTTP/1.1 301 Moved Permanently\r\n" + kCommon +
            "Location: http://h:1/?a=b\r\nCache-Control: no-store\r\nContent-Length: 0\r\n\r\n");
}

TEST_CASE_FIXTURE(Responses, "the Date header changes with the time") {
  writer.set_time(951782400);
  CHECK(ticket(1, kKeep).find("Date: Tue, 29 Feb 2000 00:00:00 GMT\r\n") != std::string::npos);
}

TEST_CASE_FIXTURE(Responses, "the optional headers are written if they are set") {
  const std::string out =
      write({.body = "{}", .type = ContentType::kJson, .replayed = true, .applied_index = 5});
  CHECK(out ==
        "HTTP/1.1 200 OK\r\n" + kCommon +
            "Cache-Control: no-store\r\nIdempotency-Replayed: true\r\nTicketd-Applied-Index: 5\r\n"
            "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}");
}

}  // namespace
}  // namespace ticketd::http
