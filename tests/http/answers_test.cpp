#include "http/answers.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace ticketd::http {
namespace {

bool is_one_line(const std::string& text) {
  return text.ends_with("\n") && std::count(text.begin(), text.end(), '\n') == 1;
}

TEST_CASE("every error message is a single line") {
  for (const Response& response :
       {bad_request(Error{"x"}), not_found("/a"), not_found("/seq/a/b"),
        method_not_allowed("/seq", "GET", "h"), leader_without_address(),
        refused({Status::kBadRequest, "x"}), cut_short(), too_slow(std::chrono::seconds(1)),
        too_many_connections(5), https_only("h"), http_only()}) {
    CAPTURE(response.body);
    CHECK(is_one_line(response.body));
  }
  CHECK(not_found("/seq/a/b").body.find("%2F") != std::string::npos);
}

TEST_CASE("the error for a wrong method on / contains the right curl command") {
  const Response response = method_not_allowed("/", "POST, PUT", "http://there:80");
  CHECK(response.allow == "POST, PUT");
  CHECK(response.body.find("curl -L -X POST http://there:80/\n") != std::string::npos);
  CHECK(response.body.find("--redirect 307") != std::string::npos);
  CHECK(response.body.find("curl -L --post301") != std::string::npos);
  CHECK(method_not_allowed("/seq", "GET, HEAD", "h").body.find("GET, HEAD") != std::string::npos);
}

TEST_CASE("origin() builds a URL, with HOST:PORT as a placeholder if the host is unknown") {
  CHECK(origin("there:80", false) == "http://there:80");
  CHECK(origin("there:80", true) == "https://there:80");
  CHECK(https_only("").body == "this port speaks HTTPS: https://HOST:PORT/\n");
}

}  // namespace
}  // namespace ticketd::http
