// The round trips between members, for the status and the metrics.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "server/status/html.h"
#include "server/status/view.h"

namespace ticketd::status {

/// Microseconds from each node to each other one. Symmetric, and has only the measured pairs.
using RoundTrips = std::map<raft::NodeId, std::map<raft::NodeId, std::uint64_t>>;

/// While a node is being replaced, only its new incarnation counts.
RoundTrips round_trips_of(const StatusView& view);

/// Returns lines such as "round trip from 1 to 2: 1.2 ms, to 3: 80 ms", with each pair once.
std::vector<std::string> round_trips_text(const RoundTrips& round_trips);
Json round_trips_json(const RoundTrips& round_trips);
Html round_trips_html(const RoundTrips& round_trips);

}  // namespace ticketd::status
