#include "cli/protocol_clients/http.h"

#include <algorithm>
#include <cstddef>

namespace ticketd::client {

namespace {

constexpr std::string_view kLineEnd = "\r\n", kVersion = "HTTP/1.1 ";
constexpr unsigned kNoContent = 204, kNotModified = 304;

/// Returns HOST:PORT of a URL, or an empty string if the URL has no host.
std::string_view host_of(std::string_view url) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!url.starts_with(scheme)) continue;
    url.remove_prefix(scheme.size());
    return url.substr(0, url.find('/'));
  }
  return {};
}

using Length = std::optional<std::uint64_t>;

bool read_header(std::string_view line, HttpAnswer& answer, Length& body_bytes) {
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos) return false;
  const std::string_view name = line.substr(0, colon);
  std::string_view value = line.substr(colon + 1);
  value.remove_prefix(std::min(value.size(), value.find_first_not_of(' ')));
  if (equals_ignoring_case(name, "Content-Length")) {
    if (body_bytes) return false;
    body_bytes = whole_number<std::uint64_t>(value);
    return body_bytes && *body_bytes <= kTextBytesMax;
  }
  if (equals_ignoring_case(name, "Transfer-Encoding")) {
    answer.is_chunked = equals_ignoring_case(value, "chunked");
    return answer.is_chunked;
  }
  if (equals_ignoring_case(name, "Location")) {
    answer.redirect = host_of(value);
  } else if (equals_ignoring_case(name, "Connection")) {
    answer.close = equals_ignoring_case(value, "close");
  } else if (equals_ignoring_case(name, "Idempotency-Replayed")) {
    answer.is_replayed = value == "true";
  }
  return true;
}

/// Parses the status line and the headers, each with its CRLF.
bool read_head(std::string_view text, HttpAnswer& answer, Length& body_bytes) {
  std::size_t end = text.find(kLineEnd);
  answer.status_line = text.substr(kVersion.size(), end - kVersion.size());
  answer.status = whole_number<unsigned>(answer.status_line.substr(0, 3)).value_or(0);
  for (text.remove_prefix(end + kLineEnd.size()); !text.empty();
       text.remove_prefix(end + kLineEnd.size())) {
    end = text.find(kLineEnd);
    if (!read_header(text.substr(0, end), answer, body_bytes)) return false;
  }
  const bool has_end = body_bytes || answer.is_chunked || answer.status == kNoContent ||
                       answer.status == kNotModified;
  return answer.status >= 200 && has_end;
}

/// Determines the number of bytes that a chunked body takes up in `input`, including the empty line
/// at its end.
Parsed measure_chunks(std::string_view input, std::uint64_t& bytes) {
  std::string_view rest = input;
  while (true) {
    const std::size_t end = rest.find(kLineEnd);
    if (end == std::string_view::npos) return Parsed::kNeedMore;
    const std::string_view digits = rest.substr(0, std::min(end, rest.find(';')));
    const auto size = whole_number<std::uint64_t, 16>(digits);
    if (!size || *size > kTextBytesMax) return Parsed::kMalformed;
    const std::size_t step = end + kLineEnd.size() + static_cast<std::size_t>(*size);
    if (rest.size() < step + kLineEnd.size()) return Parsed::kNeedMore;
    if (rest.substr(step, kLineEnd.size()) != kLineEnd) return Parsed::kMalformed;
    rest.remove_prefix(step + kLineEnd.size());
    bytes = input.size() - rest.size();
    if (*size == 0) return Parsed::kWhole;
  }
}

}  // namespace

std::string to_string(const HttpRequest& request) {
  std::string text;
  const auto add = [&text](const auto&... parts) { (text.append(parts), ...); };
  add(request.method, " ", request.target, " HTTP/1.1\r\nHost: ", request.host, kLineEnd);
  if (!request.token.empty()) add("Authorization: Bearer ", request.token, kLineEnd);
  if (!request.body.empty() || request.method == "POST" || request.method == "PUT") {
    add("Content-Length: ", std::to_string(request.body.size()), kLineEnd);
  }
  add(request.headers, kLineEnd, request.body);
  return text;
}

Parsed take_http_answer(std::string_view& input, HttpAnswer& answer) {
  const std::string_view begin = input.substr(0, kVersion.size());
  if (begin != kVersion.substr(0, begin.size())) return Parsed::kMalformed;
  const std::size_t blank = input.find("\r\n\r\n");
  if (blank == std::string_view::npos) return Parsed::kNeedMore;
  answer = {};
  Length length;
  if (!read_head(input.substr(0, blank + kLineEnd.size()), answer, length)) {
    return Parsed::kMalformed;
  }
  const std::string_view rest = input.substr(blank + 2 * kLineEnd.size());
  std::uint64_t body_bytes = length.value_or(0);
  if (answer.is_chunked) {
    const Parsed measured = measure_chunks(rest, body_bytes);
    if (measured != Parsed::kWhole) return measured;
  }
  if (rest.size() < body_bytes) return Parsed::kNeedMore;
  answer.body = rest.substr(0, static_cast<std::size_t>(body_bytes));
  input = rest.substr(answer.body.size());
  return Parsed::kWhole;
}

std::optional<Tickets> parse_tickets(std::string_view body) {
  const std::size_t dash = body.find('-');
  const bool is_range = dash != std::string_view::npos;
  const auto first = whole_number<std::uint64_t>(body.substr(0, dash));
  const auto last = is_range ? whole_number<std::uint64_t>(body.substr(dash + 1)) : first;
  if (!first || !last || *last < *first) return std::nullopt;
  return Tickets{*first, *last, is_range};
}

}  // namespace ticketd::client
