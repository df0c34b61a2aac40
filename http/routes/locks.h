// The routes of the lock service. docs/locks/rules.md describes them.
#pragma once

#include <vector>

#include "http/router.h"

namespace ticketd::lock {
class Locks;
}

namespace ticketd::http {

/// Returns the routes below /lock. Every node answers them, so they never redirect. `locks` must
/// outlive the routes.
std::vector<Route> lock_routes(lock::Locks& locks);

}  // namespace ticketd::http
