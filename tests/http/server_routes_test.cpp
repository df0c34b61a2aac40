// Every endpoint over a real socket: on the leader, on a follower that redirects or proxies, and
// without a leader.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/http/server_fixture.h"

namespace ticketd::http {
namespace {

using services::Reason;
using services::Refusal;

const services::LeaderThere kThere{{"", {{"http", "10.0.0.1:8080"}}}};

/// Returns the status and the body, as "200 OK: body".
std::string brief(const std::string& answer) { return status_of(answer) + ": " + body_of(answer); }

struct Routes : ServerFixture {
  std::string ask(const std::string& method_and_target, const std::string& headers = "",
                  const std::string& body = "") {
    return exchange(last_request(method_and_target, headers, body));
  }
};

/// A request for each route that needs the service.
struct Sample {
  std::string request, body, redirect;
  bool reads = false;
};
const std::vector<Sample> kSamples{
    {"POST /", "", "301 Moved Permanently"},
    {"PUT /", "5", "307 Temporary Redirect"},
    {"POST /seq/a", "", "307 Temporary Redirect"},
    {"PUT /seq/a", "5", "307 Temporary Redirect"},
    {"DELETE /seq/a", "", "307 Temporary Redirect"},
    {"GET /seq/a", "", "307 Temporary Redirect", true},
    {"HEAD /seq/a", "", "307 Temporary Redirect", true},
    {"GET /seq/?key=a", "", "307 Temporary Redirect", true},
    {"HEAD /seq/?key=a", "", "307 Temporary Redirect", true},
    {"POST /seq/", "key=a", "307 Temporary Redirect", true},
    {"GET /seq", "", "307 Temporary Redirect", true},
    {"HEAD /seq", "", "307 Temporary Redirect", true},
};

TEST_CASE_FIXTURE(Routes, "a sequence begins at 0 and grows by one") {
  start();
  const std::string answer = ask("POST /seq/a%2Fb");
  CHECK(answer.ends_with("\r\nContent-Type: text/plain\r\nContent-Length: 1\r\n\r\n0"));
  CHECK(service.changed->sequence == "a/b");
  CHECK(brief(ask("POST /seq/a%2Fb")) == "200 OK: 1");
  CHECK(brief(ask("POST /seq/other")) == "200 OK: 0");
  CHECK(service.last == 0);
}

TEST_CASE_FIXTURE(Routes,
                  "reading a sequence returns its last number, or -1 if it does not exist") {
  service.sequences = {{"a", 7}, {"b", 18446744073709551615u}};
  start();
  const std::string answer = ask("GET /seq/a");
  CHECK(brief(answer) == "200 OK: 7");
  CHECK(header(answer, "Content-Type") == "text/plain");
  CHECK(header(answer, "Ticketd-Applied-Index") == "77");
  CHECK(brief(ask("GET /seq/c")) == "200 OK: -1");
  const std::string head = ask("HEAD /seq/b");
  CHECK(brief(head) == "200 OK: ");
  CHECK(header(head, "Content-Length") == "20");
  CHECK(header(head, "Ticketd-Applied-Index") == "77");
  CHECK_FALSE(service.changed);
}

TEST_CASE_FIXTURE(Routes, "several sequences can be read with a query or a form") {
  service.sequences = {{"a", 7}, {"\"", 0}};
  start();
  for (const std::string& answer :
       {ask("GET /seq/?key=a&key=b&key=%22&key=a&"),
        ask("POST /seq/", "Content-Type: application/x-www-form-urlencoded\r\n",
            "key=a&key=b&key=%22&key=a&"),
        ask("POST /seq/", "", "key=a&key=b&key=%22"),
        exchange("POST /seq/ HTTP/1.1\r\nHost: h\r\nConnection: close\r\n"
                 "Transfer-Encoding: chunked\r\n\r\n"
                 "9\r\nkey=a&key\r\n9\r\n=b&key=%2\r\n1\r\n2\r\n0\r\n\r\n")}) {
    CHECK(brief(answer) == R"(200 OK: {"\"":0,"a":7,"b":-1})");
    CHECK(header(answer, "Content-Type") == "application/json");
    CHECK(header(answer, "Ticketd-Applied-Index") == "77");
  }
  CHECK(brief(ask("GET /seq/")) == "400 Bad Request: Cannot query an empty list of sequences");
  CHECK(status_of(ask("POST /seq/", "Content-Type: application/json\r\n", "[\"a\"]")) ==
        "415 Unsupported Media Type");
  CHECK_FALSE(service.changed);
}

TEST_CASE_FIXTURE(Routes, "a range of numbers is returned as text or as JSON") {
  start();
  CHECK(brief(ask("POST /?count=3")) == "200 OK: 1-3");
  CHECK(brief(ask("POST /?count=1")) == "200 OK: 4-4");
  CHECK(brief(ask("POST /seq/a?count=1000000")) == "200 OK: 0-999999");
  const std::string json = ask("POST /?count=2", "Accept: application/json\r\n");
  CHECK(brief(json) == R"(200 OK: {"first":"5","last":"6","count":2})");
  CHECK(header(json, "Content-Type") == "application/json");
  CHECK(brief(ask("POST /", "Accept: application/json\r\n")) ==
        R"(200 OK: {"first":"7","last":"7","count":1})");
  CHECK(brief(ask("POST /", "Accept: */*\r\n")) == "200 OK: 8");
  CHECK(status_of(ask("POST /?count=0")) == "400 Bad Request");
  CHECK(service.last == 8);
}

TEST_CASE_FIXTURE(Routes, "PUT moves a sequence forward to the number in the body") {
  start();
  CHECK(brief(ask("PUT /seq/a", "", " 41\n")) == "200 OK: 41");
  CHECK(service.changed->kind == ticket::Kind::kAdvance);
  CHECK(brief(ask("POST /seq/a")) == "200 OK: 42");
  CHECK(brief(ask("PUT /", "", "99")) == "200 OK: 99");
  CHECK(service.last == 99);
  service.answer = Refusal{Reason::kBehind, "it is at 99"};
  CHECK(brief(ask("PUT /", "", "5")) == "409 Conflict: it is at 99\n");
}

TEST_CASE_FIXTURE(Routes, "a follower serves a waiting read (at_least) itself") {
  service.sequences = {{"a", 7}};
  service.leader = services::LeaderThere{{"", {{"http", "h:1"}}}};
  start();
  CHECK(brief(ask("GET /seq/a?at_least=7")) == "200 OK: 7");
  REQUIRE(service.asked);
  CHECK(service.asked->query == ticket::Query(ticket::Lookup{{"a"}}));
  CHECK(service.asked->at_least == 7);
  CHECK_FALSE(service.asked->stale);
  CHECK(brief(ask("GET /seq/a?at_least=18446744073709551615&consistency=stale")) == "200 OK: 7");
  CHECK(service.asked->at_least == 18446744073709551615u);
  CHECK(service.asked->stale);
  service.query_answer = Refusal{Reason::kBusy, "not yet"};
  CHECK(brief(ask("GET /seq/a?at_least=8")) ==
        "503 Service Unavailable: Nothing was done: not yet\n");
  CHECK(service.leader_questions == 0);
  service.asked.reset();
  for (const std::string value : {"", "x", "-1", "18446744073709551616", "1&at_least=2"}) {
    CHECK(status_of(ask("GET /seq/a?at_least=" + value)) == "400 Bad Request");
  }
  CHECK_FALSE(service.asked);
}

TEST_CASE_FIXTURE(Routes, "a sequence can be deleted only if the node allows it") {
  service.sequences = {{"a", 7}};
  start();
  CHECK(status_of(ask("DELETE /seq/a")) == "403 Forbidden");
  CHECK_FALSE(service.changed);
  CHECK(service.leader_questions == 0);
  start({.allow_delete = true});
  CHECK(brief(ask("DELETE /seq/a")) == "200 OK: 7");
  CHECK(status_of(ask("DELETE /seq/a")) == "404 Not Found");
  service.answer = Refusal{Reason::kForbidden, "not at the leader"};
  CHECK(brief(ask("DELETE /seq/a")) == "403 Forbidden: not at the leader\n");
}

TEST_CASE_FIXTURE(Routes,
                  "the response to a retry with the same idempotency key is marked as replayed") {
  start();
  const std::string headers = "Idempotency-Key: k-1\r\n";
  const std::string first = ask("POST /", headers);
  CHECK(service.changed->key == "k-1");
  CHECK(header(first, "Idempotency-Replayed") == "");
  service.answer = ticket::Done{.first = 1, .count = 1, .replayed = true};
  for (const std::string request : {"POST /", "POST /seq/a", "PUT /seq/a"}) {
    const std::string again = ask(request, headers, "1");
    CHECK(brief(again) == "200 OK: 1");
    CHECK(header(again, "Idempotency-Replayed") == "true");
  }
  service.answer = Refusal{Reason::kOverflow, "used up", true};
  CHECK(header(ask("POST /", headers), "Idempotency-Replayed") == "true");
  CHECK(status_of(ask("POST /", headers + headers)) == "400 Bad Request");
}

TEST_CASE_FIXTURE(Routes, "the response to a refused idempotency key contains the reason") {
  start();
  service.answer = Refusal{Reason::kKeyReused, "another request"};
  CHECK(brief(ask("POST /", "Idempotency-Key: k\r\n")) ==
        "422 Unprocessable Content: another request\n");
  service.answer = Refusal{Reason::kKeysFull, "too many keys"};
  const std::string full = ask("POST /", "Idempotency-Key: k\r\n");
  CHECK(brief(full) == "503 Service Unavailable: Nothing was done: too many keys\n");
  CHECK(header(full, "Retry-After") == "1");
}

TEST_CASE_FIXTURE(Routes, "sequences are listed page by page") {
  service.sequences = {{"a1", 1}, {"a2", 2}, {"a3", 3}, {"b", 4}};
  start();
  const std::string first = ask("GET /seq?prefix=a&limit=2");
  CHECK(brief(first) == R"(200 OK: {"sequences":[{"key":"a1","last":"1"},)"
                        R"({"key":"a2","last":"2"}],"next":"a2"})");
  CHECK(header(first, "Ticketd-Applied-Index") == "77");
  CHECK(brief(ask("GET /seq?prefix=a&limit=2&after=a2")) ==
        R"(200 OK: {"sequences":[{"key":"a3","last":"3"}],"next":null})");
  const std::string head = ask("HEAD /seq?limit=1");
  CHECK(brief(head) == "200 OK: ");
  CHECK(header(head, "Content-Type") == "application/json");
  CHECK(std::get<ticket::Listing>(service.asked->query).limit == 1);
}

TEST_CASE_FIXTURE(Routes, "a stale read is never redirected or forwarded") {
  service.sequences = {{"a", 7}};
  for (const services::Leader& leader :
       std::vector<services::Leader>{services::LeaderHere{}, kThere, services::NoLeader{}}) {
    service.leader = leader;
    start({.redirect_sequences = RedirectMode::k307});
    CHECK(brief(ask("GET /seq/a?consistency=stale")) == "200 OK: 7");
    CHECK(brief(ask("GET /seq/?key=a&consistency=stale")) == R"(200 OK: {"a":7})");
    CHECK(header(ask("GET /seq?consistency=stale"), "Ticketd-Applied-Index") == "77");
    CHECK(service.asked->stale);
  }
  CHECK(service.leader_questions == 0);
}

TEST_CASE_FIXTURE(Routes, "every node serves the OpenAPI document") {
  service.leader = kThere;
  start({.redirect_sequences = RedirectMode::k307});
  const std::string answer = ask("GET /openapi.json");
  CHECK(status_of(answer) == "200 OK");
  CHECK(header(answer, "Content-Type") == "application/json");
  CHECK(body_of(answer).find("\"openapi\"") != std::string::npos);
  const std::string head = ask("HEAD /openapi.json");
  CHECK(body_of(head) == "");
  CHECK(header(head, "Content-Length") == header(answer, "Content-Length"));
  CHECK(service.leader_questions == 0);
}

TEST_CASE_FIXTURE(
    Routes,
    "by default a follower proxies requests, but redirects those for the unnamed sequence") {
  service.leader = kThere;
  start({.allow_delete = true});
  for (const Sample& sample : kSamples) {
    CAPTURE(sample.request);
    const std::size_t before = service.forwarded;
    const bool unnamed = sample.request.ends_with(" /");
    const std::string answer = ask(sample.request, "", sample.body);
    CHECK(status_of(answer) == (unnamed ? sample.redirect : "200 OK"));
    CHECK(service.forwarded == before + (unnamed ? 0 : 1));
  }
}

TEST_CASE_FIXTURE(Routes, "a follower's redirect keeps the path and the query") {
  service.leader = kThere;
  start({.redirect_sequences = RedirectMode::k301, .allow_delete = true});
  for (const Sample& sample : kSamples) {
    CAPTURE(sample.request);
    const std::string query = sample.request.find('?') == std::string::npos ? "?&" : "&key=%20";
    const std::string answer = ask(sample.request + query, "", sample.body);
    CHECK(status_of(answer) == sample.redirect);
    CHECK(header(answer, "Location") ==
          "http://10.0.0.1:8080" + sample.request.substr(sample.request.find('/')) + query);
    CHECK(header(answer, "Cache-Control") == "no-store");
  }
  start({.redirect_sequences = RedirectMode::k308, .allow_delete = true});
  CHECK(status_of(ask("PUT /seq/a", "", "1")) == "308 Permanent Redirect");
  CHECK(status_of(ask("DELETE /seq/a")) == "308 Permanent Redirect");
  CHECK(status_of(ask("GET /seq/a")) == "307 Temporary Redirect");
  CHECK(service.forwarded == 0);
  CHECK_FALSE(service.changed);
}

TEST_CASE_FIXTURE(Routes, "if there is no leader, every request gets 503 and has no effect") {
  service.leader = services::NoLeader{};
  start({.allow_delete = true});
  for (const Sample& sample : kSamples) {
    const std::string answer = ask(sample.request, "", sample.body);
    CHECK(status_of(answer) == "503 Leader unavailable");
    CHECK(header(answer, "Retry-After") == "1");
  }
  CHECK_FALSE(service.changed);
  CHECK_FALSE(service.asked);
}

TEST_CASE_FIXTURE(Routes, "a follower in proxy mode passes on the leader's errors") {
  service.leader = kThere;
  start();
  service.answer = services::Unknown{"the leader changed."};
  const std::string unknown = ask("POST /seq/a");
  CHECK(status_of(unknown) == "504 Gateway Timeout");
  CHECK(body_of(unknown).find("same Idempotency-Key") != std::string::npos);
  service.answer = Refusal{Reason::kOverflow, "used up"};
  CHECK(brief(ask("POST /seq/a?count=5")) == "409 Conflict: used up\n");
  service.query_answer = Refusal{Reason::kBusy, "too many queries wait"};
  CHECK(brief(ask("GET /seq/a")) ==
        "503 Service Unavailable: Nothing was done: too many queries wait\n");
}

TEST_CASE_FIXTURE(Routes, "every node refuses malformed requests without asking the leader") {
  service.leader = kThere;
  start({.redirect_sequences = RedirectMode::k307});
  const std::vector<std::vector<std::string>> requests{{"POST /seq/%zz"},
                                                       {"POST /?count=x"},
                                                       {"PUT /", "", "x"},
                                                       {"GET /seq?limit=0"},
                                                       {"GET /seq/a?consistency=no"},
                                                       {"POST /", "Idempotency-Key:\r\n"}};
  for (const std::vector<std::string>& request : requests) {
    const std::string answer =
        ask(request[0], request.size() > 1 ? request[1] : "", request.size() > 2 ? request[2] : "");
    CAPTURE(request[0]);
    CHECK(status_of(answer) == "400 Bad Request");
    CHECK(body_of(answer).ends_with("\n"));
  }
  CHECK(status_of(ask("PATCH /seq/a")) == "405 Method Not Allowed");
  CHECK(service.leader_questions == 0);
}

TEST_CASE_FIXTURE(Routes, "different pipelined requests are answered in order") {
  service.sequences = {{"a", 7}};
  start();
  auto client = connect();
  const std::string rest = " HTTP/1.1\r\nHost: h\r\n";
  client->send("POST /" + rest + "\r\n" + "PUT /seq/b" + rest + "Content-Length: 2\r\n\r\n41" +
               "GET /seq/a" + rest + "\r\n" + "HEAD /seq/a" + rest + "\r\n" + "POST /?count=2" +
               rest + "\r\n" + "GET /nowhere" + rest + "\r\n" + last_request("GET /seq/?key=b"));
  REQUIRE(client->wait_for_end());
  std::string bodies;
  for (const std::string body : {"\r\n\r\n1HTTP", "\r\n\r\n41HTTP", "\r\n\r\n7HTTP", "\r\n\r\nHTTP",
                                 "\r\n\r\n2-3HTTP", " 404 ", "\r\n\r\n{\"b\":41}"}) {
    const std::size_t at = client->received.find(body);
    CAPTURE(body);
    REQUIRE(at != std::string::npos);
    client->received.erase(0, at + 4);
  }
}

TEST_CASE_FIXTURE(Routes, "requests with large responses run one at a time, and all are answered") {
  service.sequences = {{"a", 7}};
  service.hold = true;
  start();
  auto client = connect();
  std::string many;
  for (int i = 0; i < 20; ++i) {
    many += "GET /seq?limit=1000 HTTP/1.1\r\nHost: h\r\n\r\n";
  }
  client->send(many);
  std::size_t answered = 0;
  while (answered < 20) {
    REQUIRE(until([&] { return !service.queries_waiting.empty(); }));
    loop.poll();
    // Only one request runs at a time, because a full page of results could use up the connection's
    // memory budget.
    REQUIRE(service.queries_waiting.size() == 1);
    ++answered;
    std::exchange(service.queries_waiting, {})[0](ticket::QueryResult{});
  }
  CHECK(until([&] { return client->count("\"next\":null}") == 20; }));
}

}  // namespace
}  // namespace ticketd::http
