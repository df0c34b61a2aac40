// What a person sees instead of a refusal.
#include <cstdint>
#include <string>
#include <string_view>

#include "server/register/pages.h"

namespace ticketd::register_pages {

namespace {

using http::Status;
using http::Verdict;

struct Advice {
  std::string_view title;
  std::string_view text;
  /// The label of a link that repeats the request. Empty if that would not help.
  std::string_view again{};
  /// True if the refusal's message tells a person more than `text`, and so comes first.
  bool leads_with_message = false;
};

Advice advice_for(Status status, Verdict verdict) {
  if (verdict == Verdict::kNoToken) {
    return {"Please log in",
            "Log in with your name, and your token as the password. If you have no token, ask the "
            "operator of ticketd for one.",
            "Log in"};
  }
  if (verdict == Verdict::kWrongToken) {
    return {"Wrong name or token",
            "Log in with your name, and your token as the password. If that fails again, ask the "
            "operator of ticketd for a new token.",
            "Log in"};
  }
  if (verdict == Verdict::kForbidden) {
    return {"You lack a permission",
            "Ask the operator of ticketd for it, and send along the message below. To log in as "
            "a different user, open a private window."};
  }
  if (verdict == Verdict::kNoRoute) {
    return {"No such page", "Check the address, or begin at the start page."};
  }
  if (verdict == Verdict::kWrongMethod) {
    return {"This address is for programs", "It has no page to show. Begin at the start page."};
  }
  if (status >= Status::kServiceUnavailable) {
    return {"Not available at the moment",
            "The cluster cannot answer this now, and nothing was changed. Try again in a few "
            "seconds. If that does not help, send the message below to the operator of ticketd.",
            "Try again"};
  }
  return {.title = status == Status::kNotFound ? "Not found" : "The request was refused",
          .text = "Go back and correct it, or ask the operator of ticketd.",
          .leads_with_message = true};
}

}  // namespace

Page explained(const http::Response& refusal, const std::string& root) {
  const http::Problem& problem = refusal.problem.value();
  const Advice advice = advice_for(refusal.status, problem.verdict);
  // The start page would only demand a login again, and the message explains a header.
  const bool needs_login = refusal.status == Status::kUnauthorized;
  Page page{std::string(advice.title)};
  page.body << "<section>";
  if (advice.leads_with_message) page.body << notice(text(problem.message));
  page.body << "<p>" << advice.text << "</p><nav aria-label=\"Next steps\">";
  if (!advice.again.empty()) page.body << "<a href=\"\">" << advice.again << "</a>";
  if (!needs_login) page.body << "<a href=\"./" << root << "\">Start page</a>";
  page.body << "</nav></section><p class=\"soft\">Error " << name_of(problem.verdict) << " (HTTP "
            << static_cast<std::uint64_t>(refusal.status) << ")";
  if (!advice.leads_with_message && !needs_login) page.body << ": " << text(problem.message);
  page.body << "</p>";
  return page;
}

}  // namespace ticketd::register_pages
