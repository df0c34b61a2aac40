#include "http/parser/cross_site.h"

#include "http/parser/text.h"

namespace ticketd::http {

namespace {

/// Returns true if the host is an IP address or localhost. Any other name is open to DNS rebinding,
/// where an attacker re-points their own domain to this node.
bool leads_to_one_machine(std::string_view host) {
  if (host.starts_with('[')) return true;
  host = host.substr(0, host.find(':'));
  return host == "localhost" || host.ends_with(".localhost") ||
         host.find_first_not_of("0123456789.") == std::string_view::npos;
}

}  // namespace

void CrossSiteCheck::add(std::string_view name, std::string_view value) {
  if (equals_ignoring_case(name, "sec-fetch-site")) {
    fetch_site_ = value;
  } else if (equals_ignoring_case(name, "origin")) {
    origin_ = value;
  } else if (equals_ignoring_case(name, "accept-language")) {
    has_language_ = true;
  } else if (equals_ignoring_case(name, "sec-fetch-mode")) {
    has_fetch_mode_ = true;
  }
}

bool CrossSiteCheck::may_be_rebound(std::string_view host) const {
  return has_language_ && !has_fetch_mode_ && host.contains('.') && !leads_to_one_machine(host);
}

bool CrossSiteCheck::is_cross_site(std::string_view host) const {
  // "none" means that the request comes from the user or a browser extension, not from a page.
  const bool is_own = fetch_site_ == "same-origin" || fetch_site_ == "none";
  if (!fetch_site_.empty() && !is_own) return true;
  if (origin_.empty()) return false;
  constexpr std::string_view kHttp = "http://";
  if (!origin_.starts_with(kHttp)) return !is_own;
  const std::string_view site = origin_.substr(kHttp.size());
  return !leads_to_one_machine(site) || (!is_own && site != host);
}

}  // namespace ticketd::http
