// Charts of the traffic in the last 15 minutes, and of a total over time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/metrics/traffic.h"
#include "server/status/html.h"

namespace ticketd::status {

/// Returns charts of the tickets per second and the 99th percentile of the latency. The lines have
/// gaps where no tickets could be issued or no data exists. See metrics::TrafficHistory::steps()
/// for `steps`.
Html charts(const std::vector<metrics::Traffic>& steps, const metrics::Traffic& last_minute);

struct Growth {
  std::string title;
  std::uint64_t total = 0;
  /// When equal parts of the total were added, in ascending order and in any unit. Not empty.
  std::vector<std::int64_t> times;
  /// The first and the last of these times, as text.
  std::string first, last;
};

Html chart(const Growth& growth);

}  // namespace ticketd::status
