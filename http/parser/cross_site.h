// Detects requests that a browser sends on behalf of a web page (CSRF).
#pragma once

#include <string_view>

namespace ticketd::http {

class CrossSiteCheck {
 public:
  /// Call this for every header. The strings must outlive this object.
  void add(std::string_view name, std::string_view value);

  /// Returns true if the request may come from a web page of a site other than `host`, the
  /// request's own host. Browsers send Sec-Fetch-Site only over HTTPS or to a node on the same
  /// machine. In all other cases, the Origin header is the only evidence of where the page came
  /// from.
  bool is_cross_site(std::string_view host) const;
  /// Returns true if a browser has sent the request in plain text to a public host name. A page may
  /// have pointed its own name at this node (DNS rebinding), and can then read the response.
  bool may_be_rebound(std::string_view host) const;
  /// The site of the page, such as "http://shop.example". Empty if the headers do not contain it.
  std::string_view origin() const { return origin_; }

 private:
  std::string_view fetch_site_;
  std::string_view origin_;
  /// Browsers always send Accept-Language, and Sec-Fetch-Mode wherever they send Sec-Fetch-Site. A
  /// page can neither remove the first header nor add the second. Node.js sends both.
  bool has_language_ = false;
  bool has_fetch_mode_ = false;
};

}  // namespace ticketd::http
