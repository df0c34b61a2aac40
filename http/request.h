// A parsed request, or the reason why it was rejected.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "http/parser/accept.h"
#include "http/status.h"

namespace ticketd::http {

/// The methods that the server distinguishes. All others are kOther.
enum class Method : std::uint8_t { kGet, kHead, kPost, kPut, kDelete, kOptions, kOther };
/// Indexed by Method. The position after the last name is kOther.
inline constexpr std::string_view kMethodNames[] = {"GET", "HEAD",   "POST",
                                                    "PUT", "DELETE", "OPTIONS"};
static_assert(std::size(kMethodNames) == static_cast<std::size_t>(Method::kOther));

/// A complete and well-formed request. The views are valid until the next call of Parser::next().
struct Request {
  Method method = Method::kOther;
  /// True for HTTP/1.0. To keep such a connection open, the response must include the header
  /// "Connection: keep-alive".
  bool http10 = false;
  /// True if the client may send another request on this connection.
  bool persistent = false;
  /// Either "*", or the path and query as sent, starting with '/'. Visible ASCII without '#'.
  std::string_view target{};
  /// Length of `target` without its query. set_target() keeps it up to date.
  std::size_t path_bytes = std::min(target.find('?'), target.size());
  /// HOST or HOST:PORT as sent. May be empty. Contains no control characters, spaces or '/'.
  std::string_view host{};
  /// True if the request arrived over TLS.
  bool secure = false;
  /// See CrossSiteCheck::is_cross_site().
  bool of_foreign_page = false;
  /// See CrossSiteCheck::may_be_rebound().
  bool may_be_rebound = false;
  Accept accept{};
  /// True if the body is a form or has no content type.
  bool form = true;
  /// Number of Idempotency-Key headers, and the value of the last one as sent.
  std::size_t idempotency_keys = 0;
  std::string_view idempotency_key{};
  /// The value of the last Authorization header.
  std::string_view authorization{};
  /// See CrossSiteCheck::origin().
  std::string_view origin{};
  std::string_view body{};

  void set_target(std::string_view text) {
    target = text;
    path_bytes = std::min(text.find('?'), text.size());
  }
  /// Returns true if a route that offers plain text and JSON should respond with JSON.
  bool prefers_json() const { return accept.prefers(Media::kJson, Media::kText); }
  /// The target without its query.
  std::string_view path() const { return target.substr(0, path_bytes); }
  /// The part after the '?'.
  std::string_view query() const { return target.substr(std::min(path_bytes + 1, target.size())); }
};

/// Why a request was rejected: the status and text of the response. Close the connection
/// afterwards, because the start of the next request is unknown.
struct RequestError {
  Status status = Status::kBadRequest;
  std::string message;
  /// See Request::origin. Empty if the request was rejected before that header was parsed.
  std::string_view origin{};
};

}  // namespace ticketd::http
