// The route of the timestamp service.
#pragma once

#include "http/router.h"
#include "services/timestamp/request.h"

namespace ticketd::http {

/// Returns the route for POST /timestamp. `service` must outlive it.
Route timestamp_route(timestamp::Api& service);

}  // namespace ticketd::http
