#include "server/manager_reports.h"

#include <algorithm>

namespace ticketd::server {
namespace {

/// Returns the node's role for status messages, such as "leader in term 2".
std::string role_in_words(replica::Replica& replica) {
  const raft::Node& node = replica.node();
  const std::string term = " in term " + std::to_string(node.current_term().value);
  if (replica.leads()) return "leader" + term;
  const auto leader = node.leader();
  return leader ? "follower of node " + std::to_string(leader->node.value) + term
                : "no leader" + term;
}

}  // namespace

void ManagerReports::send() {
  if (!manager_.listens()) return;
  const NodeState node = state_();
  if (node.needs_time) manager_.ask_for_time();
  if (node.exits) {
    manager_.tell("STOPPING=1\nSTATUS=stopping");
  } else {
    // Report READY even without a leader, because the first of three nodes may wait a long time for
    // the second.
    manager_.tell("READY=1\nSTATUS=" + (node.replica != nullptr ? role_in_words(*node.replica)
                                                                : "waiting for " + node.waits_for));
  }
  if (manager_.watchdog()) manager_.alive();
  timer_.expires_after(
      std::min(kManagerInterval, manager_.watchdog().value_or(kManagerInterval) / 2));
  timer_.async_wait([this](asio::error_code error) {
    if (!error) send();
  });
}

}  // namespace ticketd::server
