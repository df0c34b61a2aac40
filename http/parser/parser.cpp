#include "http/parser/parser.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/memory.h"
#include "base/text/format.h"

namespace ticketd::http {

namespace {

/// The buffer for bodies is freed after use if it is larger than this.
constexpr std::size_t kBytesKept = 1024;
/// Tells llhttp to stop with an error.
constexpr int kStop = -1;

int to_llhttp(bool accepted) { return accepted ? 0 : kStop; }

}  // namespace

Parser::Parser(const MessageLimits& limits, AdmitsLarge admits_large)
    : limits_(limits), admits_large_(std::move(admits_large)) {
  llhttp_init(&llhttp_, HTTP_REQUEST, &callbacks());
  llhttp_.data = this;
}

const llhttp_settings_t& Parser::callbacks() {
  static const llhttp_settings_t settings = [] {
    llhttp_settings_t s;
    llhttp_settings_init(&s);
    s.on_header_field = [](llhttp_t* p, const char* at, std::size_t length) {
      return to_llhttp(self(p).on_header_field({at, length}));
    };
    s.on_header_value = [](llhttp_t* p, const char* at, std::size_t length) {
      return to_llhttp(self(p).on_header_value({at, length}));
    };
    s.on_headers_complete = [](llhttp_t* p) { return to_llhttp(self(p).read_end_of_head()); };
    s.on_chunk_header = [](llhttp_t* p) { return to_llhttp(self(p).on_chunk_header()); };
    s.on_body = [](llhttp_t* p, const char* at, std::size_t length) {
      return to_llhttp(self(p).on_body({at, length}));
    };
    // Pausing keeps llhttp from running into the next request.
    s.on_message_complete = [](llhttp_t* p) {
      self(p).fields_.complete = true;
      return static_cast<int>(HPE_PAUSED);
    };
    return s;
  }();
  return settings;
}

Parsed Parser::next(std::string_view& input) {
  ENSURE(phase_ != Phase::kFailed);
  if (phase_ == Phase::kBody) return next_body(input);
  // A client usually repeats one request. Equal bytes have the same result, so parse them once.
  // Otherwise pipelines would lose more than a quarter of their rate.
  const bool holds_last_request = head_was_read_ && !fields_.has_body;
  if (holds_last_request && input.starts_with(head_)) {
    input.remove_prefix(head_.size());
    return fields_.request;
  }
  return next_head(input);
}

Parsed Parser::next_head(std::string_view& input) {
  if (head_was_read_) {
    forget_request();
  }
  while (true) {
    const std::string_view seen = input.substr(0, limits_.header_bytes - head_.size());
    std::size_t offset = 0;
    LineScanner::Found found = lines_.next(seen, offset);
    while (found == LineScanner::Found::kLine) {
      seen_line_ = true;
      found = lines_.next(seen, offset);
    }
    if (found == LineScanner::Found::kRefused) {
      return fail(Status::kBadRequest, "malformed request: " + std::string(lines_.error()));
    }
    if (found == LineScanner::Found::kEmptyLine && !seen_line_) {
      // Skip empty lines before a request. Old clients send one after a body (RFC 9112, 2.2).
      head_.clear();
      input.remove_prefix(offset);
      continue;
    }
    head_.append(seen.substr(0, offset));
    input.remove_prefix(offset);
    if (found == LineScanner::Found::kEmptyLine) {
      return read_head(head_, input);
    }
    if (head_.size() == limits_.header_bytes) {
      return fail(
          Status::kHeadersTooLarge,
          formatted("the request line and headers are larger than {} bytes", limits_.header_bytes));
    }
    return NeedMore{};
  }
}

void Parser::forget_request() {
  head_was_read_ = false;
  fields_ = {};
  clear_keeping(head_, 0);
  clear_keeping(body_, kBytesKept);
}

Parsed Parser::read_head(std::string_view head, std::string_view& input) {
  const std::string_view request_line = head.substr(0, head.find('\r'));
  if (!read_request_line(request_line)) {
    return fail(error_.status, error_.message);
  }
  const llhttp_errno_t outcome = execute_head(head, request_line.size());
  head_was_read_ = true;
  if (fields_.complete && !refused_) {
    return complete();
  }
  if (refused_ || outcome != HPE_OK || !fields_.has_body) {
    return llhttp_failure();
  }
  return begin_body(input);
}

Parsed Parser::begin_body(std::string_view& input) {
  phase_ = Phase::kBody;
  lines_.reset();
  framing_bytes_ = 0;
  empty_line_due_ = false;
  if (fields_.expects_continue && input.empty()) {
    return ExpectsContinue{};
  }
  return next_body(input);
}

llhttp_errno_t Parser::execute_head(std::string_view head, std::size_t request_line_bytes) {
  llhttp_reset(&llhttp_);
  // llhttp rejects minor versions above 1, so replace them with 1.
  const std::size_t minor = request_line_bytes - 1;
  if (head[minor] > '1') {
    llhttp_execute(&llhttp_, head.data(), minor);
    llhttp_execute(&llhttp_, "1", 1);
    head.remove_prefix(minor + 1);
  }
  return llhttp_execute(&llhttp_, head.data(), head.size());
}

Parsed Parser::next_body(std::string_view& input) {
  if (input.empty()) {
    return NeedMore{};
  }
  framing_ = input.data();
  const llhttp_errno_t outcome = llhttp_execute(&llhttp_, input.data(), input.size());
  const char* end =
      outcome == HPE_OK ? input.data() + input.size() : llhttp_get_error_pos(&llhttp_);
  if (!refused_ && fields_.chunked) {
    check_framing(end);
  }
  if (refused_ || (outcome != HPE_OK && !fields_.complete)) {
    return llhttp_failure();
  }
  input.remove_prefix(static_cast<std::size_t>(end - input.data()));
  return fields_.complete ? complete() : NeedMore{};
}

Parsed Parser::complete() {
  phase_ = Phase::kHead;
  seen_line_ = false;
  lines_.reset();
  fields_.request.body = body_;
  return fields_.request;
}

Parsed Parser::fail(Status status, std::string_view message) {
  phase_ = Phase::kFailed;
  clear_keeping(body_, 0);
  return RequestError{status, std::string(message), fields_.request.origin};
}

Parsed Parser::llhttp_failure() {
  if (refused_) {
    return fail(error_.status, error_.message);
  }
  const llhttp_errno_t outcome = llhttp_get_errno(&llhttp_);
  // We have already validated the request line, so only the method can be unknown here.
  if (outcome == HPE_INVALID_METHOD || outcome == HPE_INVALID_CONSTANT) {
    return fail(Status::kNotImplemented, "unknown method");
  }
  const char* reason = llhttp_get_error_reason(&llhttp_);
  return fail(Status::kBadRequest,
              std::string("malformed request: ") + (reason != nullptr ? reason : "unknown"));
}

bool Parser::refuse(Status status, std::string_view message) {
  if (!refused_) {
    refused_ = true;
    error_ = {status, std::string(message)};
  }
  return false;
}

bool Parser::check_body_size(std::uint64_t bytes) {
  if (bytes <= limits_.body_bytes) return true;
  if (admits_large_ != nullptr && admits_large_(fields_.request, bytes)) {
    body_.reserve(bytes);
    return true;
  }
  return refuse(Status::kContentTooLarge,
                formatted("the body is larger than {} bytes", limits_.body_bytes));
}

bool Parser::on_chunk_header() {
  chunk_bytes_left_ = llhttp_.content_length;
  // The sum may wrap around.
  return check_body_size(std::max(chunk_bytes_left_, fields_.body_bytes + chunk_bytes_left_));
}

bool Parser::on_body(std::string_view data) {
  body_.append(data);
  if (!fields_.chunked) {
    return true;
  }
  if (!check_framing(data.data())) {
    return false;
  }
  framing_ = data.data() + data.size();
  framing_bytes_ = 0;
  fields_.body_bytes += data.size();
  chunk_bytes_left_ -= data.size();
  // Check the CR LF after a chunk ourselves, because llhttp accepts any two bytes there.
  empty_line_due_ = chunk_bytes_left_ == 0;
  return true;
}

bool Parser::check_framing(const char* end) {
  const std::string_view framing(framing_, static_cast<std::size_t>(end - framing_));
  framing_ = end;
  framing_bytes_ += framing.size();
  if (framing_bytes_ > limits_.header_bytes) {
    return refuse(
        Status::kHeadersTooLarge,
        formatted("chunk extensions or trailers are larger than {} bytes", limits_.header_bytes));
  }
  for (std::size_t offset = 0; offset < framing.size();) {
    const LineScanner::Found found = lines_.next(framing, offset);
    if (found == LineScanner::Found::kRefused) {
      return refuse(Status::kBadRequest, "malformed chunk: " + std::string(lines_.error()));
    }
    if (found == LineScanner::Found::kLine && empty_line_due_) {
      return refuse(Status::kBadRequest, "malformed chunk: longer than its declared size");
    }
    empty_line_due_ = empty_line_due_ && found == LineScanner::Found::kNothing;
  }
  return true;
}

}  // namespace ticketd::http
