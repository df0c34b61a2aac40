// Charts of the traffic in the last 15 minutes.
#pragma once

#include <vector>

#include "base/metrics/traffic.h"
#include "server/status/html.h"

namespace ticketd::status {

/// Returns charts of the tickets per second and the 99th percentile of the latency. The lines have
/// gaps where no tickets could be issued or no data exists. See metrics::TrafficHistory::steps()
/// for `steps`.
Html charts(const std::vector<metrics::Traffic>& steps, const metrics::Traffic& last_minute);

}  // namespace ticketd::status
