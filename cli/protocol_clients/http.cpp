#include "cli/protocol_clients/http.h"

#include <llhttp.h>

#include <cstddef>

namespace ticketd::client {

namespace {

constexpr std::string_view kLineEnd = "\r\n";
/// Tells llhttp to stop with an error.
constexpr int kStop = -1;

/// Returns HOST:PORT of a URL, or an empty string if the URL has no host.
std::string_view host_of(std::string_view url) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!url.starts_with(scheme)) continue;
    url.remove_prefix(scheme.size());
    return url.substr(0, url.find('/'));
  }
  return {};
}

/// The state of llhttp's callbacks. llhttp gets all input at once, so it splits no text.
struct AnswerReader {
  static AnswerReader& of(llhttp_t* parser) { return *static_cast<AnswerReader*>(parser->data); }

  void on_header(std::string_view value) {
    if (equals_ignoring_case(header, "Location")) {
      answer.redirect = host_of(value);
    } else if (equals_ignoring_case(header, "Idempotency-Replayed")) {
      answer.is_replayed = value == "true";
    }
  }

  bool on_head(const llhttp_t& parser) {
    answer.status = parser.status_code;
    answer.is_chunked = (parser.flags & F_CHUNKED) != 0;
    answer.close = llhttp_should_keep_alive(&parser) == 0;
    return parser.http_major == 1 && parser.http_minor == 1 && answer.status >= 200 &&
           llhttp_message_needs_eof(&parser) == 0 && has_room(parser.content_length);
  }

  bool on_body(std::string_view data) {
    if (answer.body.empty()) {
      answer.body = data;
    } else {
      if (!answer.joined) answer.joined = std::make_shared<std::string>(answer.body);
      answer.body = answer.joined->append(data);
    }
    // llhttp 8 accepts any two bytes after a chunk.
    const auto end = static_cast<std::size_t>(data.data() - input.data()) + data.size();
    return !answer.is_chunked || kLineEnd.starts_with(input.substr(end, kLineEnd.size()));
  }

  bool has_room(std::uint64_t bytes) const { return bytes <= kTextBytesMax - answer.body.size(); }

  std::string_view input;
  HttpAnswer& answer;
  /// Name of the header whose value comes next.
  std::string_view header{};
};

llhttp_settings_t answer_callbacks() {
  llhttp_settings_t settings;
  llhttp_settings_init(&settings);
  settings.on_status = [](llhttp_t* parser, const char* at, std::size_t length) {
    AnswerReader::of(parser).answer.reason = {at, length};
    return 0;
  };
  settings.on_header_field = [](llhttp_t* parser, const char* at, std::size_t length) {
    AnswerReader::of(parser).header = {at, length};
    return 0;
  };
  settings.on_header_value = [](llhttp_t* parser, const char* at, std::size_t length) {
    AnswerReader::of(parser).on_header({at, length});
    return 0;
  };
  settings.on_headers_complete = [](llhttp_t* parser) {
    return AnswerReader::of(parser).on_head(*parser) ? 0 : kStop;
  };
  settings.on_chunk_header = [](llhttp_t* parser) {
    return AnswerReader::of(parser).has_room(parser->content_length) ? 0 : kStop;
  };
  settings.on_body = [](llhttp_t* parser, const char* at, std::size_t length) {
    return AnswerReader::of(parser).on_body({at, length}) ? 0 : kStop;
  };
  // Pausing keeps llhttp from running into the next response.
  settings.on_message_complete = [](llhttp_t*) { return static_cast<int>(HPE_PAUSED); };
  return settings;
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
  static const llhttp_settings_t callbacks = answer_callbacks();
  answer = {};
  AnswerReader reader{input, answer};
  llhttp_t parser;
  llhttp_init(&parser, HTTP_RESPONSE, &callbacks);
  parser.data = &reader;
  const llhttp_errno_t outcome = llhttp_execute(&parser, input.data(), input.size());
  if (outcome != HPE_PAUSED) return outcome == HPE_OK ? Parsed::kNeedMore : Parsed::kMalformed;
  input.remove_prefix(static_cast<std::size_t>(llhttp_get_error_pos(&parser) - input.data()));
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
