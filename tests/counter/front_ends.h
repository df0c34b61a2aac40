// How users reach the counter. For a real service, routes.cpp belongs in http/routes/, and
// status_part.cpp in server/status/.
#pragma once

#include <vector>

#include "http/router.h"
#include "server/status/service_parts.h"
#include "tests/counter/counter.h"

namespace ticketd::counter {

inline constexpr metrics::Operation kAddOperation{"count", metrics::Operation::Type::kChange};
inline constexpr metrics::Operation kReadOperation{"count_read"};

/// Returns the routes GET /count, and POST /count with an amount in the body. They need the
/// permissions `read` and `take` for the name "count". `counter` must outlive the routes.
std::vector<http::Route> routes(Counter& counter);

status::ServicePart status_part();

}  // namespace ticketd::counter
