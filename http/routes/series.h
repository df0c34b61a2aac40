// The routes of the series service (docs/invoices/http.md). Every node serves them, and none
// redirects.
#pragma once

#include <vector>

#include "http/router.h"
#include "services/series/series.h"

namespace ticketd::http {

/// Upper bound for a document, a period or a series in a response, with all texts escaped.
inline constexpr std::size_t kElementBytes = 8 << 10;

/// `series` must outlive the routes.
std::vector<Route> series_routes(series::Series& series);

}  // namespace ticketd::http
