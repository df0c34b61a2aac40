#include <string>

#include "base/text/json.h"
#include "tests/counter/front_ends.h"

namespace ticketd::counter {

namespace {

/// A node of a release without the counter reports nothing.
std::uint64_t count_of(const net::StatusReply& node) {
  return decode_number(node.status_of(kServiceNumber)).value_or(0);
}

Json json(const net::StatusReply& node) { return {{"count", count_of(node)}}; }

std::string summary(const net::StatusReply& node) {
  return count_of(node) == 0 ? "" : "at " + std::to_string(count_of(node));
}

status::Html html(const net::StatusReply& node, const status::Viewer& /*viewer*/) {
  status::Html out;
  out << "<section id=\"counter\" data-live><h2>Counter</h2><p>" << count_of(node)
      << "</p></section>";
  return out;
}

}  // namespace

status::ServicePart status_part() {
  return {.name = "counter", .json = json, .summary = summary, .html = html};
}

}  // namespace ticketd::counter
