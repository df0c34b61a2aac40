// The routes of the series service (docs/series-api.md). Every node serves them, and none
// redirects.
#pragma once

#include <vector>

#include "http/router.h"
#include "services/series/series.h"

namespace ticketd::http {

/// Maximum size of a register that is sent as one CSV file.
inline constexpr std::size_t kRegisterBytesMax = 8 << 20;
/// Upper bound for a document, a period or a series in a response, with all texts escaped.
inline constexpr std::size_t kElementBytes = 8 << 10;

/// `series` must outlive the routes.
std::vector<Route> series_routes(series::Series& series);

}  // namespace ticketd::http
