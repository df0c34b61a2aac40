#include "http/router.h"

#include <string>
#include <utility>

#include "base/check.h"
#include "http/answers.h"

namespace ticketd::http {

namespace {

constexpr std::string_view kKey = "{key}";

/// Returns the route's path up to "{key}".
std::string_view fixed_part(const Route& route) {
  return route.path.ends_with(kKey) ? route.path.substr(0, route.path.size() - kKey.size())
                                    : route.path;
}

bool matches(const Route& route, std::string_view path) {
  if (!route.path.ends_with(kKey)) {
    return route.path == path;
  }
  const std::string_view fixed = fixed_part(route);
  return path.size() > fixed.size() && path.starts_with(fixed) &&
         path.find('/', fixed.size()) == std::string_view::npos;
}

/// Returns the methods of a path, or of all paths for "*" (RFC 9110, 9.3.7). Returns an empty
/// string if there is no such path.
std::string allowed_methods(std::span<const Route> routes, std::string_view path) {
  std::string allow;
  for (const Route& route : routes) {
    const std::string_view name = method_name(route.method);
    if ((path != "*" && !matches(route, path)) || allow.find(name) != std::string::npos) {
      continue;
    }
    allow.append(allow.empty() ? "" : ", ").append(name);
    if (route.method == Method::kGet) allow.append(", HEAD");
  }
  return allow;
}

const Route* route_of(std::span<const Route> routes, const Request& request) {
  const std::string_view path = request.path();
  const Method method = request.method == Method::kHead ? Method::kGet : request.method;
  for (const Route& route : routes) {
    if (route.method == method && matches(route, path)) {
      return &route;
    }
  }
  return nullptr;
}

}  // namespace

std::string_view method_name(Method method) {
  switch (method) {
    case Method::kGet:
      return "GET";
    case Method::kHead:
      return "HEAD";
    case Method::kPost:
      return "POST";
    case Method::kPut:
      return "PUT";
    case Method::kDelete:
      return "DELETE";
    case Method::kOptions:
      return "OPTIONS";
    case Method::kOther:
      break;
  }
  UNREACHABLE("method_name() was called for Method::kOther");
}

std::variant<const Route*, Response> find_route(std::span<const Route> routes,
                                                const Request& request) {
  if (const Route* route = route_of(routes, request)) {
    return route;
  }
  const std::string_view path = request.path();
  const bool reads = request.method == Method::kGet || request.method == Method::kHead;
  if (path == "/" && reads && request.prefers_html) return see_status();
  // The target "*" is only valid for OPTIONS.
  std::string allow = path == "*" && request.method != Method::kOptions
                          ? std::string()
                          : allowed_methods(routes, path);
  if (allow.empty()) {
    return not_found(path);
  }
  return method_not_allowed(path, std::move(allow), origin(request.host, request.secure));
}

std::string_view key_segment(const Route& route, std::string_view path) {
  return route.path.ends_with(kKey) ? path.substr(fixed_part(route).size()) : std::string_view();
}

bool wants_body(std::span<const Route> routes, const Request& request) {
  const Route* route = route_of(routes, request);
  return route != nullptr && route->takes_body;
}

}  // namespace ticketd::http
