// Parses HTTP requests with llhttp, and adds stricter checks of its own.
#pragma once

#include <llhttp.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>

#include "http/options.h"
#include "http/parser/cross_site.h"
#include "http/parser/line_scanner.h"
#include "http/request.h"

namespace ticketd::http {

/// The input was consumed, and the request is not complete yet.
struct NeedMore {};
/// The client waits for "100 Continue" before it sends the body (RFC 9110, 10.1.1). Returned once
/// per request.
struct ExpectsContinue {};

using Parsed = std::variant<NeedMore, ExpectsContinue, Request, RequestError>;

/// Parses the requests of one connection, in pieces of any size.
///
/// Debian's llhttp 8 tolerates bad line ends, spaces in header names, and protocols other than
/// HTTP. Later releases behave differently. So this class collects and checks the complete head
/// before passing it to llhttp. This class also checks the framing of chunked bodies itself.
class Parser {
 public:
  /// Called whenever the body is announced to reach `bytes`, if that exceeds the limit. Returns
  /// true to accept it anyway. The request has no body yet.
  using AdmitsLarge = std::function<bool(const Request&, std::uint64_t bytes)>;

  explicit Parser(const MessageLimits& limits, AdmitsLarge admits_large = nullptr);
  Parser(const Parser&) = delete;
  Parser& operator=(const Parser&) = delete;

  /// Parses data from the front of `input`, and removes it. If the result is NeedMore, all input
  /// was consumed. Do not call this again after a RequestError.
  Parsed next(std::string_view& input);

  /// Returns true if only a part of a request has arrived.
  bool in_request() const { return phase_ != Phase::kHead || (!head_.empty() && !head_was_read_); }

  /// Frees the memory of the last request, which invalidates that request. Does nothing while a
  /// request is only partly parsed.
  void release_memory() {
    if (!in_request()) forget_request();
  }

 private:
  enum class Phase { kHead, kBody, kFailed };
  /// Information from the head of the current request.
  struct Fields {
    Request request;
    /// Name of the header whose value comes next.
    std::string_view name;
    /// The host in an absolute target such as http://host/path. Takes precedence over the Host
    /// header (RFC 9112, 3.2.2).
    std::string_view authority;
    CrossSiteCheck cross_site;
    std::size_t hosts = 0;
    std::size_t transfer_codings = 0;
    bool has_body = false;
    bool chunked = false;
    bool expects_continue = false;
    bool close = false;
    bool keep_alive = false;
    bool complete = false;
    std::uint64_t body_bytes = 0;
  };

  Parsed next_head(std::string_view& input);
  Parsed read_head(std::string_view head, std::string_view& input);
  llhttp_errno_t execute_head(std::string_view head, std::size_t request_line_bytes);
  Parsed begin_body(std::string_view& input);
  Parsed next_body(std::string_view& input);
  void forget_request();
  Parsed complete();
  Parsed fail(Status status, std::string_view message);
  Parsed llhttp_failure();

  // These functions are defined in parser_head.cpp. They return false if the line is rejected.
  bool read_request_line(std::string_view line);
  bool read_version(std::string_view version);
  bool read_target(std::string_view target);
  bool read_header(std::string_view name, std::string_view value);
  bool read_host(std::string_view value);
  bool read_transfer_encoding(std::string_view value);
  void read_connection(std::string_view value);
  bool read_end_of_head();
  /// Sets the error, unless there is one already. Returns false.
  bool refuse(Status status, std::string_view message);

  static Parser& self(llhttp_t* parser) { return *static_cast<Parser*>(parser->data); }
  static const llhttp_settings_t& callbacks();
  bool on_header_field(std::string_view name);
  bool on_header_value(std::string_view value);
  bool check_body_size(std::uint64_t bytes);
  bool on_chunk_header();
  bool on_body(std::string_view data);
  /// Checks the chunk framing between the end of the previous chunk data and `end`.
  bool check_framing(const char* end);

  const MessageLimits limits_;
  const AdmitsLarge admits_large_;
  llhttp_t llhttp_;
  Phase phase_ = Phase::kHead;
  LineScanner lines_;
  bool seen_line_ = false;
  /// The head of the current or the last request, whose views point into it.
  std::string head_;
  bool head_was_read_ = false;
  /// The target, if it needed a leading slash.
  std::string target_;
  /// The part of the body that was received.
  std::string body_;
  Fields fields_;
  bool refused_ = false;
  RequestError error_;

  // State of a chunked body. framing_ points to the first unchecked framing byte, and
  // framing_bytes_ counts the framing since the last chunk data. chunk_bytes_left_ counts the rest
  // of the current chunk. empty_line_due_ is set if the CR LF that ends a chunk comes next.
  const char* framing_ = nullptr;
  std::size_t framing_bytes_ = 0;
  std::uint64_t chunk_bytes_left_ = 0;
  bool empty_line_due_ = false;
};

}  // namespace ticketd::http
