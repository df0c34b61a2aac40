// What a browser gets instead of a refusal, and that programs do not get it.
#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "tests/http/server_fixture.h"

namespace ticketd::http {
namespace {

const std::string kNavigation = "Accept: text/html,application/xhtml+xml,*/*;q=0.8\r\n";

Options with_error_page() {
  return {.error_page = [](Response refusal, const std::string& root) {
    refusal.body = "page at '" + root + "'";
    refusal.type = ContentType::kHtml;
    refusal.policy = "default-src 'none'";
    return refusal;
  }};
}

TEST_CASE_FIXTURE(ServerFixture, "a browser gets a refusal as a page, with the same status") {
  start(with_error_page());
  for (const auto& [request, root] : {std::pair{"GET /nowhere?a=/b", ""},
                                      {"GET /seq/a/b", "../../"},
                                      {"GET /seq?limit=x", ""},
                                      {"GET /seq/a/b/c", "../../../"}}) {
    CAPTURE(request);
    const std::string page = exchange(last_request(request, kNavigation));
    const std::string text = exchange(last_request(request));
    CHECK(body_of(page) == "page at '" + std::string(root) + "'");
    CHECK(status_of(page) == status_of(text));
    CHECK(header(page, "Ticketd-Error") == header(text, "Ticketd-Error"));
    CHECK(header(page, "X-Content-Type-Options") == "nosniff");
  }
  CHECK(body_of(exchange(last_request("GET /livez", kNavigation))) == "ok\n");
}

TEST_CASE_FIXTURE(ServerFixture,
                  "a form gets no page or redirect, which would turn it into a GET") {
  start(with_error_page());
  for (const char* request : {"POST /status", "POST /seq/a/", "POST /seq/a?count=x"}) {
    CAPTURE(request);
    const std::string answer = exchange(last_request(request, kNavigation));
    CHECK(body_of(answer) == body_of(exchange(last_request(request))));
    CHECK(header(answer, "Location").empty());
  }
}

TEST_CASE_FIXTURE(ServerFixture, "a program gets a refusal as text, even if it asks for HTML") {
  start(with_error_page());
  for (const std::string accept :
       {"*/*", "text/html", "text/html, */*; q=0.01", "application/json, text/plain, */*",
        "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2", "application/xhtml+xml",
        "text/html, application/xhtml+xml;q=0", "text/html;q=0.5, application/xhtml+xml, */*"}) {
    CAPTURE(accept);
    const std::string answer = exchange(last_request("GET /status/", "Accept: " + accept + "\r\n"));
    CHECK(body_of(answer) == "Not found. The path ends with a slash: remove it.\n");
  }
}

TEST_CASE_FIXTURE(ServerFixture, "a browser is redirected from a path with an extra slash") {
  start();
  for (const auto& [request, location] : {std::pair{"GET /status/", "../status"},
                                          {"HEAD /status/?prefix=a/", "../status?prefix=a/"},
                                          {"GET /seq/https:x/", "../https:x"},
                                          {"GET /status//", ""},
                                          {"GET /nowhere/", ""}}) {
    CAPTURE(request);
    CHECK(header(exchange(last_request(request, kNavigation)), "Location") == location);
  }
}

}  // namespace
}  // namespace ticketd::http
