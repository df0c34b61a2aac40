// Responses that do not depend on a service, mostly errors as text/plain. Keep the texts consistent
// with docs/reference/http.md.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <variant>

#include "base/metrics/requests.h"
#include "base/result.h"
#include "http/request.h"
#include "http/response.h"
#include "net/access/principal.h"
#include "services/answer.h"

namespace ticketd::http {

/// Returns `text` with a newline.
std::string line(std::string_view text);
/// Returns the URL of `host`, with https if `secure` is set. If `host` is empty, the URL contains
/// the placeholder HOST:PORT.
std::string origin(std::string_view host, bool secure);
/// Returns the last line of a page that ends with the name `last`. `has_after` is true if the
/// request has the parameter `after`, which must not be repeated.
std::string how_to_see_more(std::string_view last, bool has_after);

/// Returns the response with `json` as its body.
Response with_json(const Json& json, Response response = {});
/// Returns a refusal with the verdict's status, and the message as a line of text.
Response refused(Verdict verdict, std::string message);
/// Returns the refusal of an invalid request, with `why` as its body.
Response bad_request(const Error& why, Status status = Status::kBadRequest);
/// Returns 401 if a different token may help, otherwise 403.
Response denied(const access::Refusal& refusal);
/// Returns the 403 response to a cross-site request from a web page (CSRF).
Response of_foreign_page();
/// Returns the 403 response to a browser that may have been led here by DNS rebinding.
Response of_rebound_page();
Response not_found(std::string_view path);
/// Returns the 404 response to a request that would have a route without its last slash.
Response slash_at_the_end();
/// Returns a 405 response. `allow` is the value of the Allow header. `server` is the URL at which
/// the client reached this server.
Response method_not_allowed(std::string_view path, std::string allow, std::string_view server);
/// Returns a redirect (301, 307 or 308) to the same path and query on the node `leader`.
Response redirect(Status status, std::string_view leader, std::string_view target);
/// Returns a 303 redirect to the status page. The URL is relative, so it works behind a proxy.
Response see_status();
/// Returns a relative 303 redirect to the request's path without the slash at its end.
Response see_without_slash(const Request& request);
/// Returns a 503 response with the reason phrase "Leader unavailable" and no body.
Response leader_unavailable();
/// Returns the 503 response for when the leader has no HTTP address to redirect to.
Response leader_without_address();
/// Returns a 503 response for a request that had no effect and may be retried.
Response nothing_done(Verdict verdict, std::string_view why);
/// Returns the response to a request that a service has refused.
Response refused(const services::Refusal& refusal);
/// Returns a 504 response. `advice` is a sentence that says how to repeat the request safely.
Response outcome_unknown(const services::Unknown& unknown, std::string_view advice,
                         bool may_retry);
/// Returns `format(outcome)`, or one of the two responses above.
template <class Outcome, class Format>
Response response_to(const services::Answer<Outcome>& answer, Format format,
                     std::string_view advice, bool may_retry) {
  if (const auto* outcome = std::get_if<Outcome>(&answer)) return format(*outcome);
  if (const auto* refusal = std::get_if<services::Refusal>(&answer)) return refused(*refusal);
  return outcome_unknown(std::get<services::Unknown>(answer), advice, may_retry);
}
/// Returns how the metrics count the response to a service's answer.
metrics::Outcome counted_as(Status status);

// --- Errors after which the connection is closed -------------------------------------------------

/// The response to a request that the parser has rejected.
Response refused(const RequestError& error);
/// Returns the 400 response for a client that closed its connection in the middle of a request.
Response cut_short();
/// Returns the 408 response for a request that did not arrive completely within `limit`.
Response too_slow(std::chrono::milliseconds limit);
/// Returns the 503 response for when `limit` connections are already open.
Response too_many_connections(std::size_t limit);
Response no_room_to_wait();
/// Returns the 503 response of a node that is still waiting to join its cluster.
Response not_yet_admitted();
/// Returns the 400 response to plain HTTP on a TLS port. `host` is the request's Host header.
Response https_only(std::string_view host);
/// Returns the 400 response for a client that starts a TLS handshake on a plain HTTP port. The
/// response is plain text, so a TLS client cannot read it.
Response http_only();

}  // namespace ticketd::http
