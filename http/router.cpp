#include "http/router.h"

#include <string>
#include <utility>

#include "base/check.h"
#include "http/answers.h"

namespace ticketd::http {

namespace {

/// Removes the first segment from `path`, and returns it with the slash before it.
std::string_view take_segment(std::string_view& path) {
  const std::string_view segment = path.substr(0, path.find('/', 1));
  path.remove_prefix(segment.size());
  return segment;
}

bool is_path_parameter(std::string_view segment) { return segment.starts_with("/{"); }

bool matches(const Route& route, std::string_view path) {
  for (std::string_view pattern = route.path; !pattern.empty();) {
    const std::string_view wanted = take_segment(pattern);
    const std::string_view given = take_segment(path);
    if (is_path_parameter(wanted) ? given.size() < 2 : given != wanted) return false;
  }
  return path.empty();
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

std::string_view key_segment(const Route& route, std::string_view path, int skipped) {
  for (std::string_view pattern = route.path; !pattern.empty();) {
    const std::string_view given = take_segment(path);
    if (is_path_parameter(take_segment(pattern)) && skipped-- == 0) return given.substr(1);
  }
  return {};
}

bool wants_body(std::span<const Route> routes, const Request& request) {
  const Route* route = route_of(routes, request);
  return route != nullptr && route->takes_body;
}

}  // namespace ticketd::http
