// Access control over HTTP.
#include <doctest/doctest.h>

#include <utility>

#include "base/digest.h"
#include "net/access/file.h"
#include "net/access/token.h"
#include "tests/http/server_fixture.h"

namespace ticketd::http {
namespace {

/// A server whose only user, `web`, may take and read numbers of sequences whose names begin with
/// `orders`.
struct GuardedServer : ServerFixture {
  GuardedServer() {
    install("take:orders* read:orders*");
    Options options;
    options.guard = guard;
    start(options);
  }

  void install(const std::string& grants) const {
    const std::string line = access::line_for("web", token);
    const std::string file = line.substr(0, line.find("take")) + grants;
    guard->install(*access::parse_rules(file, "f"));
  }
  std::string ask(const std::string& target, const std::string& headers = "") {
    return exchange(last_request(target, headers));
  }
  std::string bearer() const { return "Authorization: Bearer " + token + "\r\n"; }

  const std::string token = access::new_token();
  const std::shared_ptr<access::Guard> guard = std::make_shared<access::Guard>();
};

}  // namespace

TEST_CASE_FIXTURE(GuardedServer, "a client without a token is asked for one") {
  const std::string answer = ask("POST /seq/orders");
  CHECK(status_of(answer) == "401 Unauthorized");
  CHECK(
      answer.contains("\r\nWWW-Authenticate: Bearer realm=\"ticketd\"\r\n"
                      "WWW-Authenticate: Basic realm=\"ticketd\"\r\n"));
  CHECK(
      ask("POST /seq/orders", "Authorization: Bearer x\r\n")
          .contains("\r\nWWW-Authenticate: Bearer realm=\"ticketd\", error=\"invalid_token\"\r\n"));
  CHECK(body_of(answer) ==
        "a token is required to take orders: send it as \"Authorization: Bearer TOKEN\"\n");
  CHECK(status_of(ask("GET /livez")) == "200 OK");
  CHECK(status_of(ask("GET /metrics")) == "401 Unauthorized");
}

TEST_CASE_FIXTURE(GuardedServer, "a token is accepted with both Bearer and Basic authentication") {
  const std::string basic = "Authorization: basic ";
  CHECK(status_of(ask("POST /seq/orders", bearer())) == "200 OK");
  CHECK(status_of(ask("POST /seq/orders", basic + base64("web:" + token) + "\r\n")) == "200 OK");
  CHECK(status_of(ask("POST /seq/orders", basic + base64(":" + token) + "\r\n")) == "200 OK");
  for (const std::string& wrong : {basic + base64(token), basic + "=", basic + token,
                                   "Authorization: Digest " + token, "Authorization: " + token}) {
    CAPTURE(wrong);
    CHECK(body_of(ask("POST /seq/orders", wrong + "\r\n")) == "unknown token\n");
  }
  CHECK(body_of(ask("POST /seq/orders", basic + base64("app:" + token) + "\r\n")) ==
        "the token does not belong to user app\n");
}

TEST_CASE_FIXTURE(GuardedServer, "a request needs permission for each of its sequences") {
  CHECK(status_of(ask("POST /", bearer())) == "403 Forbidden");
  CHECK(status_of(ask("GET /seq/?key=orders&key=orders2", bearer())) == "200 OK");
  CHECK(body_of(ask("GET /seq/?key=orders&key=x", bearer())) == "user web may not read x\n");
  CHECK(status_of(ask("GET /seq/orders?at_least=0", bearer())) == "200 OK");
  CHECK(status_of(ask("GET /seq/x?at_least=0", bearer())) == "403 Forbidden");
  CHECK(status_of(ask("GET /seq?prefix=orders", bearer())) == "200 OK");
  CHECK(body_of(ask("GET /seq", bearer())) ==
        "user web may not read all sequences: add prefix=orders\n");
  CHECK(status_of(exchange(last_request("PUT /seq/orders", bearer(), "1"))) == "403 Forbidden");
}

TEST_CASE_FIXTURE(GuardedServer, "new access rules also apply to open connections") {
  auto client = connect();
  const std::string request = "POST /seq/orders HTTP/1.1\r\nHost: h\r\n" + bearer() + "\r\n";
  client->send(request);
  REQUIRE(client->wait_for("200 OK"));
  install("read");
  client->send(request);
  REQUIRE(client->wait_for("403 Forbidden"));
  install("take");
  client->send(last_request("POST /seq/orders", bearer()));
  REQUIRE(client->wait_for_end());
  CHECK(status_of(client->received.substr(client->received.rfind("HTTP/1.1"))) == "200 OK");
}

TEST_CASE_FIXTURE(GuardedServer, "a repeated request is refused once its permission is revoked") {
  const std::string request = "POST /seq/orders HTTP/1.1\r\nHost: h\r\n" + bearer() + "\r\n";
  auto client = connect();
  client->send(request + request);
  REQUIRE(until([&] { return client->count("200 OK") == 2; }));
  install("read:orders*");
  client->send(request);
  CHECK(client->wait_for("403 Forbidden"));
}

TEST_CASE_FIXTURE(GuardedServer, "a connection is closed after five wrong tokens") {
  std::string requests;
  for (int i = 0; i < 7; ++i) {
    requests += "POST / HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer x\r\n\r\n";
  }
  const std::string answers = exchange(requests);
  std::size_t count = 0;
  for (std::size_t at = 0; (at = answers.find("401 Unauthorized", at)) != std::string::npos; ++at) {
    ++count;
  }
  CHECK(count == access::kWrongTokensMax);
  CHECK(answers.find("Connection: close", answers.rfind("HTTP/1.1")) != std::string::npos);
  CHECK_FALSE(service.changed);
}

TEST_CASE_FIXTURE(GuardedServer,
                  "a request without a token does not inherit the previous request's user") {
  guard->install(*access::parse_rules(access::line_for("web", token) + "\n* - read:public*", "f"));
  auto client = connect();
  client->send("POST /seq/a HTTP/1.1\r\nHost: h\r\n" + bearer() + "\r\n");
  REQUIRE(client->wait_for("200 OK"));
  client->send(last_request("GET /seq/public"));
  REQUIRE(client->wait_for_end());
  CHECK(status_of(client->received.substr(client->received.rfind("HTTP/1.1"))) == "200 OK");
}

TEST_CASE_FIXTURE(GuardedServer, "the status page lists only sequences that the user may read") {
  install("observe read:orders*");
  const auto limit_of = [&](const std::string& target) {
    auto client = connect();
    client->send(last_request(target, bearer() + "Accept: text/html\r\n"));
    REQUIRE(until([&] { return monitor.waiting != nullptr; }));
    std::exchange(monitor.waiting, nullptr)({.body = "x", .type = ContentType::kHtml});
    REQUIRE(client->wait_for_end());
    return monitor.listing.limit;
  };
  CHECK(limit_of("GET /status") == 0);
  CHECK(limit_of("GET /status?prefix=orders") > 0);
}

TEST_CASE_FIXTURE(GuardedServer, "a client that does not authenticate is disconnected") {
  Options options;
  options.guard = guard;
  options.limits.authentication_time = 50ms;
  start(options);
  auto anonymous = connect();
  auto user = connect();
  anonymous->send("GET /livez HTTP/1.1\r\nHost: h\r\n\r\n");
  user->send("POST /seq/orders HTTP/1.1\r\nHost: h\r\n" + bearer() + "\r\n");
  REQUIRE(user->wait_for("200 OK"));
  CHECK(anonymous->wait_for_end());
  CHECK(status_of(anonymous->received) == "200 OK");
  // The authenticated client has been connected just as long, but is not disconnected.
  user->send(last_request("POST /seq/orders", bearer()));
  CHECK(user->wait_for("Connection: close"));
}

TEST_CASE_FIXTURE(ServerFixture, "a web page of an unknown site cannot take numbers") {
  Options options;
  options.web_pages = {"http://shop"};
  start(options);
  const std::string header = "Sec-Fetch-Site: cross-site\r\n";
  for (const std::string method : {"POST", "PUT", "DELETE", "OPTIONS"}) {
    CHECK(status_of(exchange(last_request(method + " /", header))) == "403 Forbidden");
  }
  CHECK_FALSE(service.changed);
  CHECK(status_of(exchange(last_request("GET /seq", header))) == "200 OK");
  CHECK(status_of(exchange(last_request("POST /", "Sec-Fetch-Site: same-origin\r\n"))) == "200 OK");
  CHECK(status_of(exchange(last_request("POST /", "Origin: http://h\r\n"))) == "403 Forbidden");
  CHECK(status_of(exchange(last_request("POST /", "Origin: http://shop\r\n"))) == "200 OK");
  CHECK(status_of(exchange(last_request("POST /", "Origin: null\r\n"))) == "403 Forbidden");
  CHECK(status_of(exchange("POST / HTTP/1.1\r\nHost: [::1]:80\r\nConnection: close\r\n"
                           "Origin: http://[::1]:80\r\n\r\n")) == "200 OK");
}

TEST_CASE_FIXTURE(ServerFixture, "a page cannot read an open node by pointing its name at it") {
  Options options;
  options.web_pages = {"http://shop.example", "http://tickets.example:80"};
  start(options);
  const auto status = [this](const std::string& host, const std::string& headers) {
    return status_of(exchange("GET /seq HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n" +
                              headers + "\r\n"));
  };
  const std::string browser = "Accept-Language: *\r\n";
  for (const std::string host : {"foe.example", "foe.example.:80", "127.0.0.1.example"}) {
    CAPTURE(host);
    CHECK(status(host, browser) == "403 Forbidden");
    CHECK(status(host, "") == "200 OK");
    CHECK(status(host, browser + "Sec-Fetch-Mode: cors\r\n") == "200 OK");
    CHECK(status(host, browser + "Origin: http://shop.example\r\n") == "200 OK");
  }
  for (const std::string host :
       {"localhost:80", "127.0.0.1", "[::1]", "pc", "tickets.example:80"}) {
    CAPTURE(host);
    CHECK(status(host, browser) == "200 OK");
  }
}

TEST_CASE_FIXTURE(ServerFixture, "a web page of an allowed site can read every response") {
  Options options;
  options.web_pages = {"http://shop", "https://b"};
  options.message.body_bytes = 1;
  start(options);
  const std::string page = "Sec-Fetch-Site: cross-site\r\nOrigin: https://b\r\n";
  const auto may_read = [](const std::string& answer) {
    return answer.contains("\r\nAccess-Control-Allow-Origin: https://b\r\n") &&
           answer.contains("\r\nVary: Origin\r\n");
  };
  for (const std::string target : {"POST /", "POST /seq/a?count=2", "GET /seq", "GET /livez",
                                   "GET /openapi.json", "PUT /livez", "GET /nothing"}) {
    CAPTURE(target);
    CHECK(may_read(exchange(last_request(target, page))));
    CHECK(exchange(last_request(target, "Origin: http://other\r\n")).find("Access-Control") ==
          std::string::npos);
    CHECK(!exchange(last_request(target)).contains("Access-Control"));
  }
  const std::string too_large = exchange(last_request("PUT /", page + "Content-Length: 2\r\n"));
  CHECK(status_of(too_large) == "413 Content Too Large");
  CHECK(may_read(too_large));
  // Caches must not return a response that was meant for a different origin.
  CHECK(exchange(last_request("GET /openapi.json")).contains("\r\nVary: Origin\r\n"));
  // A follower forwards a web page's request, because a redirect would lose the Origin header.
  service.leader = services::LeaderThere{{"", {{"http", "l:1"}}}};
  CHECK(status_of(exchange(last_request("POST /", page))) == "200 OK");
  CHECK(status_of(exchange(last_request("POST /"))) == "301 Moved Permanently");
}

TEST_CASE_FIXTURE(GuardedServer, "a CORS preflight request needs no token") {
  Options options;
  options.guard = guard;
  options.web_pages = {"http://shop"};
  start(options);
  const std::string asks = "Access-Control-Request-Method: POST\r\nOrigin: http://";
  const std::string answer = ask("OPTIONS /seq/orders", asks + "shop\r\n");
  CHECK(status_of(answer) == "200 OK");
  for (const std::string header :
       {"Origin: http://shop", "Methods: GET, HEAD, POST, PUT, DELETE",
        "Headers: Authorization, Content-Type, Idempotency-Key", "Private-Network: true"}) {
    CHECK(answer.contains("\r\nAccess-Control-Allow-" + header + "\r\n"));
  }
  const std::string refused = ask("OPTIONS /seq/orders", asks + "other\r\n");
  CHECK(status_of(refused) == "403 Forbidden");
  CHECK(!refused.contains("Access-Control"));
}

}  // namespace ticketd::http
