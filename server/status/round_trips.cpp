#include "server/status/round_trips.h"

#include <algorithm>

#include "base/text/format.h"
#include "server/status/units.h"

namespace ticketd::status {

RoundTrips round_trips_of(const StatusView& view) {
  const std::vector<MemberRow> rows = merged_members(view);
  std::map<raft::NodeId, raft::MemberId> newest;
  for (const MemberRow& row : rows) {
    raft::MemberId& id = newest[row.member.id.node];
    id = std::max(id, row.member.id);
  }
  RoundTrips round_trips;
  for (const MemberRow& row : rows) {
    const raft::NodeId from = row.member.id.node;
    if (!row.status || row.member.id != newest.at(from)) continue;
    for (const auto& [to, id] : newest) {
      const net::LinkReport* link = row.status->link_with(id);
      if (link == nullptr || !link->round_trip_us) continue;
      // Both members measure their link, and load can only add to the result.
      std::uint64_t& us = round_trips[from].try_emplace(to, UINT64_MAX).first->second;
      us = std::min(us, *link->round_trip_us);
      round_trips[to][from] = us;
    }
  }
  return round_trips;
}

std::vector<std::string> round_trips_text(const RoundTrips& round_trips) {
  std::vector<std::string> lines;
  for (const auto& [from, others] : round_trips) {
    std::string text;
    for (const auto& [to, us] : others) {
      if (from < to) text += (text.empty() ? " to " : ", to ") + number(to) + ": " + latency(us);
    }
    if (!text.empty()) lines.push_back(formatted("round trip from {}{}", number(from), text));
  }
  return lines;
}

Json round_trips_json(const RoundTrips& round_trips) {
  Json json = Json::object();
  for (const auto& [from, others] : round_trips) {
    Json times_ms = Json::object();
    for (const auto& [to, us] : others) times_ms.add(number(to), static_cast<double>(us) / 1000);
    json.add(number(from), times_ms);
  }
  return json;
}

Html round_trips_html(const RoundTrips& round_trips) {
  Html out;
  // The page's script can only update an element that exists.
  out << "<section id=\"round-trips\" data-live" << (round_trips.empty() ? " hidden" : "")
      << "><h2>Round trips</h2><table><thead><tr><th scope=\"col\">From</th>";
  for (const auto& column : round_trips) {
    out << "<th scope=\"col\">to " << column.first.value << "</th>";
  }
  out << "</tr></thead><tbody>";
  for (const auto& [from, others] : round_trips) {
    out << "<tr><th scope=\"row\">Node " << from.value << "</th>";
    for (const auto& column : round_trips) {
      const auto found = others.find(column.first);
      out << "<td>" << (found == others.end() ? "-" : latency(found->second)) << "</td>";
    }
    out << "</tr>";
  }
  out << "</tbody></table></section>";
  return out;
}

}  // namespace ticketd::status
