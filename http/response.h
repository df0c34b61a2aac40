// Responses, and how they are written.
#pragma once

#include <cstdint>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>

#include "http/problem.h"
#include "http/status.h"

namespace ticketd::http {

enum class ContentType : std::uint8_t {
  kText,
  /// Text that may go beyond ASCII. Without a charset, some clients assume Latin-1.
  kUtf8,
  kCsv,
  kJson,
  kProblemJson,
  kHtml,
  /// The text format of Prometheus.
  kMetrics,
};

struct Response {
  Status status = Status::kOk;
  /// Replaces the standard reason phrase. Must be a literal.
  std::string_view reason{};
  /// May be empty.
  std::string body{};
  ContentType type = ContentType::kText;
  /// Content-Security-Policy of an HTML page. Must outlive the response.
  std::string_view policy{};
  /// Values of the Location and Allow headers. A header with an empty value is omitted. The values
  /// must not contain control characters.
  std::string location{};
  std::string allow{};
  /// Set in a 401 response if the client sent an invalid token, rather than no token.
  bool wrong_token = false;
  /// True for the response to a CORS preflight that permits the page to send its request.
  bool preflight = false;
  /// Adds "Retry-After: 1". Set this if the request was not carried out and a retry may succeed.
  bool retry = false;
  /// True if the response never changes while this program runs. All other responses get
  /// Cache-Control: no-store. That includes errors, because caches may otherwise store a 404 or 405
  /// (RFC 9110, 15.1).
  bool constant = false;
  /// Adds "Idempotency-Replayed: true".
  bool replayed = false;
  /// Value of the Ticketd-Applied-Index header.
  std::optional<std::uint64_t> applied_index{};
  /// If not empty, browsers save the body as a file with this name. May be any UTF-8 text.
  std::string file_name{};
  /// True if the body is only the first part (see Reply::send_part()).
  bool is_partial = false;
  /// The size of all parts. Required for HTTP/1.0, which has no chunks: its clients would take a
  /// lost connection for the end of the body.
  std::uint64_t partial_bytes = 0;
  /// Set if the response is a refusal.
  std::optional<Problem> problem{};
};

/// The properties of a response that depend on the request's headers and method.
struct Framing {
  /// See Request::http10.
  bool http10 = false;
  /// True if the connection stays open after this response.
  bool persistent = false;
  /// True for a HEAD request: write the headers that describe the body, but not the body.
  bool without_body = false;
  /// True if the client wants a refusal as application/problem+json.
  bool wants_problem = false;
  /// True if the request has an Idempotency-Key, so that a 504 may invite a retry.
  bool has_idempotency_key = false;
  /// For a browser that opens a link, the number of slashes in the path. It gets a refusal as a
  /// page, whose links are relative. 0 for all other requests.
  std::uint16_t page_depth = 0;
  /// Origin of the web page that sent the request, if --web-pages lists that origin. The response
  /// then gets CORS headers, so that the page can read it. Must outlive the response.
  std::string_view site{};
};

/// Interim answer to `Expect: 100-continue`.
inline constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

/// Writes responses, always as HTTP/1.1, and with a Content-Length or in chunks.
class ResponseWriter {
 public:
  /// `server` is the value of the Server header.
  explicit ResponseWriter(std::string_view server);

  /// Sets the time for the Date header, in seconds since 1970. Cheap if the second has not changed.
  void set_time(std::time_t now);

  /// Writes a 200 with the number as body. It has no Cache-Control, so use it only for methods such
  /// as POST, whose responses are not cached by default (RFC 9110, 9.3.3).
  void write_ticket(std::string& out, std::uint64_t number, Framing framing) const;
  void write(std::string& out, const Response& response, Framing framing) const;
  /// Continues a partial response.
  static void write_part(std::string& bytes, std::string_view part, bool is_last, Framing framing);

 private:
  std::string server_;
  std::time_t time_ = -1;
  /// The preformatted Server and Date headers, which every response contains.
  std::string common_;
};

}  // namespace ticketd::http
