// Content negotiation (RFC 9110, 12.5.1).
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace ticketd::http {

/// The media types among which routes choose.
enum class Media : std::uint8_t { kText, kCsv, kHtml, kJson };

/// Chooses between two media types based on the Accept headers of a request. Ignores
/// malformed media ranges.
class Accept {
 public:
  /// Adds the value of one Accept header. There may be several.
  void add(std::string_view value);

  /// Returns true if a route that offers both types should respond with `other`. The higher weight
  /// wins. With equal weights, `other` wins if the client names it, or matches it more specifically
  /// than `usual`. So clients that accept both through "*/*", or neither, get the usual type.
  bool prefers(Media other, Media usual) const;
  /// Returns true if the client names application/problem+json. A wildcard does not count.
  bool wants_problem() const { return wants_problem_; }
  /// Returns true if the client prefers HTML to both plain text and JSON.
  bool prefers_html() const {
    return prefers(Media::kHtml, Media::kText) && prefers(Media::kHtml, Media::kJson);
  }
  /// Returns true if a browser will show the response to a person. Browsers name XHTML only then,
  /// unlike scripts and libraries that ask for HTML. Sec-Fetch-Mode would not do, because browsers
  /// omit it over plain HTTP.
  bool is_navigation() const { return names_xhtml_ && prefers_html(); }

 private:
  enum class Match : std::uint8_t { kNone, kAnyType, kAnySubtype, kExact };
  /// The most specific media range that matches a type.
  struct Range {
    Match match = Match::kNone;
    std::uint16_t thousandths = 0;
  };

  void add_range(std::string_view range);

  /// Indexed by Media.
  std::array<Range, 4> ranges_{};
  bool wants_problem_ = false;
  bool names_xhtml_ = false;
};

}  // namespace ticketd::http
