#include "replica/health/space.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "replica/status/space_advice.h"

namespace ticketd::replica {

std::string any_lack_of_space(const Context& context, const Peers& peers) {
  const store::SpaceReport space = context.disk.space();
  if (space.low || space.full) return lack_of_space(context.self().node, space.disk_short);
  // This runs for every request, so avoid reading the clock unless some voter has reported low
  // space.
  if (!peers.book().voter_low_on_space(context.members(), raft::Time(0), 0)) return {};
  constexpr raft::Micros kFresh = 10'000'000;
  const auto voter = peers.book().voter_low_on_space(context.members(), context.now(), kFresh);
  if (!voter) return {};
  return lack_of_space(voter->node, peers.book().status(*voter)->disk_short.value_or(false));
}

/// All voters store the same data. So if it has filled one database, it is about to fill all
/// others of that size, although they report that only after their next checkpoint.
bool majority_has_space(const Context& context, const Peers& peers) {
  std::uint64_t data_bytes = 0;
  std::vector<std::uint64_t> sizes;
  const auto add = [&](bool is_low, const auto& space) {
    if (is_low) data_bytes = std::max(data_bytes, space.used_bytes);
    if (!is_low) sizes.push_back(space.map_bytes);
  };
  for (const raft::Member& member : context.members().members()) {
    if (!member.voter || !peers.is_present(member.id)) continue;
    if (member.id == context.self()) {
      const store::SpaceReport own = context.disk.space();
      add(own.low || own.full, own);
    } else if (const net::MemberStatus* status = peers.book().status(member.id)) {
      add(status->space_low, *status);
    } else {
      sizes.push_back(0);
    }
  }
  // A size of 0 has not been reported.
  const auto fits = [&](std::uint64_t size) { return size == 0 || fits_into(data_bytes, size); };
  return std::cmp_greater_equal(std::ranges::count_if(sizes, fits),
                                context.members().quorum_size());
}

}  // namespace ticketd::replica
