// Maps methods and paths to their handlers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include "base/metrics/requests.h"
#include "base/permission.h"
#include "http/request.h"
#include "http/response.h"

namespace ticketd::http {

class Exchange;

/// The handler for one method of one path. Each service defines a table of routes (tickets.h).
struct Route {
  /// A path template as in OpenAPI. A parameter such as "{key}" matches any non-empty segment.
  std::string_view path;
  /// kGet also handles HEAD.
  Method method = Method::kPost;
  /// Answers a request, immediately or later.
  std::function<void(Exchange&)> answer;
  /// If true, a client with the permission `needs` may send MessageLimits::batch_bytes.
  bool takes_batch = false;
  /// The permission that is checked before `answer` parses anything. It applies to the name at the
  /// path's first parameter, or to the empty name if there is none.
  std::optional<access::Permission> needs{};
  /// A permission that is accepted instead of `needs`.
  std::optional<access::Permission> or_needs{};
  /// True if the names are in the query or the body. Then `needs` refuses only clients that have
  /// the permission for no name at all, and `answer` must check the names.
  bool has_names_in_parameters = false;
  /// The operation under which the metrics count a request that lacks the permission.
  const metrics::Operation* counted = nullptr;
  /// Optional. May rewrite the response to a request that lacks the permission.
  void (*advise_refused)(const Exchange& exchange, Response& refusal) = nullptr;
  /// If true, this route works even while the node refuses other requests.
  bool is_essential = false;
  /// True if the route is only for people, so that any client counts as a browser in find_route().
  bool is_page = false;
  /// The service's own operations that `answer` counts. The metrics list them from the start.
  std::vector<const metrics::Operation*> operations{};
  /// Length of `path` up to its first parameter. Do not set this.
  std::size_t prefix_bytes = std::min(path.find('{'), path.size());
};

/// Returns the method's name as it appears in a request line. Requires a method other than kOther.
std::string_view method_name(Method method);

/// Returns the element of `routes` that matches the request. If none matches, returns a 404 or 405
/// response. A browser is redirected instead: from "/" to the status page, and from a path with an
/// extra slash at its end to the path without it. Every node calls this before it redirects to the
/// leader, so invalid requests fail immediately.
std::variant<const Route*, Response> find_route(std::span<const Route> routes,
                                                const Request& request);

/// Returns the segment at the route's first parameter, or after skipping `skipped` of them. The
/// segment is as sent, or empty if there is no such parameter. `path` must match the route.
std::string_view key_segment(const Route& route, std::string_view path, int skipped = 0);

}  // namespace ticketd::http
