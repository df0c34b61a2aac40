#include "replica/members/lineage.h"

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

std::vector<std::string> related_addresses(std::uint64_t cluster_id,
                                           const std::vector<fence::OtherCluster>& others) {
  std::vector<std::string> addresses;
  for (const fence::OtherCluster& other : others) {
    if (other.address.empty() || !have_same_origin(other.id, cluster_id)) continue;
    addresses.push_back(other.address);
  }
  return addresses;
}

std::vector<std::string> old_addresses(const store::Identity& identity) {
  return identity.is_founder() ? identity.contacts : std::vector<std::string>();
}

}  // namespace ticketd::replica
