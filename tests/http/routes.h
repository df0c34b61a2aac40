// All routes of a node, with a fake service and a fake monitor.
#pragma once

#include <doctest/doctest.h>

#include <string_view>
#include <vector>

#include "http/routes/locks.h"
#include "http/routes/monitor.h"
#include "http/routes/series.h"
#include "http/routes/tickets.h"
#include "http/routes/timestamps.h"
#include "services/lock/locks.h"
#include "services/series/series.h"
#include "tests/http/server_fixture.h"
#include "tests/services/fake_timestamps.h"

namespace ticketd::http {

inline const std::vector<Route>& all_routes() {
  static FakeService service;
  static timestamp::testing::FakeTimestamps timestamps;
  static FakeMonitor monitor;
  static lock::Locks locks({});
  static series::Series all_series({});
  static const std::vector<Route> routes = [] {
    std::vector<Route> all = ticket_routes(service, {});
    for (Route& route : monitor_routes(monitor)) all.push_back(std::move(route));
    for (Route& route : lock_routes(locks)) all.push_back(std::move(route));
    for (Route& route : series_routes(all_series)) all.push_back(std::move(route));
    all.push_back(timestamp_route(timestamps));
    return all;
  }();
  return routes;
}

/// Returns null for a route of another service.
inline const TicketRoute* ticket_route(const Route& route) {
  const auto row = static_cast<std::size_t>(&route - all_routes().data());
  return row < std::size(kTicketRoutes) ? &kTicketRoutes[row] : nullptr;
}

/// A route for GET also serves HEAD.
inline std::vector<Method> methods_of(const Route& route) {
  if (route.method != Method::kGet) return {route.method};
  return {Method::kGet, Method::kHead};
}

}  // namespace ticketd::http
