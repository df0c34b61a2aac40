// Gives one machine at a time a thin link or a wrong MTU.
#include "tests/sim/faults/faults.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

std::uint64_t draw_thin_link(Random& random, const Knobs& knobs) {
  return random.between(kPacketBytes, 2 * kPacketBytes) * kSecond / knobs.raft.heartbeat_interval;
}

void Faults::begin_bad_networks() {
  const FaultSet& faults = simulation_.plan.faults;
  if (!faults.has(Fault::kThinLinks) && !faults.has(Fault::kWrongMtu)) return;
  // Followers wait longer and longer before they replace another leader for its network. So only
  // the first fault outlasts the time limit of the liveness checks.
  const Knobs& knobs = simulation_.knobs;
  spoil_network_later(LivenessChecks::follower_timeout(knobs) + LivenessChecks::timeout(knobs));
}

void Faults::spoil_network_later(Micros length) {
  const Micros timeout = LivenessChecks::timeout(simulation_.knobs);
  simulation_.events.after(networks_random_.between(timeout / 2, timeout), [this, length] {
    if (!simulation_.network.is_calm()) spoil_network(length);
  });
}

void Faults::spoil_network(Micros length) {
  Random& random = networks_random_;
  const FaultSet& faults = simulation_.plan.faults;
  const Process* victim = simulation_.leader();
  if (victim == nullptr || random.chance(1, 3)) {
    victim = simulation_.processes()[random.below(simulation_.processes().size())].get();
  }
  const bool is_thin =
      faults.has(Fault::kThinLinks) && (!faults.has(Fault::kWrongMtu) || random.chance(1, 2));
  simulation_.record_fault(is_thin ? Fault::kThinLinks : Fault::kWrongMtu, *victim);
  simulation_.log(*victim, is_thin ? "has a thin link" : "has a wrong MTU", " for ", length, " us");
  simulation_.liveness.excuse_until(*victim, simulation_.events.now() + length);
  Uplink& uplink = simulation_.network.uplink(victim->index());
  simulation_.events.after(length, [this, &uplink, usual = uplink] {
    if (simulation_.network.is_calm()) return;
    uplink = usual;
    spoil_network_later(networks_random_.between(1, LivenessChecks::timeout(simulation_.knobs)));
  });
  if (is_thin) uplink.bytes_per_second = draw_thin_link(random, simulation_.knobs);
  uplink.has_wrong_mtu = !is_thin;
}

}  // namespace ticketd::sim
