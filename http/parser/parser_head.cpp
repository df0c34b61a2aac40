// Parser functions for the request line and the headers.
#include <algorithm>
#include <array>
#include <utility>

#include "http/parser/parser.h"
#include "http/parser/text.h"

namespace ticketd::http {

namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// Returns a table of the ASCII characters that are letters, digits or in `others`.
constexpr std::array<bool, 256> letters_digits_and(std::string_view others) {
  std::array<bool, 256> table{};
  for (std::size_t c = 0; c < table.size(); ++c) {
    table[c] = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  }
  for (const char c : others) {
    table[static_cast<unsigned char>(c)] = true;
  }
  return table;
}
constexpr std::string_view kForm = "application/x-www-form-urlencoded";
constexpr auto kToken = letters_digits_and("!#$%&'*+-.^_`|~");
constexpr auto kHost = letters_digits_and("-._~%!$&'()*+,;=:[]");
/// Visible ASCII without '#'.
constexpr auto kTarget = letters_digits_and("!\"$%&'()*+,-./:;<=>?@[\\]^_`{|}~");

/// Returns the number of characters at the start of `text` that are in the table.
std::size_t leading(std::string_view text, const std::array<bool, 256>& table) {
  const auto end = std::find_if_not(text.begin(), text.end(),
                                    [&](char c) { return table[static_cast<unsigned char>(c)]; });
  return static_cast<std::size_t>(end - text.begin());
}

bool consists_of(std::string_view text, const std::array<bool, 256>& table) {
  return leading(text, table) == text.size();
}

bool is_token(std::string_view text) { return !text.empty() && consists_of(text, kToken); }

Method method_named(std::string_view name) {
  return static_cast<Method>(std::ranges::find(kMethodNames, name) - kMethodNames);
}

}  // namespace

bool Parser::read_request_line(std::string_view line) {
  const std::size_t first = line.find(' ');
  const std::size_t last = line.rfind(' ');
  if (first == std::string_view::npos || first == last) {
    return refuse(Status::kBadRequest, "malformed request line: expected METHOD TARGET HTTP/1.1");
  }
  const std::string_view method = line.substr(0, first);
  const std::string_view target = line.substr(first + 1, last - first - 1);
  fields_.request.method = method_named(method);
  if (fields_.request.method == Method::kOther && !is_token(method)) {
    return refuse(Status::kBadRequest, "malformed method");
  }
  if (!read_version(line.substr(last + 1))) {
    return false;
  }
  if (method == "CONNECT") {
    return refuse(Status::kNotImplemented, "this is not a proxy");
  }
  return read_target(target);
}

bool Parser::read_version(std::string_view version) {
  const bool well_formed = version.size() == 8 && version.starts_with("HTTP/") &&
                           is_digit(version[5]) && version[6] == '.' && is_digit(version[7]);
  if (!well_formed) {
    return refuse(Status::kBadRequest, "malformed protocol version");
  }
  if (version[5] != '1') {
    return refuse(Status::kVersionNotSupported, "only HTTP/1.1 and HTTP/1.0 are supported");
  }
  // Treat unknown minor versions like the latest known one (RFC 9110, 2.5).
  fields_.request.http10 = version[7] == '0';
  return true;
}

bool Parser::read_target(std::string_view target) {
  if (const std::size_t valid = leading(target, kTarget); valid < target.size()) {
    const char c = target[valid];
    const char* advice = c == ' '   ? "write a space as %20"
                         : c == '#' ? "write # as %23"
                                    : "percent-encode all bytes that are not visible ASCII, as in "
                                      "/seq/M%C3%BCnchen";
    return refuse(Status::kBadRequest, std::string("malformed target: ") + advice);
  }
  if (target.starts_with('/') || target == "*") {
    fields_.request.set_target(target);
    return true;
  }
  const std::size_t colon = target.find("://");
  const std::string_view scheme = target.substr(0, std::min(colon, target.size()));
  if (!equals_ignoring_case(scheme, "http") && !equals_ignoring_case(scheme, "https")) {
    return refuse(Status::kBadRequest, "malformed target: the path must begin with /");
  }
  target.remove_prefix(colon + 3);
  fields_.authority = target.substr(0, target.find_first_of("/?"));
  target.remove_prefix(fields_.authority.size());
  if (fields_.authority.empty() || !consists_of(fields_.authority, kHost)) {
    return refuse(Status::kBadRequest, "malformed host");
  }
  if (target.starts_with('/')) {
    fields_.request.set_target(target);
  } else {
    target_ = "/";
    target_.append(target);
    fields_.request.set_target(target_);
  }
  return true;
}

bool Parser::on_header_field(std::string_view name) {
  // Remember the names of headers only. Trailers are ignored, and their names may arrive in pieces.
  fields_.name = phase_ == Phase::kHead ? name : std::string_view();
  if (!consists_of(name, kToken)) {
    return refuse(Status::kBadRequest, "malformed header name");
  }
  return true;
}

bool Parser::on_header_value(std::string_view value) {
  return phase_ != Phase::kHead || read_header(fields_.name, trimmed(value));
}

bool Parser::read_header(std::string_view name, std::string_view value) {
  if (equals_ignoring_case(name, "host")) {
    return read_host(value);
  } else if (equals_ignoring_case(name, "transfer-encoding")) {
    return read_transfer_encoding(value);
  } else if (equals_ignoring_case(name, "connection")) {
    read_connection(value);
  } else if (equals_ignoring_case(name, "expect") && !fields_.request.http10) {
    if (!equals_ignoring_case(value, "100-continue")) {
      return refuse(Status::kExpectationFailed, "the only supported expectation is 100-continue");
    }
    fields_.expects_continue = true;
  } else if (equals_ignoring_case(name, "accept")) {
    fields_.request.accept.add(value);
  } else if (equals_ignoring_case(name, "content-type")) {
    fields_.request.form = equals_ignoring_case(take_element(value, ';'), kForm);
  } else if (equals_ignoring_case(name, "idempotency-key")) {
    ++fields_.request.idempotency_keys;
    fields_.request.idempotency_key = value;
  } else if (equals_ignoring_case(name, "authorization")) {
    fields_.request.authorization = value;
  } else {
    fields_.cross_site.add(name, value);
  }
  return true;
}

bool Parser::read_host(std::string_view value) {
  if (++fields_.hosts > 1) {
    return refuse(Status::kBadRequest, "more than one Host header");
  }
  if (!consists_of(value, kHost)) {
    return refuse(Status::kBadRequest, "malformed host");
  }
  fields_.request.host = value;
  return true;
}

bool Parser::read_transfer_encoding(std::string_view value) {
  const std::string_view first = trimmed(value.substr(0, value.find(',')));
  const bool chunked_first = equals_ignoring_case(first, "chunked");
  if (++fields_.transfer_codings > 1 || first.empty() || (chunked_first && first != value)) {
    return refuse(Status::kBadRequest, "malformed or repeated Transfer-Encoding");
  }
  if (!chunked_first) {
    return refuse(Status::kNotImplemented, "the only supported transfer coding is chunked");
  }
  fields_.chunked = true;
  return true;
}

void Parser::read_connection(std::string_view value) {
  while (!value.empty()) {
    const std::size_t comma = std::min(value.find(','), value.size());
    const std::string_view option = trimmed(value.substr(0, comma));
    fields_.close = fields_.close || equals_ignoring_case(option, "close");
    fields_.keep_alive = fields_.keep_alive || equals_ignoring_case(option, "keep-alive");
    value.remove_prefix(std::min(comma + 1, value.size()));
  }
}

bool Parser::read_end_of_head() {
  Request& request = fields_.request;
  if (!request.http10 && fields_.hosts == 0) {
    return refuse(Status::kBadRequest, "the Host header is missing");
  }
  if (request.http10 && fields_.chunked) {
    return refuse(Status::kBadRequest, "HTTP/1.0 does not support chunked transfer coding");
  }
  if (!fields_.authority.empty()) {
    request.host = fields_.authority;
  }
  request.of_foreign_page = fields_.cross_site.is_cross_site(request.host);
  request.may_be_rebound = fields_.cross_site.may_be_rebound(request.host);
  request.origin = fields_.cross_site.origin();
  request.persistent = !fields_.close && (!request.http10 || fields_.keep_alive);
  // llhttp_.content_length is the declared length, unless the body is chunked.
  fields_.has_body = fields_.chunked || llhttp_.content_length > 0;
  return !fields_.has_body || fields_.chunked || check_body_size(llhttp_.content_length);
}

}  // namespace ticketd::http
