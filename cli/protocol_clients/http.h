// HTTP/1.1 for clients: encodes requests and parses responses.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cli/protocol_clients/parsed.h"

namespace ticketd::client {

struct HttpRequest {
  std::string_view method = "GET";
  /// The path and the query of the URL.
  std::string_view target = "/";
  /// HOST:PORT of the server.
  std::string_view host{};
  /// Token for authentication. May be empty.
  std::string_view token{};
  /// Additional headers, each with its CRLF.
  std::string_view headers{};
  std::string_view body{};
};
std::string to_string(const HttpRequest& request);

/// A parsed response. Its views point into the bytes that were parsed, or into `joined`.
struct HttpAnswer {
  unsigned status = 0;
  /// The text after the status, such as "Not Found".
  std::string_view reason{};
  /// HOST:PORT from the URL in the Location header. Empty if there is none.
  std::string_view redirect{};
  std::string_view body{};
  /// Holds a body that has arrived in several chunks. Otherwise null.
  std::shared_ptr<std::string> joined{};
  bool is_chunked = false;
  /// True if the server closes the connection after this answer.
  bool close = false;
  /// True if an earlier request has already had this effect (Idempotency-Replayed).
  bool is_replayed = false;
};
/// Accepts only final responses of HTTP/1.1 whose end does not depend on closing the connection.
Parsed take_http_answer(std::string_view& input, HttpAnswer& answer);

/// The body of an answer with tickets: "42", or "40-42" if the request had a count.
struct Tickets {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  bool is_range = false;
};
/// Parses "42" or "40-42". Returns nullopt if the body is malformed, or if first > last.
std::optional<Tickets> parse_tickets(std::string_view body);

}  // namespace ticketd::client
