#include "http/answers.h"

#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/percent.h"

namespace ticketd::http {

namespace {

/// Returns the body of a 405 for "/". A common cause is a client that turned POST into GET when it
/// followed a redirect.
std::string how_to_take_a_ticket(std::string_view server) {
  // A follower redirects the request, so both commands need -L.
  const std::string url = shell_quoted(std::string(server) + "/");
  return formatted(
      "Take tickets with POST, for example:\n"
      "  curl -L -X POST {}\n"
      "If your client changed POST to GET when it followed a redirect, run the nodes with\n"
      "--redirect 307 or --redirect 308, or have the client keep the method:\n"
      "  curl -L --post301 -d '' {}\n"
      "Add the options that you need to reach the node, such as --cacert or --unix-socket.\n",
      url, url);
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
  if (path.starts_with("/timestamp")) return "Not found. Take a timestamp with POST /timestamp.";
  return "Not found. Take tickets with POST / or POST /seq/KEY; /openapi.json describes all "
         "routes.";
}

}  // namespace

std::string line(std::string_view text) { return std::string(text) + "\n"; }

std::string origin(std::string_view host, bool secure) {
  return (secure ? "https://" : "http://") + std::string(host.empty() ? "HOST:PORT" : host);
}

std::string how_to_see_more(std::string_view last, bool has_after) {
  return line(formatted("To see more, add after={}{}", query_encoded(last),
                        has_after ? " and remove the old value" : ""));
}

Response with_json(const Json& json, Response response) {
  response.body = json.text();
  response.type = ContentType::kJson;
  return response;
}

[[gnu::noinline]] Response refused(Verdict verdict, std::string message) {
  const auto status = static_cast<Status>(row_of(verdict).http_status);
  return {.status = status,
          .body = line(message),
          .wrong_token = verdict == Verdict::kWrongToken,
          .retry = status == Status::kServiceUnavailable,
          .problem = Problem{verdict, std::move(message)}};
}

[[gnu::noinline]] Response bad_request(const Error& why, Status status) {
  Response response = refused(Verdict::kInvalidRequest, why.message);
  response.status = status;
  return response;
}

[[gnu::noinline]] Response denied(const access::Refusal& refusal) {
  using access::Denial;
  if (refusal.why == Denial::kNoRight) return refused(Verdict::kForbidden, refusal.message);
  if (refusal.why == Denial::kWrongToken) return refused(Verdict::kWrongToken, refusal.message);
  return refused(Verdict::kNoToken,
                 refusal.message + ": send it as \"Authorization: Bearer TOKEN\"");
}

Response of_foreign_page() {
  return refused(
      Verdict::kCrossSite,
      "Refused: this request came from a web page that may belong to another site. Such "
      "pages can only use GET and HEAD. To allow yours, start the nodes with --web-pages SITE.");
}

Response of_rebound_page() {
  return refused(
      Verdict::kCrossSite,
      "Refused: this host name may belong to another site. Use localhost or an IP address in the "
      "browser. To allow the name, start the nodes with --access FILE or --web-pages SITE.");
}

Response not_found(std::string_view path) {
  return refused(Verdict::kNoRoute, std::string(why_not_found(path)));
}

Response slash_at_the_end() {
  return refused(Verdict::kNoRoute, "Not found. The path ends with a slash: remove it.");
}

Response method_not_allowed(std::string_view path, std::string allow, std::string_view server) {
  std::string message = formatted("Method not allowed here. Allowed: {}.", allow);
  if (path == "/timestamp") {
    message += " For example: curl -X POST " + shell_quoted(std::string(server).append(path));
  }
  Response response = refused(Verdict::kWrongMethod, std::move(message));
  response.allow = std::move(allow);
  if (path == "/" || path == "*") response.body = how_to_take_a_ticket(server);
  return response;
}

Response redirect(Status status, std::string_view leader, std::string_view target) {
  return {.status = status, .location = std::string(leader).append(target)};
}

Response see_status() { return {.status = Status::kSeeOther, .location = "status"}; }

Response see_without_slash(const Request& request) {
  const std::string_view path = request.path().substr(0, request.path_bytes - 1);
  return {.status = Status::kSeeOther,
          .location = formatted("..{}{}", path.substr(path.rfind('/')),
                                request.target.substr(request.path_bytes))};
}

Response leader_unavailable() {
  return {.status = Status::kServiceUnavailable,
          .reason = "Leader unavailable",
          .retry = true,
          .problem = Problem{Verdict::kNoLeader, "Nothing was done: no leader is available"}};
}

Response nothing_done(Verdict verdict, std::string_view why) {
  return refused(verdict, "Nothing was done: " + std::string(why));
}

Response refused(const services::Refusal& refusal) {
  Response response = refused(verdict_of(refusal), refusal.message);
  response.replayed = refusal.replayed;
  return response.retry ? nothing_done(verdict_of(refusal), refusal.message) : response;
}

Response outcome_unknown(const services::Unknown& unknown, std::string_view advice,
                         bool may_retry) {
  Response response = refused(Verdict::kOutcomeUnknown, text_of(unknown, advice));
  response.problem->may_retry = may_retry;
  return response;
}

metrics::Outcome counted_as(Status status) {
  if (status == Status::kGatewayTimeout) return metrics::Outcome::kUnknown;
  if (status >= Status::kServiceUnavailable) return metrics::Outcome::kNotDone;
  return status == Status::kConflict ? metrics::Outcome::kRefused : metrics::Outcome::kDone;
}

Response leader_without_address() {
  return nothing_done(
      Verdict::kNoLeader,
      "cannot redirect, because the leader's HTTP address is unknown. Try another node.");
}

Response refused(const RequestError& error) { return bad_request({error.message}, error.status); }

Response cut_short() {
  return bad_request({"malformed request: the connection ended in the middle of it"});
}

Response too_slow(std::chrono::milliseconds limit) {
  return bad_request({formatted("the request was not complete after {} ms", limit.count())},
                     Status::kRequestTimeout);
}

Response too_many_connections(std::size_t limit) {
  return nothing_done(Verdict::kTooManyConnections,
                      formatted("too many connections (limit: {})", limit));
}

Response no_room_to_wait() {
  return nothing_done(
      Verdict::kTooManyConnections,
      "this node has too few free connections for requests that wait. Try another node.");
}

Response not_yet_admitted() {
  return nothing_done(Verdict::kNoLeader,
                      "this node is waiting to be admitted to its cluster. Try another node.");
}

Response https_only(std::string_view host) {
  return bad_request({formatted("this port speaks HTTPS: {}/", origin(host, true))});
}

Response http_only() { return bad_request({"this port does not speak HTTPS"}); }

}  // namespace ticketd::http
