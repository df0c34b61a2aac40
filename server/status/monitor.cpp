#include "server/status/monitor.h"

#include <algorithm>

#include "base/text/format.h"

namespace ticketd::server {

namespace {

std::string leader_fault(replica::Replica& replica) {
  if (replica.peers().leader()) return {};
  const auto silence = replica.peers().last_contact();
  return silence ? formatted("no contact for {} s", *silence / 1'000'000)
                 : "no contact since the start";
}

}  // namespace

std::vector<http::Check> Monitor::checks() {
  if (member_.replica == nullptr) {
    return {{"membership", "this node is " + waiting_text()}};
  }
  replica::Replica& replica = *member_.replica;
  const raft::Node& node = replica.node();
  const std::uint64_t behind = node.commit_index().value - replica.position().index.value;
  std::string log_fault = replica.report().is_behind_leader() ? "this node does not keep up" : "";
  if (behind >= kBehindMax) {
    log_fault = formatted("{} committed entries are not applied yet", behind);
  }
  if (log_fault.empty() && replica.disk_hangs()) log_fault = "the disk does not answer";
  return {
      {"service",
       replica.life() == services::Life::kServing && !leaves_ ? "" : "this node is shutting down"},
      {"membership", replica.membership().has_joined() ? "" : replica.membership().progress()},
      {"leader", leader_fault(replica)},
      {"open", replica.why_closed()},
      {"log", log_fault},
  };
}

bool Monitor::is_ready() {
  const std::vector<http::Check> all = checks();
  return std::all_of(all.begin(), all.end(),
                     [](const http::Check& check) { return check.fault.empty(); });
}

std::string Monitor::metrics() {
  metrics::Page page;
  write_node_metrics(page);
  if (member_.replica != nullptr) {
    write_log_metrics(page);
    write_peer_metrics(page);
  }
  write_request_metrics(page);
  write_connection_metrics(page);
  write_security_metrics(page);
  write_access_metrics(page);
  if (member_.replica != nullptr) {
    write_disk_metrics(page);
    write_state_metrics(page);
  }
  write_process_metrics(page);
  return page.take();
}

}  // namespace ticketd::server
