// Collects the series and the documents that the status page shows to one client.
#pragma once

#include "server/status/monitor.h"
#include "services/series/series.h"

namespace ticketd::server {

/// Reads this node's state, which also works without a leader. `series` must outlive the section.
Monitor::Section series_search(series::Series& series);

}  // namespace ticketd::server
