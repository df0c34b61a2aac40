#include "server/status/service_parts.h"

#include "base/text/format.h"
#include "server/status/locks.h"
#include "server/status/series.h"
#include "server/status/timestamps.h"
#include "server/status/units.h"

namespace ticketd::status {

namespace {

Json tree_json(const net::StatusReply& node) {
  return {{"nodes", node.tree_nodes},
          {"sessions", node.tree_sessions},
          {"data_bytes", node.tree_data_bytes}};
}

std::string tree_summary(const net::StatusReply& node) {
  if (node.tree_nodes == 0) return "";
  return formatted("{} nodes, {} sessions, {} of data", number(node.tree_nodes),
                   number(node.tree_sessions), mebibytes(node.tree_data_bytes));
}

}  // namespace

std::vector<ServicePart> service_parts() {
  return {{"tree", tree_json, tree_summary}, locks_part(), series_part(), timestamps_part()};
}

}  // namespace ticketd::status
