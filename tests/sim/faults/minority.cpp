#include "tests/sim/faults/minority.h"

#include <utility>
#include <vector>

#include "base/text/format.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

namespace {

/// A duration that is longer than any run.
constexpr Micros kForever = 36'000'000'000;

std::uint32_t bit(const Process& process) { return std::uint32_t{1} << process.index(); }
static_assert(kMaxProcesses <= 32);

}  // namespace

Minority::Minority(Simulation& simulation)
    : simulation_(simulation), random_(stream(simulation.plan.seed, "minority")) {}

bool Minority::includes(const Process& process) const { return (troubled_ & bit(process)) != 0; }
bool Minority::must_stay_down(const Process& process) const { return (down_ & bit(process)) != 0; }
std::string Minority::describe() const { return text_; }

const char* Minority::to_string(Trouble trouble) {
  static constexpr const char* kNames[] = {"down",    "isolated",        "deaf", "mute", "flapping",
                                           "pausing", "with a hung disk"};
  return kNames[static_cast<unsigned>(trouble)];
}

void Minority::begin() {
  if (!random_.chance(1, 2) || simulation_.operators.is_removing()) return;
  std::vector<Process*> candidates;
  for (const auto& process : simulation_.processes()) {
    if (process->durable().intact_records) continue;  // it must repair itself
    if (simulation_.is_member(*process)) candidates.push_back(process.get());
  }
  for (std::uint64_t left = random_.between(1, 3); left > 0 && !candidates.empty();) {
    const auto position = static_cast<std::ptrdiff_t>(random_.below(candidates.size()));
    Process& process = *candidates[static_cast<std::size_t>(position)];
    candidates.erase(candidates.begin() + position);
    constexpr auto kTroubles = static_cast<unsigned>(Trouble::kCount);
    const auto trouble = static_cast<Trouble>(random_.below(kTroubles));
    if (!is_possible(trouble, process)) continue;
    const raft::MemberId member = process.durable().member();
    if (!simulation_.operators.can_lose(member)) continue;
    simulation_.operators.mark_unavailable(member);
    apply_trouble(process, trouble);
    --left;
  }
}

/// Returns true if this permanent fault is possible. The plan must enable that kind of fault.
bool Minority::is_possible(Trouble trouble, const Process& process) const {
  const FaultSet& faults = simulation_.plan.faults;
  switch (trouble) {
    case Trouble::kDown:
      return faults.has(Fault::kCrashes);
    case Trouble::kCutOff:
    case Trouble::kDeaf:
    case Trouble::kMute:
    case Trouble::kFlaps:
      return faults.has(Fault::kPartitions);
    case Trouble::kPauses:
      return faults.has(Fault::kPauses) && process.up();
    case Trouble::kHungDisk:
      return faults.has(Fault::kHungDisk) && process.up();
    case Trouble::kCount:
      break;
  }
  return false;
}

void Minority::apply_trouble(Process& process, Trouble trouble) {
  troubled_ |= bit(process);
  ++simulation_.statistics.troubled;
  simulation_.log(process, "stays ", to_string(trouble));
  text_ += formatted(" process {} stays {};", process.index(), to_string(trouble));
  switch (trouble) {
    case Trouble::kDown:
      down_ |= bit(process);
      return process.crash();
    case Trouble::kCutOff:
    case Trouble::kDeaf:
    case Trouble::kMute:
      for (const Cut& cut :
           around(process, trouble != Trouble::kMute, trouble != Trouble::kDeaf)) {
        simulation_.network.cut(cut.from, cut.to);
      }
      return;
    case Trouble::kFlaps:
      return flap(around(process, true, random_.chance(2, 3)), true);
    case Trouble::kPauses:
      return pause(process);
    case Trouble::kHungDisk:
      return process.disk().hang_until(simulation_.events.now() + kForever);
    case Trouble::kCount:
      break;
  }
}

Cuts Minority::around(const Process& process, bool in, bool out) const {
  Cuts cuts;
  for (const auto& other : simulation_.processes()) {
    if (other.get() == &process) continue;
    if (in) cuts.push_back({other->index(), process.index()});
    if (out) cuts.push_back({process.index(), other->index()});
  }
  return cuts;
}

/// Draws a duration between half a heartbeat interval and several elections.
Micros Minority::interval() {
  const raft::Options& raft = simulation_.knobs.raft;
  return log_uniform(random_, raft.heartbeat_interval / 2, 3 * raft.election_timeout_max);
}

void Minority::flap(Cuts cuts, bool cut) {
  for (const Cut& each : cuts) {
    if (cut) simulation_.network.cut(each.from, each.to);
    if (!cut) simulation_.network.heal(each.from, each.to);
  }
  simulation_.events.after(interval(), [this, cuts = std::move(cuts), cut]() mutable {
    flap(std::move(cuts), !cut);
  });
}

void Minority::pause(Process& process) {
  const Micros span = interval();
  process.pause(span);
  simulation_.events.after(span + interval(), [this, &process] { pause(process); });
}

}  // namespace ticketd::sim
