#include "replica/old_members.h"

#include <sstream>

#include "replica/random_id.h"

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

bool yields_to(std::uint64_t own, std::uint64_t other) {
  if (own == other || origin_of(own) != origin_of(other)) return false;
  return static_cast<std::int8_t>(generation_of(own) - generation_of(other)) >= 0;
}

std::vector<std::string> old_addresses(const store::Identity& identity) {
  std::vector<std::string> addresses;
  if (identity.join_token != 0) return addresses;
  std::istringstream in(identity.contacts);
  for (std::string address; std::getline(in, address, ',');) addresses.push_back(address);
  return addresses;
}

bool OldMembers::heard(std::uint64_t cluster_id, raft::NodeId node, const std::string& address,
                       raft::Time now) {
  if (!yields_to(cluster_id_, cluster_id)) return false;
  if (heard_.size() < kMax || heard_.contains(address)) heard_[address] = {node, now};
  return true;
}

std::string OldMembers::present(raft::Time now) {
  std::erase_if(heard_, [&](const auto& each) { return each.second.at + timeout_ <= now; });
  std::string nodes;
  for (const auto& [address, heard] : heard_) {
    nodes +=
        (nodes.empty() ? "node " : ", node ") + std::to_string(heard.node.value) + " at " + address;
  }
  if (nodes.empty()) return {};
  return "another cluster with the same data is still running, and both would issue the same "
         "numbers: stop " +
         nodes + ", and run `ticketd drop` on each stopped node before you restart it";
}

}  // namespace ticketd::replica
