#include "http/response.h"

#include <array>
#include <charconv>

#include "base/check.h"
#include "base/text/format.h"
#include "base/text/percent.h"
#include "base/text/times.h"

namespace ticketd::http {

namespace {

void write_header(std::string& out, std::string_view name, std::string_view value) {
  out.append(name).append(": ").append(value).append("\r\n");
}

/// Writes the Connection header, and the CORS headers that let a web page read the answer.
void write_framing(std::string& out, Framing framing) {
  if (!framing.persistent) {
    out.append("Connection: close\r\n");
  } else if (framing.http10) {
    out.append("Connection: keep-alive\r\n");
  }
  if (framing.site.empty()) return;
  write_header(out, "Access-Control-Allow-Origin", framing.site);
  out.append(
      "Access-Control-Allow-Credentials: true\r\n"
      "Access-Control-Expose-Headers: Idempotency-Replayed, Retry-After, Ticketd-Applied-Index, "
      "Ticketd-Error\r\n"
      "Vary: Origin\r\n");
}

std::string_view media_type(ContentType type) {
  switch (type) {
    case ContentType::kText:
      return "text/plain";
    case ContentType::kUtf8:
      return "text/plain; charset=utf-8";
    case ContentType::kCsv:
      return "text/csv; charset=utf-8";
    case ContentType::kJson:
      return "application/json";
    case ContentType::kProblemJson:
      return "application/problem+json";
    case ContentType::kHtml:
      return "text/html; charset=utf-8";
    case ContentType::kMetrics:
      return "text/plain; version=0.0.4; charset=utf-8";
  }
  UNREACHABLE("unknown content type");
}

/// Returns the value of Content-Disposition (RFC 6266), with the name in ASCII and in UTF-8.
std::string attachment(std::string name) {
  constexpr std::string_view kUnsafe = "\"%*/:;<>?\\|\x7f";
  for (char& byte : name) {
    const bool is_control = static_cast<unsigned char>(byte) < ' ';
    if (is_control || kUnsafe.find(byte) != std::string_view::npos) byte = '_';
  }
  std::string ascii = name;
  for (char& byte : ascii) {
    if (static_cast<unsigned char>(byte) >= 0x80) byte = '_';
  }
  return formatted("attachment; filename=\"{}\"{}", ascii,
                   ascii == name ? "" : "; filename*=UTF-8''" + query_encoded(name));
}

}  // namespace

std::string_view reason_phrase(Status status) {
  switch (status) {
    case Status::kOk:
      return "OK";
    case Status::kMovedPermanently:
      return "Moved Permanently";
    case Status::kSeeOther:
      return "See Other";
    case Status::kTemporaryRedirect:
      return "Temporary Redirect";
    case Status::kPermanentRedirect:
      return "Permanent Redirect";
    case Status::kBadRequest:
      return "Bad Request";
    case Status::kUnauthorized:
      return "Unauthorized";
    case Status::kForbidden:
      return "Forbidden";
    case Status::kNotFound:
      return "Not Found";
    case Status::kMethodNotAllowed:
      return "Method Not Allowed";
    case Status::kRequestTimeout:
      return "Request Timeout";
    case Status::kConflict:
      return "Conflict";
    case Status::kGone:
      return "Gone";
    case Status::kContentTooLarge:
      return "Content Too Large";
    case Status::kUnsupportedMediaType:
      return "Unsupported Media Type";
    case Status::kExpectationFailed:
      return "Expectation Failed";
    case Status::kUnprocessableContent:
      return "Unprocessable Content";
    case Status::kHeadersTooLarge:
      return "Request Header Fields Too Large";
    case Status::kNotImplemented:
      return "Not Implemented";
    case Status::kServiceUnavailable:
      return "Service Unavailable";
    case Status::kGatewayTimeout:
      return "Gateway Timeout";
    case Status::kVersionNotSupported:
      return "HTTP Version Not Supported";
    case Status::kInsufficientStorage:
      return "Insufficient Storage";
  }
  UNREACHABLE("a status without a reason phrase");
}

ResponseWriter::ResponseWriter(std::string_view server) : server_(server) {
  set_time(0);
}

void ResponseWriter::set_time(std::time_t now) {
  if (now == time_) {
    return;
  }
  time_ = now;
  const std::string date =
      utc_as("%a, %d %b %Y %T GMT", std::chrono::sys_seconds(std::chrono::seconds(now)));
  common_ = "Server: " + server_ + "\r\nDate: " + date + "\r\n";
}

[[gnu::flatten]] void ResponseWriter::write_ticket(std::string& out, std::uint64_t number,
                                                   Framing framing) const {
  const std::string body = std::to_string(number);
  out.append("HTTP/1.1 200 OK\r\n").append(common_);
  write_framing(out, framing);
  out.append("Content-Type: text/plain\r\nContent-Length: ");
  out.append(std::to_string(body.size())).append("\r\n\r\n");
  if (!framing.without_body) {
    out.append(body);
  }
}

void ResponseWriter::write(std::string& out, const Response& response, Framing framing) const {
  const std::string_view reason =
      response.reason.empty() ? reason_phrase(response.status) : response.reason;
  out.append("HTTP/1.1 ").append(std::to_string(static_cast<std::uint64_t>(response.status)));
  out.append(" ").append(reason).append("\r\n").append(common_);
  write_framing(out, framing);
  if (!response.location.empty()) {
    write_header(out, "Location", response.location);
  }
  if (!response.allow.empty()) {
    write_header(out, "Allow", response.allow);
  }
  if (response.status == Status::kUnauthorized) {
    // Send one header per scheme, because browsers ignore a second scheme after a comma.
    write_header(out, "WWW-Authenticate",
                 response.wrong_token ? "Bearer realm=\"ticketd\", error=\"invalid_token\""
                                       : "Bearer realm=\"ticketd\"");
    write_header(out, "WWW-Authenticate", "Basic realm=\"ticketd\"");
  }
  if (response.problem) {
    write_header(out, "Ticketd-Error", name_of(response.problem->verdict));
  }
  if (response.retry) {
    write_header(out, "Retry-After", "1");
  }
  if (!response.constant) {
    write_header(out, "Cache-Control", "no-store");
  } else if (framing.site.empty()) {
    // Keep caches from serving this response to a page in --web-pages, which needs CORS headers.
    write_header(out, "Vary", "Origin");
  }
  if (response.preflight) {
    // Allow every method and header of the API, regardless of the path. A page that uses the wrong
    // method then gets a 405 that it can read, instead of an opaque CORS error.
    out.append(
        "Access-Control-Allow-Methods: GET, HEAD, POST, PUT, DELETE\r\n"
        "Access-Control-Allow-Headers: Authorization, Content-Type, Idempotency-Key\r\n"
        "Access-Control-Allow-Private-Network: true\r\n"
        "Access-Control-Max-Age: 7200\r\n");
  }
  if (response.replayed) {
    write_header(out, "Idempotency-Replayed", "true");
  }
  if (response.applied_index) {
    write_header(out, "Ticketd-Applied-Index", std::to_string(*response.applied_index));
  }
  if (response.type == ContentType::kHtml) {
    write_header(out, "Content-Security-Policy", response.policy);
    write_header(out, "X-Content-Type-Options", "nosniff");
    write_header(out, "Referrer-Policy", "no-referrer");
  }
  if (!response.body.empty()) {
    write_header(out, "Content-Type", media_type(response.type));
  }
  if (!response.file_name.empty()) {
    write_header(out, "Content-Disposition", attachment(response.file_name));
  }
  if (response.is_partial) {
    ENSURE(!framing.http10 || response.partial_bytes > 0);
    framing.http10 ? write_header(out, "Content-Length", std::to_string(response.partial_bytes))
                   : write_header(out, "Transfer-Encoding", "chunked");
    out.append("\r\n");
    if (!framing.without_body) write_part(out, response.body, false, framing);
    return;
  }
  write_header(out, "Content-Length", std::to_string(response.body.size()));
  out.append("\r\n");
  if (!framing.without_body) {
    out.append(response.body);
  }
}

void ResponseWriter::write_part(std::string& bytes, std::string_view part, bool is_last,
                                Framing framing) {
  if (framing.http10) {
    bytes.append(part);
    return;
  }
  if (!part.empty()) {  // an empty chunk would end the body
    std::array<char, 16> size;
    bytes.append(size.data(), std::to_chars(size.begin(), size.end(), part.size(), 16).ptr);
    bytes.append("\r\n").append(part).append("\r\n");
  }
  if (is_last) bytes.append("0\r\n\r\n");
}

}  // namespace ticketd::http
