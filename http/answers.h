// Responses that do not depend on a service, mostly errors as text/plain. Keep the texts consistent
// with docs/http-api.md.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "access/principal.h"
#include "base/result.h"
#include "http/request.h"
#include "http/response.h"

namespace ticketd::http {

/// Returns `text` with a newline.
std::string line(std::string_view text);
/// Returns the URL of `host`, with https if `secure` is set. If `host` is empty, the URL contains
/// the placeholder HOST:PORT.
std::string origin(std::string_view host, bool secure);

/// 400 with the reason.
Response bad_request(const Error& why);
/// Returns 401 if a different token may help, otherwise 403.
Response denied(const access::Refusal& refusal);
/// 403 for a cross-site request from a web page (CSRF). GET and HEAD are exempt.
Response of_foreign_page();
/// 404.
Response not_found(std::string_view path);
/// 405. `allow` is the value of the Allow header. `server` is the URL at which the client reached
/// this server.
Response method_not_allowed(std::string_view path, std::string allow, std::string_view server);
/// 301, 307 or 308. Redirects to the same path and query on the node `leader`.
Response redirect(Status status, std::string_view leader, std::string_view target);
/// 303 to the status page. The location is relative, so it also works behind a proxy.
Response see_status();
/// 503 with the reason phrase "Leader unavailable" and no body.
Response leader_unavailable();
/// 503, because the leader has no HTTP address.
Response leader_without_address();
/// 503 with the reason why nothing was done. The client may retry.
Response nothing_done(std::string_view why);

// --- Errors after which the connection is closed -------------------------------------------------

/// The response to a request that the parser has rejected.
Response refused(const RequestError& error);
/// 400, because the client closed its side in the middle of a request.
Response cut_short();
/// 408, because the request was not complete after `limit`.
Response too_slow(std::chrono::milliseconds limit);
/// 503, because `limit` connections are open already.
Response too_many_connections(std::size_t limit);
/// 503, while the node is waiting to join.
Response not_yet_admitted();
/// 400, for clients that use plain text on a TLS port. `host` is the Host header of the request.
Response https_only(std::string_view host);
/// 400, for clients that use TLS on a plain-text port. Such clients cannot read the response.
Response http_only();

}  // namespace ticketd::http
