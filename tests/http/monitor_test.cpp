#include "http/routes/monitor.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "tests/http/server_fixture.h"

namespace ticketd::http {
namespace {

using metrics::Outcome;

std::string get(const std::string& target) { return last_request("GET " + target); }

TEST_CASE_FIXTURE(ServerFixture, "/metrics has the text format of Prometheus") {
  start();
  const std::string answer = exchange(get("/metrics"));
  CHECK(status_of(answer) == "200 OK");
  CHECK(header(answer, "Content-Type") == "text/plain; version=0.0.4; charset=utf-8");
  CHECK(header(answer, "Cache-Control") == "no-store");
  CHECK(body_of(answer) == "a_total 1\n");
}

TEST_CASE_FIXTURE(ServerFixture, "/readyz fails if any check fails, and names that check") {
  start();
  monitor.check_results = {{"leader", ""}, {"log", ""}};
  CHECK(status_of(exchange(get("/readyz"))) == "200 OK");
  CHECK(body_of(exchange(get("/readyz"))) == "ok\n");
  CHECK(body_of(exchange(get("/readyz?verbose"))) == "ok leader\nok log\n");
  monitor.check_results[0].fault = "no contact for 3 s";
  const std::string answer = exchange(get("/readyz"));
  CHECK(status_of(answer) == "503 Service Unavailable");
  CHECK(body_of(answer) == "no leader: no contact for 3 s\n");
  CHECK(body_of(exchange(get("/readyz?verbose=1"))) == "no leader: no contact for 3 s\nok log\n");
}

TEST_CASE_FIXTURE(ServerFixture, "/livez succeeds even if the node is not ready") {
  start();
  monitor.check_results = {{"leader", "none"}};
  CHECK(status_of(exchange(get("/livez"))) == "200 OK");
  CHECK(body_of(exchange(get("/livez"))) == "ok\n");
  CHECK(body_of(exchange(get("/livez?verbose"))) == "ok event loop\n");
}

TEST_CASE_FIXTURE(ServerFixture, "/status returns JSON, except to browsers") {
  start();
  const std::string answer = exchange(get("/status"));
  CHECK(header(answer, "Content-Type") == "application/json");
  CHECK(body_of(answer) == "{}");
}

TEST_CASE_FIXTURE(ServerFixture, "browsers get /status as HTML with a Content-Security-Policy") {
  start();
  auto client = connect();
  client->send(last_request("GET /status?prefix=a%3C&after=ab&limit=7", "Accept: text/html\r\n"));
  REQUIRE(until([&] { return monitor.waiting != nullptr; }));
  CHECK(monitor.listing == ticket::Listing{"a<", "ab", 7});
  monitor.waiting({.body = "<p>", .type = ContentType::kHtml, .policy = "default-src 'none'"});
  REQUIRE(client->wait_for_end());
  CHECK(header(client->received, "Content-Type") == "text/html; charset=utf-8");
  CHECK(header(client->received, "Content-Security-Policy") == "default-src 'none'");
  CHECK(header(client->received, "X-Content-Type-Options") == "nosniff");
  CHECK(header(client->received, "Referrer-Policy") == "no-referrer");
  CHECK(header(client->received, "Cache-Control") == "no-store");
  CHECK(body_of(client->received) == "<p>");
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a status page may be completed after its client has disconnected") {
  start();
  auto client = connect();
  client->send(last_request("GET /status", "Accept: text/html\r\n"));
  REQUIRE(until([&] { return monitor.waiting != nullptr; }));
  client.reset();
  loop.run_for(10ms);
  monitor.waiting({.body = "<p>"});
}

TEST_CASE_FIXTURE(ServerFixture, "a browser that opens / is redirected to the status page") {
  start();
  const std::string answer = exchange(last_request("GET /", "Accept: text/html,*/*;q=0.8\r\n"));
  CHECK(status_of(answer) == "303 See Other");
  CHECK(header(answer, "Location") == "status");
  CHECK(status_of(exchange(get("/"))) == "405 Method Not Allowed");
}

TEST_CASE_FIXTURE(ServerFixture, "monitoring works before the node serves clients") {
  server = std::move(*Server::open(loop, {}, monitor));
  monitor.check_results = {{"membership", "asks to be admitted"}};
  server->turn_away();
  CHECK(status_of(exchange(get("/livez"))) == "200 OK");
  CHECK(body_of(exchange(get("/readyz"))) == "no membership: asks to be admitted\n");
  CHECK(body_of(exchange(get("/metrics"))) == "a_total 1\n");
  for (const std::string target : {"/seq/a", "/seq", "/openapi.json", "/nowhere"}) {
    const std::string answer = exchange(get(target));
    CHECK(status_of(answer) == "503 Service Unavailable");
    CHECK(answer.contains("waiting to be admitted"));
  }
  server->start(ticket_routes(service, {}));
}

TEST_CASE_FIXTURE(ServerFixture, "monitoring works when the connection limit is reached") {
  start({.limits = {.connections = 1, .linger_time = 50ms}});
  auto first = connect();
  first->send(kPost);
  REQUIRE(first->wait_for("\r\n\r\n1"));
  // Only the first request is answered, and the connection is closed.
  const std::string once = "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n";
  const std::string answer = exchange(once + once);
  CHECK(status_of(answer) == "200 OK");
  CHECK(header(answer, "Connection") == "close");
  CHECK(body_of(answer) == "ok\n");
  // A connection without a request is closed.
  auto silent = connect();
  REQUIRE(silent->wait_for_end());
  CHECK(status_of(silent->received) == "503 Service Unavailable");
  CHECK(server->refusals().above_limit == 2);
}

TEST_CASE_FIXTURE(ServerFixture, "requests for sequences are counted by outcome") {
  start();
  const auto requests = [&] { return std::as_const(*server).requests(io::Transport::kPlain); };
  exchange(kPostAndClose);
  exchange(last_request("POST /?count=0"));
  exchange(get("/seq/a"));
  exchange(get("/seq"));
  exchange(get("/metrics"));
  exchange(get("/nowhere"));
  CHECK(requests().of(&metrics::kTake).count(Outcome::kDone) == 1);
  CHECK(requests().of(&metrics::kTake).count(Outcome::kRefused) == 1);
  CHECK(requests().of(&metrics::kRead).count(Outcome::kDone) == 1);
  CHECK(requests().of(&metrics::kList).count(Outcome::kDone) == 1);
  service.leader = services::NoLeader{};
  exchange(kPostAndClose);
  CHECK(requests().of(&metrics::kTake).count(Outcome::kNotDone) == 1);
  services::LeaderThere there;
  there.addresses.set("http", "127.0.0.1:1");
  service.leader = there;
  exchange(kPostAndClose);
  CHECK(requests().redirects() == 1);
  CHECK(requests().of(&metrics::kTake).durations.count() == 3);
}

TEST_CASE_FIXTURE(ServerFixture, "a request's duration is measured until its response is written") {
  start();
  service.hold = true;
  auto client = connect();
  client->send(kPost);
  REQUIRE(until([&] { return service.waiting.size() == 1; }));
  loop.run_for(20ms);
  service.waiting.front()(ticket::Done{.first = 1, .count = 1});
  service.waiting.clear();
  REQUIRE(client->wait_for("\r\n\r\n1"));
  metrics::Requests requests = std::as_const(*server).requests(io::Transport::kPlain);
  CHECK(requests.of(&metrics::kTake).durations.sum() >= 20ms);
}

}  // namespace
}  // namespace ticketd::http
