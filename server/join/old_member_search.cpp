#include "server/join/old_member_search.h"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace ticketd::server {

void look_for_old_members(Prober& prober, replica::Replica& replica) {
  if (replica.options().old_addresses.empty()) return;
  replica::Peers& peers = replica.peers();
  const auto addresses = std::make_shared<std::vector<std::string>>();
  const auto seen = [&peers, addresses](const std::vector<replica::ProbeResult>& results) {
    for (std::size_t i = 0; i < results.size(); ++i) {
      const auto& there = results[i].answer;
      // Skip nodes that are not in an open cluster, because they may be waiting to join ours.
      if (!there || there->state != net::Probed::State::kOpen) continue;
      peers.told_of_other_cluster(there->cluster_id, there->member.node, (*addresses)[i]);
    }
  };
  prober.start([&peers, addresses] { return *addresses = peers.old_member_addresses(); }, seen);
}

}  // namespace ticketd::server
