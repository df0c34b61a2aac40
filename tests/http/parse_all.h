// Runs the parser on bytes in pieces, and describes the results as text.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "http/parser/parser.h"

namespace ticketd::http {

/// Describes a request, for example as "POST /x?y host=h keep". The last word is "keep" or "close",
/// depending on whether the connection stays open. HTTP/1.0 adds "1.0". Other headers are appended,
/// and so is the body if the target begins with "/body".
inline std::string describe(const Request& request) {
  static constexpr const char* kNames[] = {"GET",    "HEAD",    "POST", "PUT",
                                           "DELETE", "OPTIONS", "other"};
  return std::string(kNames[static_cast<int>(request.method)]) + " " + std::string(request.target) +
         " host=" + std::string(request.host) + (request.http10 ? " 1.0" : "") +
         (request.persistent ? " keep" : " close") + (request.prefers_json() ? " json" : "") +
         (request.form ? "" : " no form") +
         (request.idempotency_keys == 0
              ? ""
              : " " + std::to_string(request.idempotency_keys) + " keys '" +
                    std::string(request.idempotency_key) + "'") +
         (request.origin.empty() ? "" : " from " + std::string(request.origin)) +
         (request.body.empty() || !request.target.starts_with("/body")
              ? ""
              : " body '" + std::string(request.body) + "'");
}

/// Parses the bytes, and returns one string per result: a description of the request, "400 REASON"
/// for an error, or "..." for an incomplete last request. If `with_continue` is set,
/// ExpectsContinue adds "continue". Whether that result occurs depends on how the bytes are split.
inline std::vector<std::string> parse_all(std::string_view bytes, std::size_t first_piece,
                                          std::size_t piece, const MessageLimits& limits = {},
                                          bool with_continue = false) {
  Parser parser(limits);
  std::vector<std::string> result;
  std::size_t size = first_piece;
  while (!bytes.empty()) {
    // Copy each piece into its own buffer, so that AddressSanitizer detects reads past its end.
    const std::vector<char> copy(
        bytes.begin(), bytes.begin() + static_cast<std::ptrdiff_t>(std::min(size, bytes.size())));
    bytes.remove_prefix(copy.size());
    size = piece;
    std::string_view input(copy.data(), copy.size());
    while (!input.empty()) {
      const Parsed parsed = parser.next(input);
      if (const auto* request = std::get_if<Request>(&parsed)) {
        result.push_back(describe(*request));
      } else if (const auto* error = std::get_if<RequestError>(&parsed)) {
        result.push_back(std::to_string(static_cast<int>(error->status)) + " " + error->message);
        return result;
      } else if (std::holds_alternative<ExpectsContinue>(parsed)) {
        if (with_continue) {
          result.push_back("continue");
        }
      } else {
        CHECK(input.empty());
      }
    }
    if (bytes.size() % 2 == 0) parser.release_memory();  // must not change the result
  }
  if (parser.in_request()) {
    result.push_back("...");
  }
  return result;
}

inline std::vector<std::string> parse_whole(std::string_view bytes, const MessageLimits& limits = {}) {
  return parse_all(bytes, bytes.size(), bytes.size(), limits);
}

/// Checks the result when the input is split in two at every position, and when it arrives byte by
/// byte.
inline void check_every_cut(std::string_view bytes, const std::vector<std::string>& expected,
                            const MessageLimits& limits = {}) {
  CAPTURE(bytes);
  REQUIRE(parse_whole(bytes, limits) == expected);
  for (std::size_t cut = 1; cut < bytes.size(); ++cut) {
    CAPTURE(cut);
    CHECK(parse_all(bytes, cut, bytes.size(), limits) == expected);
  }
  CHECK(parse_all(bytes, 1, 1, limits) == expected);
}

}  // namespace ticketd::http
