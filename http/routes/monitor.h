// Routes for monitoring systems, load balancers and orchestrators.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "http/response.h"
#include "http/router.h"
#include "services/ticket/query.h"

namespace ticketd::http {

/// One condition for a node to be ready.
struct Check {
  /// A single word, such as "leader".
  std::string_view name;
  /// Why the check fails, in a few words. Empty if it passes.
  std::string fault;
};

/// The interface through which the monitoring routes query the node.
class Monitor {
 public:
  virtual ~Monitor() = default;
  // checks() and metrics() never block, whatever state the node is in: joining, shutting down,
  // without a leader or majority, or out of disk space.
  virtual std::vector<Check> checks() = 0;
  /// Returns the metrics in Prometheus's text format.
  virtual std::string metrics() = 0;

  // Call status() and status_page() only while the node serves clients. They call `done` exactly
  // once, within about a second, and possibly before they return.
  /// Passes the status of the node and its cluster to `done`, as JSON.
  virtual void status(std::function<void(Response)> done) = 0;
  /// Like status(), but passes an HTML page that also lists the sequences selected by `sequences`.
  /// If the limit in `sequences` is 0, the page has no list. Services choose what they show by the
  /// query and the permissions in `exchange`.
  virtual void status_page(const Exchange& exchange, ticket::Listing sequences,
                           std::function<void(Response)> done) = 0;
};

/// Returns the routes that exist on every node, regardless of its services. `monitor` must outlive
/// them.
std::vector<Route> monitor_routes(Monitor& monitor);

}  // namespace ticketd::http
