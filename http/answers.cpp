#include "http/answers.h"

#include <utility>

#include "base/text/escaped.h"
#include "base/text/percent.h"

namespace ticketd::http {

namespace {

/// Returns the body of a 405 for "/". A common cause is a client that turned POST into GET when it
/// followed a redirect.
std::string how_to_take_a_ticket(std::string_view server) {
  // A follower redirects the request, so both commands need -L.
  const std::string url = shell_quoted(std::string(server) + "/");
  return "Take tickets with POST, for example:\n"
         "  curl -L -X POST " +
         url +
         "\n"
         "If your client changed POST to GET when it followed a redirect, run the nodes with\n"
         "--redirect 307 or --redirect 308, or have the client keep the method:\n"
         "  curl -L --post301 -d '' " +
         url +
         "\n"
         "Add the options that you need to reach the node, such as --cacert or --unix-socket.\n";
}

/// Recommends %2F only for a slash inside a key. Encoding any other would start a new sequence.
std::string_view why_not_found(std::string_view path) {
  if (path.find("//") != std::string_view::npos) {
    return "Not found. The path has two slashes in a row: remove one, or add the missing part.";
  }
  if (path.starts_with("/seq/") || path.starts_with("/lock/")) {
    return "A key must be a single path segment, with nothing after it. If the slash is part of "
           "the key, encode it as %2F.";
  }
  if (path.starts_with("/series/")) {
    return "Not found. Take a number with PUT /series/NAME/refs/REFERENCE. If a slash is part of "
           "the name or the reference, encode it as %2F.";
  }
  return "Not found. Take tickets with POST / or POST /seq/KEY; /openapi.json describes all "
         "routes.";
}

}  // namespace

std::string line(std::string_view text) { return std::string(text) + "\n"; }

std::string origin(std::string_view host, bool secure) {
  return (secure ? "https://" : "http://") + std::string(host.empty() ? "HOST:PORT" : host);
}

std::string how_to_see_more(std::string_view last, bool has_after) {
  return line("To see more, add after=" + query_encoded(last) +
              (has_after ? " and remove the old value" : ""));
}

[[gnu::noinline]] Response bad_request(const Error& why) {
  return {.status = Status::kBadRequest, .body = line(why.message)};
}

[[gnu::noinline]] Response denied(const access::Refusal& refusal) {
  using access::Denial;
  const bool needs_token = refusal.why == Denial::kNoToken;
  return {.status = refusal.why == Denial::kNoRight ? Status::kForbidden : Status::kUnauthorized,
          .body = line(refusal.message +
                       (needs_token ? ": send it as \"Authorization: Bearer TOKEN\"" : "")),
          .wrong_token = refusal.why == Denial::kWrongToken};
}

Response of_foreign_page() {
  return {.status = Status::kForbidden,
          .body = line(
              "Refused: this request came from a web page that may belong to another site. Such "
              "pages can only use GET and HEAD. To allow yours, start the nodes with --web-pages "
              "SITE.")};
}

Response not_found(std::string_view path) {
  return {.status = Status::kNotFound, .body = line(why_not_found(path))};
}

Response slash_at_the_end() {
  return {.status = Status::kNotFound,
          .body = line("Not found. The path ends with a slash: remove it.")};
}

Response method_not_allowed(std::string_view path, std::string allow, std::string_view server) {
  Response response{.status = Status::kMethodNotAllowed, .allow = std::move(allow)};
  response.body = path == "/" || path == "*"
                      ? how_to_take_a_ticket(server)
                      : line("Method not allowed here. Allowed: " + response.allow + ".");
  return response;
}

Response redirect(Status status, std::string_view leader, std::string_view target) {
  return {.status = status, .location = std::string(leader).append(target)};
}

Response see_status() { return {.status = Status::kSeeOther, .location = "status"}; }

Response leader_unavailable() {
  return {.status = Status::kServiceUnavailable, .reason = "Leader unavailable", .retry = true};
}

Response nothing_done(std::string_view why) {
  return {.status = Status::kServiceUnavailable,
          .body = line("Nothing was done: " + std::string(why)),
          .retry = true};
}

Response refused(const services::Refusal& refusal) {
  using services::Reason;
  const auto with = [&refusal](Status status) -> Response {
    return {.status = status, .body = line(refusal.message), .replayed = refusal.replayed};
  };
  if (refusal.why == Reason::kNoSpace) return with(Status::kInsufficientStorage);
  if (refusal.why == Reason::kKeyReused) return with(Status::kUnprocessableContent);
  if (refusal.why == Reason::kForbidden) return with(Status::kForbidden);
  const bool conflicts = refusal.why == Reason::kOverflow || refusal.why == Reason::kBehind;
  return conflicts ? with(Status::kConflict) : nothing_done(refusal.message);
}

Response outcome_unknown(const services::Unknown& unknown, std::string_view advice) {
  return {.status = Status::kGatewayTimeout,
          .body = line("outcome unknown: " + unknown.message +
                       ". The request may still take effect. " + std::string(advice))};
}

metrics::Outcome counted_as(Status status) {
  switch (status) {
    case Status::kConflict:
      return metrics::Outcome::kRefused;
    case Status::kServiceUnavailable:
    case Status::kInsufficientStorage:
      return metrics::Outcome::kNotDone;
    case Status::kGatewayTimeout:
      return metrics::Outcome::kUnknown;
    default:
      return metrics::Outcome::kDone;
  }
}

Response leader_without_address() {
  return nothing_done(
      "cannot redirect, because the leader's HTTP address is unknown. Try another node.");
}

Response refused(const RequestError& error) {
  return {.status = error.status, .body = line(error.message)};
}

Response cut_short() {
  return {.status = Status::kBadRequest,
          .body = line("malformed request: the connection ended in the middle of it")};
}

Response too_slow(std::chrono::milliseconds limit) {
  return {
      .status = Status::kRequestTimeout,
      .body = line("the request was not complete after " + std::to_string(limit.count()) + " ms")};
}

Response too_many_connections(std::size_t limit) {
  return nothing_done("too many connections (limit: " + std::to_string(limit) + ")");
}

Response no_room_to_wait() {
  return nothing_done(
      "this node has too few free connections for requests that wait. Try another node.");
}

Response not_yet_admitted() {
  return nothing_done("this node is waiting to be admitted to its cluster. Try another node.");
}

Response https_only(std::string_view host) {
  return {.status = Status::kBadRequest,
          .body = line("this port speaks HTTPS: " + origin(host, true) + "/")};
}

Response http_only() {
  return {.status = Status::kBadRequest, .body = line("this port does not speak HTTPS")};
}

}  // namespace ticketd::http
