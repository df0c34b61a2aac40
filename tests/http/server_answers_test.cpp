// Every kind of response, over a real socket.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/http/server_fixture.h"

namespace ticketd::http {
namespace {

using services::Reason;
using services::Refusal;

TEST_CASE_FIXTURE(ServerFixture, "the leader answers with a ticket") {
  start();
  const std::string answer = exchange(kPostAndClose);
  CHECK(answer.starts_with("HTTP/1.1 200 OK\r\nServer: ticketd/test\r\nDate: "));
  CHECK(
      answer.ends_with("\r\nConnection: close\r\nContent-Type: text/plain\r\n"
                       "Content-Length: 1\r\n\r\n1"));
}

TEST_CASE_FIXTURE(ServerFixture, "a connection stays open for the next request") {
  start();
  auto client = connect();
  client->send(kPost);
  REQUIRE(client->wait_for("\r\n\r\n1"));
  client->send("POST /?highest= HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nabc");
  REQUIRE(client->wait_for("\r\n\r\n2"));
  CHECK(client->received.find("Connection:") == std::string::npos);
  CHECK(server->connections() == 1);
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a request with a newer HTTP/1.x version gets an HTTP/1.1 response") {
  start();
  auto client = connect();
  client->send("POST / HTTP/1.2\r\nHost: h\r\n\r\nPOST / HTTP/1.2\r\nHost: h\r\n\r\n");
  REQUIRE(client->wait_for("\r\n\r\n2"));
  CHECK(client->starts_with("HTTP/1.1 200 OK\r\n"));
}

TEST_CASE_FIXTURE(ServerFixture, "HTTP/1.0 requests work with and without keep-alive") {
  start();
  CHECK(body_of(exchange("POST / HTTP/1.0\r\n\r\n")) == "1");
  auto client = connect();
  client->send("POST / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  REQUIRE(client->wait_for("\r\n\r\n2"));
  CHECK(client->received.find("Connection: keep-alive\r\n") != std::string::npos);
  client->send("POST / HTTP/1.0\r\n\r\n");
  CHECK(client->wait_for_end());
  CHECK(client->received.ends_with("\r\n\r\n3"));
}

TEST_CASE_FIXTURE(ServerFixture, "a follower redirects with the configured status") {
  for (const auto& [mode, line] : std::vector<std::pair<RedirectMode, std::string>>{
           {RedirectMode::k301, "301 Moved Permanently"},
           {RedirectMode::k307, "307 Temporary Redirect"},
           {RedirectMode::k308, "308 Permanent Redirect"}}) {
    service.leader = services::LeaderThere{{"", {{"http", "10.0.0.1:8080"}}}};
    start({.redirect = mode});
    const std::string answer =
        exchange("POST /?count=2 HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
    CHECK(answer.starts_with("HTTP/1.1 " + line + "\r\n"));
    CHECK(answer.find("\r\nLocation: http://10.0.0.1:8080/?count=2\r\n") != std::string::npos);
    CHECK(answer.find("\r\nCache-Control: no-store\r\n") != std::string::npos);
    CHECK(answer.ends_with("\r\nContent-Length: 0\r\n\r\n"));
  }
}

TEST_CASE_FIXTURE(ServerFixture, "a follower in proxy mode forwards the request to the leader") {
  service.leader = services::LeaderThere{{"", {}}};
  start({.redirect = RedirectMode::kProxy});
  CHECK(body_of(exchange(kPostAndClose)) == "1");
  CHECK(service.forwarded == 1);
}

TEST_CASE_FIXTURE(ServerFixture,
                  "if there is no leader, the server returns 503 and keeps the connection open") {
  service.leader = services::NoLeader{};
  start();
  auto client = connect();
  client->send(kPost);
  REQUIRE(client->wait_for("\r\n\r\n"));
  CHECK(client->starts_with("HTTP/1.1 503 Leader unavailable\r\n"));
  CHECK(header(client->received, "Retry-After") == "1");
  CHECK(header(client->received, "Content-Length") == "0");
  CHECK(client->received.find("Connection: close") == std::string::npos);
  service.leader = services::LeaderHere{};
  client->send(kPost);
  CHECK(client->wait_for("\r\n\r\n1"));
}

TEST_CASE_FIXTURE(ServerFixture, "a follower returns 503 if the leader has no HTTP address") {
  service.leader = services::LeaderThere{{"", {{"redis", "redis:1"}}}};
  start();
  const std::string answer = exchange(kPostAndClose);
  CHECK(answer.starts_with("HTTP/1.1 503 Service Unavailable\r\n"));
  CHECK(body_of(answer).find("HTTP address is unknown") != std::string::npos);
}

TEST_CASE_FIXTURE(ServerFixture, "the status of a failed request depends on the reason") {
  struct Case {
    ticket::Answer answer;
    std::string line, body;
  };
  for (const Case& c : std::vector<Case>{
           {Refusal{Reason::kNoLeader, "x"}, "503 Leader unavailable", ""},
           {Refusal{Reason::kBusy, "shutting down"}, "503 Service Unavailable",
            "Nothing was done: shutting down\n"},
           {Refusal{Reason::kNoSpace, "disk is full"}, "507 Insufficient Storage",
            "disk is full\n"},
           {Refusal{Reason::kOverflow, "used up"}, "409 Conflict", "used up\n"}}) {
    service.answer = c.answer;
    start();
    const std::string answer = exchange(kPostAndClose);
    CHECK(answer.starts_with("HTTP/1.1 " + c.line + "\r\n"));
    CHECK(body_of(answer) == c.body);
  }
}

TEST_CASE_FIXTURE(ServerFixture, "a request with an unknown outcome gets 504") {
  service.answer = services::Unknown{"the leader changed."};
  start();
  const std::string answer = exchange(kPostAndClose);
  CHECK(answer.starts_with("HTTP/1.1 504 Gateway Timeout\r\n"));
  CHECK(body_of(answer).find("outcome unknown") != std::string::npos);
}

TEST_CASE_FIXTURE(ServerFixture, "a 504 invites a retry only if the request has a key") {
  service.answer = services::Unknown{"the leader changed."};
  start();
  for (const std::string target : {"/", "/seq/a?count=5"}) {
    const std::string head = "POST " + target + " HTTP/1.0\r\nAccept: application/problem+json\r\n";
    CHECK(exchange(head + "\r\n").contains(R"("retry":false)"));
    CHECK(exchange(head + "Idempotency-Key: k\r\n\r\n").contains(R"("retry":true)"));
  }
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a follower refuses an invalid path or method without asking the leader") {
  service.leader = services::LeaderThere{{"", {{"http", "10.0.0.1:8080"}}}};
  start();
  const std::string rest = " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";
  const std::string wrong_method = exchange("GET /" + rest);
  CHECK(wrong_method.starts_with("HTTP/1.1 405 Method Not Allowed\r\n"));
  CHECK(wrong_method.find("\r\nAllow: POST, PUT\r\n") != std::string::npos);
  CHECK(body_of(wrong_method).find("curl -L -X POST http://h/") != std::string::npos);
  CHECK(body_of(exchange("HEAD /" + rest)) == "");
  CHECK(exchange("OPTIONS *" + rest).starts_with("HTTP/1.1 405 "));
  CHECK(exchange("POST /a" + rest).starts_with("HTTP/1.1 404 Not Found\r\n"));
  CHECK(service.leader_questions == 0);
}

TEST_CASE_FIXTURE(ServerFixture, "the client receives the error for a malformed request") {
  start();
  struct Case {
    std::string bytes, line;
  };
  for (const Case& c : std::vector<Case>{
           {"garbage\r\n\r\n", "400 Bad Request"},
           {"POST / HTTP/1.1\r\n\r\n", "400 Bad Request"},
           {"FOO / HTTP/1.1\r\nHost: h\r\n\r\n", "501 Not Implemented"},
           {"POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: gzip\r\n\r\n", "501 Not Implemented"},
           {"POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 65537\r\n\r\n", "413 Content Too Large"},
           {"POST / HTTP/1.1\r\nHost: h\r\nA: " + std::string(17'000, 'a'),
            "431 Request Header Fields Too Large"}}) {
    // Append data that the server never reads. It must not trigger a TCP reset, which would discard
    // the response.
    const std::string answer = exchange(c.bytes + std::string(200'000, 'x'));
    CHECK(answer.starts_with("HTTP/1.1 " + c.line + "\r\n"));
    CHECK(answer.find("\r\nConnection: close\r\n") != std::string::npos);
    CHECK(body_of(answer).size() > 5);
  }
}

TEST_CASE_FIXTURE(ServerFixture, "Expect: 100-continue is answered before the body") {
  start();
  auto client = connect();
  client->send("POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\n");
  REQUIRE(client->wait_for("HTTP/1.1 100 Continue\r\n\r\n"));
  client->send("abc");
  CHECK(client->wait_for("\r\n\r\n1"));
}

TEST_CASE("if the server cannot listen on an address, the error names the address") {
  asio::io_context loop;
  FakeMonitor monitor;
  const auto first = Server::open(loop, {}, monitor);
  REQUIRE(first.ok());
  const auto second = Server::open(loop, {.port = (*first)->port()}, monitor);
  REQUIRE_FALSE(second.ok());
  CHECK(second.error().message.find("127.0.0.1:" + std::to_string((*first)->port())) !=
        std::string::npos);
  CHECK_FALSE(Server::open(loop, {.host = "no such host"}, monitor).ok());
}

TEST_CASE("the server can listen on an IPv6 address") {
  asio::io_context loop;
  FakeMonitor monitor;
  CHECK(Server::open(loop, {.host = "::"}, monitor).ok());
}

TEST_CASE_FIXTURE(ServerFixture,
                  "the server listens on every address of a host name, with the same port") {
  start({.host = "localhost"});
  asio::io_context resolving;
  std::size_t answered = 0;
  for (const auto& entry : asio::ip::tcp::resolver(resolving).resolve("localhost", "0")) {
    const asio::ip::address address = entry.endpoint().address();
    asio::ip::tcp::acceptor probe(resolving);
    asio::error_code missing;
    probe.open(entry.endpoint().protocol(), missing);
    if (!missing) {
      probe.bind({address, 0}, missing);
    }
    // Skip resolved addresses that this machine does not have.
    if (!missing) {
      Client client(loop, server->port(), true, address);
      client.send(kPost);
      CHECK(client.wait_for("\r\n\r\n" + std::to_string(++answered)));
    }
  }
  CHECK(answered > 0);
}

TEST_CASE("the error for a port in use names the host and the port") {
  asio::io_context loop;
  FakeMonitor monitor;
  const auto first = Server::open(loop, {.host = "localhost"}, monitor);
  REQUIRE(first.ok());
  const auto second = Server::open(loop, {.host = "localhost", .port = (*first)->port()}, monitor);
  REQUIRE_FALSE(second.ok());
  CHECK(second.error().message.find("HTTP address localhost:" + std::to_string((*first)->port())) !=
        std::string::npos);
}

}  // namespace
}  // namespace ticketd::http
