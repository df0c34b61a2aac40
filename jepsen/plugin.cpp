#include "jepsen/plugin.h"

#include <algorithm>

#include "jepsen/lock/plugin.h"
#include "jepsen/series/plugin.h"
#include "jepsen/ticket/plugin.h"
#include "jepsen/timestamp/plugin.h"
#include "jepsen/tree/plugin.h"

namespace ticketd::jepsen {

Plugins make_plugins() {
  Plugins plugins;
  plugins.push_back(make_ticket_plugin());
  plugins.push_back(tree::make_plugin());
  plugins.push_back(lock::make_plugin());
  plugins.push_back(series::make_plugin());
  // The last clients start first, so these also see the upgrade that begins the series' workload.
  plugins.push_back(timestamp::make_plugin());
  return plugins;
}

bool Plugin::choose(std::string_view workload) {
  const auto found = std::ranges::find(workloads_, workload);
  if (found == workloads_.end()) return false;
  chosen_.push_back(found - workloads_.begin());
  return true;
}

}  // namespace ticketd::jepsen
