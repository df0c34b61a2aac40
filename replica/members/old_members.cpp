#include "replica/members/old_members.h"

#include "base/random_id.h"

namespace ticketd::replica {

namespace {

constexpr unsigned kGenerationShift = 32;
constexpr unsigned kRandomShift = 40;

std::uint32_t origin_of(std::uint64_t cluster_id) { return static_cast<std::uint32_t>(cluster_id); }

std::uint8_t generation_of(std::uint64_t cluster_id) {
  return static_cast<std::uint8_t>(cluster_id >> kGenerationShift);
}

}  // namespace

std::uint64_t successor_of(std::uint64_t before) {
  const auto generation = static_cast<std::uint8_t>(generation_of(before) + 1);
  const std::uint64_t random = random_id() >> kRandomShift << kRandomShift;
  return random | std::uint64_t{generation} << kGenerationShift | origin_of(before);
}

bool have_same_origin(std::uint64_t one, std::uint64_t other) {
  return origin_of(one) == origin_of(other);
}

bool may_be_later(std::uint64_t one, std::uint64_t other) {
  return have_same_origin(one, other) &&
         static_cast<std::int8_t>(generation_of(one) - generation_of(other)) >= 0;
}

bool is_later(std::uint64_t one, std::uint64_t other) {
  return may_be_later(one, other) && generation_of(one) != generation_of(other);
}

std::vector<std::string> old_addresses(const store::Identity& identity) {
  return identity.is_founder() ? identity.contacts : std::vector<std::string>();
}

bool OldMembers::heard(std::uint64_t cluster_id, raft::NodeId node, const std::string& address,
                       raft::Time now) {
  if (cluster_id == cluster_id_ || !have_same_origin(cluster_id, cluster_id_)) return false;
  const bool may_be_ahead = may_be_later(cluster_id, cluster_id_);
  if (heard_.size() < kMax || heard_.contains(address)) heard_[address] = {node, now, may_be_ahead};
  return true;
}

std::string OldMembers::present(raft::Time now) {
  std::erase_if(heard_, [&](const auto& each) { return each.second.at + timeout_ <= now; });
  std::string nodes;
  bool may_be_ahead = false;
  for (const auto& [address, heard] : heard_) {
    may_be_ahead = may_be_ahead || heard.may_be_ahead;
    nodes +=
        (nodes.empty() ? "node " : ", node ") + std::to_string(heard.node.value) + " at " + address;
  }
  if (nodes.empty()) return {};
  const std::string why =
      "another cluster with the same data is still running, and both would issue the same numbers";
  if (may_be_ahead) {
    return why + ": stop " + nodes +
           ", or stop this cluster. The other one was recovered or restored, and may have higher "
           "numbers. Keep all data, and see \"Two clusters with the same data\" in recovery.md";
  }
  return why + ": compare both clusters. Only if the other one has served no client since the " +
         "recovery, stop " + nodes +
         ", and run `ticketd drop` on each stopped node before you restart it. Otherwise see \"Two "
         "clusters with the same data\" in recovery.md";
}

}  // namespace ticketd::replica
