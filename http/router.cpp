#include "http/router.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "http/answers.h"

namespace ticketd::http {

namespace {

/// Returns the position of the next slash from `at` on, or the size of `path`.
std::size_t end_of_segment(std::string_view path, std::size_t at) {
  return std::min(path.find('/', at), path.size());
}

bool matches(const Route& route, std::string_view path) {
  const std::string_view pattern = route.path;
  std::size_t wanted = route.prefix_bytes;
  if (wanted == pattern.size()) return path == pattern;
  if (!path.starts_with(pattern.substr(0, wanted))) return false;
  std::size_t given = wanted;
  while (wanted < pattern.size() && given < path.size()) {
    if (pattern[wanted] == '{' && path[given] != '/') {
      wanted = end_of_segment(pattern, wanted);
      given = end_of_segment(path, given);
    } else if (pattern[wanted++] != path[given++]) {
      return false;
    }
  }
  return wanted == pattern.size() && given == path.size();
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

[[gnu::flatten]] const Route* route_of(std::span<const Route> routes, Method method,
                                       std::string_view path) {
  if (method == Method::kHead) method = Method::kGet;
  for (const Route& route : routes) {
    if (route.method == method && matches(route, path)) {
      return &route;
    }
  }
  return nullptr;
}

[[gnu::noinline]] Response without_route(std::span<const Route> routes, const Request& request) {
  const std::string_view path = request.path();
  const bool reads = request.method == Method::kGet || request.method == Method::kHead;
  if (path == "/" && reads && request.accept.prefers_html()) return see_status();
  // The target "*" is only valid for OPTIONS.
  std::string allow = path == "*" && request.method != Method::kOptions
                          ? std::string()
                          : allowed_methods(routes, path);
  if (allow.empty()) {
    const Route* meant = path.ends_with('/') && !path.ends_with("//")
                             ? route_of(routes, request.method, path.substr(0, path.size() - 1))
                             : nullptr;
    if (meant == nullptr) return not_found(path);
    const bool is_browser = meant->is_page || request.accept.is_navigation();
    return reads && is_browser ? see_without_slash(request) : slash_at_the_end();
  }
  return method_not_allowed(path, std::move(allow), origin(request.host, request.secure));
}

}  // namespace

std::string_view method_name(Method method) {
  ENSURE(method != Method::kOther);
  return kMethodNames[static_cast<std::size_t>(method)];
}

std::variant<const Route*, Response> find_route(std::span<const Route> routes,
                                                const Request& request) {
  if (const Route* route = route_of(routes, request.method, request.path())) {
    return route;
  }
  return without_route(routes, request);
}

[[gnu::flatten]] std::string_view key_segment(const Route& route, std::string_view path,
                                              int skipped) {
  std::string_view pattern = route.path;
  // The path equals the pattern up to the next parameter.
  for (std::size_t begin = route.prefix_bytes; begin < pattern.size(); begin = pattern.find('{')) {
    const std::size_t end = end_of_segment(path, begin);
    if (skipped-- == 0) return path.substr(begin, end - begin);
    pattern.remove_prefix(end_of_segment(pattern, begin));
    path.remove_prefix(end);
  }
  return {};
}

}  // namespace ticketd::http
