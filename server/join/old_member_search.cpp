#include "server/join/old_member_search.h"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/log/logger.h"
#include "store/files/file.h"
#include "store/files/layout.h"

namespace ticketd::server {

void look_for_old_members(Prober& prober, replica::Replica& replica) {
  if (replica.options().old_addresses.empty()) return;
  replica::Peers& peers = replica.peers();
  const auto addresses = std::make_shared<std::vector<std::string>>();
  const auto seen = [&peers, addresses](const std::vector<replica::ProbeResult>& results) {
    for (std::size_t i = 0; i < results.size(); ++i) {
      const auto& there = results[i].answer;
      // Skip nodes that are not in an open cluster, because they may be waiting to join ours.
      if (!there) continue;
      const bool is_fenced = there->activity == net::Activity::kFenced;
      if (there->state != net::Probed::State::kOpen && !is_fenced) continue;
      peers.told_of_other_cluster(there->cluster_id, there->member.node, (*addresses)[i],
                                  there->activity);
    }
  };
  prober.start([&peers, addresses] { return *addresses = peers.old_member_addresses(); }, seen);
}

store::FenceFile stored_fence(const std::string& path) {
  if (const auto file = store::FenceFile::read(path)) return *file;
  if (const std::string name = store::in_directory(path, store::kFenceFile); store::exists(name)) {
    logger::warn("cannot read {}; the other members tell this node whether it is fenced", name);
  }
  return {};
}

void store_fence(store::LmdbDisk& disk, const std::string& path, const store::FenceFile& file) {
  disk.run_later([path, file] {
    if (const Status written = file.write(path); !written) {
      logger::warn("{}; after a restart, this node may not know which cluster replaced which",
                   written.error().message);
    }
  });
}

}  // namespace ticketd::server
