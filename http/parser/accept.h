// Content negotiation (RFC 9110, 12.5.1).
#pragma once

#include <string_view>

namespace ticketd::http {

/// Chooses between plain text, JSON and HTML based on the Accept headers of a request. Ignores
/// malformed media ranges.
class Accept {
 public:
  /// Adds the value of one Accept header. There may be several.
  void add(std::string_view value);

  /// Returns true if the client explicitly accepts application/json, and weights it at least as
  /// high as text/plain. Clients that accept anything therefore get plain text.
  bool prefers_json() const;
  /// Returns true if the client explicitly accepts text/html, and weights it at least as high as
  /// JSON. Browsers send such headers.
  bool prefers_html() const;

 private:
  void add_range(std::string_view range);

  // Weights in thousandths. Negative if the type is not listed.
  int json_ = -1;
  int html_ = -1;
  int plain_ = -1;
  int any_text_ = -1;
  int any_ = -1;
};

}  // namespace ticketd::http
