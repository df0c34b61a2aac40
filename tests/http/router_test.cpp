#include "http/router.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/http/routes.h"

namespace ticketd::http {
namespace {

const Route kTestRoutes[] = {
    {"/", Method::kPost, {}}, {"/numbers", Method::kGet, {}}, {"/numbers", Method::kPost, {}}};

/// Returns the index of the matching route, as in "route 0". If no route matches, returns the
/// status and the Allow header.
std::string found(std::span<const Route> routes, Method method, std::string_view target) {
  const auto result = find_route(routes, {.method = method, .target = target, .host = "h"});
  if (const auto* route = std::get_if<const Route*>(&result)) {
    return "route " + std::to_string(*route - routes.data());
  }
  const Response& response = std::get<Response>(result);
  CHECK_FALSE(response.body.empty());
  return std::to_string(static_cast<int>(response.status)) + " " + response.allow;
}

/// Returns the method and the route's path, as "POST /seq/{key}", or the error from found().
std::string routed(Method method, std::string_view target) {
  const auto result = find_route(all_routes(), {.method = method, .target = target, .host = "h"});
  if (const auto* route = std::get_if<const Route*>(&result)) {
    const auto methods = methods_of(**route);
    CHECK(std::find(methods.begin(), methods.end(), method) != methods.end());
    return std::string(method_name(method)) + " " + std::string((*route)->path);
  }
  return found(all_routes(), method, target);
}

TEST_CASE("each path accepts only its own methods, whatever the query") {
  struct Case {
    std::string target, path, allow;
  };
  for (const Case& c :
       std::vector<Case>{{"/", "/", "POST, PUT"},
                         {"/?a=/b?", "/", "POST, PUT"},
                         {"/seq", "/seq", "GET, HEAD"},
                         {"/seq?prefix=a/b", "/seq", "GET, HEAD"},
                         {"/seq/", "/seq/", "GET, HEAD, POST"},
                         {"/seq/?key=a/b", "/seq/", "GET, HEAD, POST"},
                         {"/seq/a", "/seq/{key}", "POST, GET, HEAD, PUT, DELETE"},
                         {"/seq/a%2Fb?c/d", "/seq/{key}", "POST, GET, HEAD, PUT, DELETE"},
                         {"/seq/..", "/seq/{key}", "POST, GET, HEAD, PUT, DELETE"},
                         {"/seq/{k", "/seq/{key}", "POST, GET, HEAD, PUT, DELETE"},
                         {"/openapi.json", "/openapi.json", "GET, HEAD"}}) {
    for (const Method method : {Method::kGet, Method::kHead, Method::kPost, Method::kPut,
                                Method::kDelete, Method::kOptions}) {
      const std::string name(method_name(method));
      const bool allowed = (", " + c.allow + ",").find(" " + name + ",") != std::string::npos;
      CAPTURE(c.target);
      CAPTURE(name);
      CHECK(routed(method, c.target) == (allowed ? name + " " + c.path : "405 " + c.allow));
    }
    CHECK(routed(Method::kOther, c.target) == "405 " + c.allow);
  }
}

TEST_CASE("an unknown path gets 404 with every method") {
  for (const Method method : {Method::kGet, Method::kPost, Method::kPut, Method::kOther}) {
    for (const char* target : {"/a", "//", "/seq/a/", "/seq/a/b", "/seq//", "/seqs", "/SEQ/a",
                               "/%73eq/a", "/openapi.json/", "*"}) {
      CAPTURE(target);
      CHECK(routed(method, target) == "404 ");
    }
  }
}

TEST_CASE("a 404 recommends %2F only for a slash inside a key") {
  const std::pair<const char*, const char*> cases[] = {{"/seq/a/", "ends with a slash"},
                                                       {"/seq/a/?count=2", "ends with a slash"},
                                                       {"/lock/a/", "ends with a slash"},
                                                       {"/series/a/refs/", "%2F"},
                                                       {"//seq/a", "two slashes"},
                                                       {"/seq//a", "two slashes"},
                                                       {"/seq/a/b", "%2F"},
                                                       {"/lock/a/b", "%2F"}};
  for (const auto& each : cases) {
    CAPTURE(each.first);
    const auto result = find_route(all_routes(), {.method = Method::kPost, .target = each.first});
    const std::string& body = std::get<Response>(result).body;
    CHECK(body.find(each.second) != std::string::npos);
    CHECK((body.find("%2F") != std::string::npos) == (each.second == std::string("%2F")));
  }
}

TEST_CASE("the response to OPTIONS * lists each supported method once") {
  CHECK(routed(Method::kOptions, "*") == "405 POST, PUT, GET, HEAD, DELETE");
  CHECK(found(kTestRoutes, Method::kOptions, "*") == "405 POST, GET, HEAD");
  CHECK(found(kTestRoutes, Method::kOther, "/numbers") == "405 GET, HEAD, POST");
  CHECK(found(kTestRoutes, Method::kPost, "/numbers") == "route 2");
}

TEST_CASE("key_segment() returns the segment at a parameter without decoding it") {
  const Route route{.path = "/a/{one}/b/{two}/c", .answer = {}};
  CHECK(key_segment(route, "/a/x%2F+/b/y/c") == "x%2F+");
  CHECK(key_segment(route, "/a/x/b/y/c", 1) == "y");
  CHECK(key_segment(route, "/a/x/b/y/c", 2).empty());
  CHECK(found({&route, 1}, Method::kPost, "/a/x/b/y/c?d") == "route 0");
  for (const char* other : {"/a//b/y/c", "/a/x/b//c", "/a/x/b/y", "/a/x/b/y/c/", "/a/x/x/b/y/c"}) {
    CHECK(found({&route, 1}, Method::kPost, other) == "404 ");
  }
}

TEST_CASE("the redirect status depends on the method and the mode") {
  struct Case {
    Method method;
    int with_301, with_307, with_308;
  };
  for (const Case& c : std::vector<Case>{{Method::kPost, 301, 307, 308},
                                         {Method::kPut, 307, 307, 308},
                                         {Method::kDelete, 307, 307, 308},
                                         {Method::kGet, 307, 307, 307},
                                         {Method::kHead, 307, 307, 307}}) {
    const auto status = [&](RedirectMode mode) {
      return static_cast<int>(redirect_status(c.method, mode));
    };
    CHECK(status(RedirectMode::k301) == c.with_301);
    CHECK(status(RedirectMode::k307) == c.with_307);
    CHECK(status(RedirectMode::k308) == c.with_308);
  }
}

}  // namespace
}  // namespace ticketd::http
