#include "tests/sim/faults/faults.h"

#include <algorithm>
#include <utility>

#include "replica/replica.h"
#include "tests/sim/simulation.h"

namespace ticketd::sim {

Faults::Faults(Simulation& simulation)
    : simulation_(simulation),
      random_(simulation.fault_random),
      networks_random_(stream(simulation.plan.seed, "bad networks")) {}

void Faults::begin() {
  const Micros interval = simulation_.knobs.fault_interval;
  if (interval == 0) return;
  // Sometimes pause between faults, because a cluster under constant faults makes too little
  // progress to reveal bugs.
  const Micros rest = random_.chance(1, 8) ? random_.between(0, 20'000'000) : 0;
  simulation_.events.after(rest + random_.between(1, 2 * interval), [this] {
    if (simulation_.healed()) return;
    strike();
    begin();
  });
}

void Faults::strike() {
  static constexpr Kind kKinds[] = {{Fault::kPowerCuts, &Faults::cut_power},
                                    {Fault::kCrashes, &Faults::crash},
                                    {Fault::kStops, &Faults::stop},
                                    {Fault::kPartitions, &Faults::partition},
                                    {Fault::kClogs, &Faults::clog},
                                    {Fault::kPauses, &Faults::pause},
                                    {Fault::kHungDisk, &Faults::hang},
                                    {Fault::kIoErrors, &Faults::io_error},
                                    {Fault::kFullDisk, &Faults::fill},
                                    {Fault::kWipes, &Faults::wipe},
                                    {Fault::kClocks, &Faults::jump},
                                    {Fault::kBitRot, &Faults::rot},
                                    {Fault::kDataRot, &Faults::rot_data},
                                    {Fault::kUsurpers, &Faults::depose_leaders},
                                    {Fault::kCompaction, &Faults::request_snapshots}};
  std::vector<Kind> enabled;
  for (const Kind& kind : kKinds) {
    if (simulation_.plan.faults.has(kind.fault)) enabled.push_back(kind);
  }
  if (!enabled.empty()) (this->*enabled[random_.below(enabled.size())].strike)();
}

Micros Faults::longest(const Plan& plan, const Knobs& knobs) {
  Micros clients = knobs.request_timeout;
  for (std::size_t i = 0; i < workload_types().size(); ++i) {
    if (plan.workload_clients[i] == 0) continue;
    clients = std::max(clients, workload_types()[i].timeout(knobs));
  }
  return std::max(2 * LivenessChecks::timeout(knobs),
                  clients + 2 * knobs.raft.election_timeout_max);
}

/// Draws a duration: sometimes too short for an election, mostly long enough for one or two.
Micros Faults::span() {
  if (random_.chance(1, 32)) {
    const Micros longest = Faults::longest(simulation_.plan, simulation_.knobs);
    return random_.between(longest / 2, longest);
  }
  return random_.chance(1, 3) ? log_uniform(random_, 1'000, 200'000)
                              : random_.between(100'000, 4'000'000);
}

Process& Faults::pick() {
  const auto& processes = simulation_.processes();
  return *processes[random_.below(processes.size())];
}

/// Prefers the leader, where faults do the most damage.
Process* Faults::pick_running() {
  if (Process* leader = simulation_.leader(); leader != nullptr && random_.chance(1, 2)) {
    return leader;
  }
  Process& process = pick();
  return process.up() ? &process : nullptr;
}

void Faults::crash() {
  const std::uint64_t kind = random_.below(8);
  if (kind <= 1) {  // crash all processes, or a random half of them
    for (const auto& process : simulation_.processes()) {
      if (kind == 0 || random_.chance(1, 2)) crash_for_a_while(*process);
    }
  } else if (Process* process = pick_running()) {
    crash_for_a_while(*process);
  }
}

void Faults::crash_for_a_while(Process& process) {
  if (!process.up()) return;
  process.crash();
  if (!simulation_.knobs.restarts_crashed) return;
  simulation_.events.after(span(), [this, &process] { simulation_.operators.restart(process); });
}

/// Cuts a node's power. The node may have lost acknowledged data, so its disk is then replaced,
/// like a lost disk.
void Faults::cut_power() {
  if (Process* victim = pick_running()) cut_power_of(*victim);
}

bool Faults::cut_power_of(Process& process) {
  if (!process.up() || !may_lose_disk(process)) return false;
  process.cut_power();
  replace(process);
  return true;
}

void Faults::crash_in_write(Process& process) {
  const bool with_power = simulation_.plan.faults.has(Fault::kPowerCuts) && !simulation_.healed() &&
                          random_.chance(1, 4);
  if (!with_power || !cut_power_of(process)) crash_for_a_while(process);
}

void Faults::stop() {
  Process* process = pick_running();
  if (process == nullptr) return;
  simulation_.record_fault(Fault::kStops, *process);
  process->stop();
  restart_after(*process, random_.between(1'000'000, 6'000'000));
}

void Faults::restart_after(Process& process, Micros delay) {
  simulation_.events.after(delay, [this, &process] {
    constexpr Micros kAgain = 500'000;
    if (process.stopping()) return restart_after(process, kAgain);
    simulation_.operators.restart(process);
  });
}

void Faults::partition() {
  const Process* up = pick_running();
  const Process& one = up != nullptr ? *up : pick();
  const ReferenceLog& reference = simulation_.oracle.reference;
  const raft::Configuration& voters = reference.configuration(reference.last()).configuration;
  // Sometimes partition only the voters, so that a ring partition consists of voters alone.
  const bool only_voters = random_.chance(1, 2);
  std::vector<std::uint32_t> nodes{one.index()};
  for (const auto& process : simulation_.processes()) {
    if (process.get() == &one) continue;
    if (only_voters && !voters.is_voter(process->durable().member())) continue;
    nodes.push_back(process->index());
  }
  if (nodes.size() < 2) return;
  Cuts cuts = draw_partition(random_, std::move(nodes));
  ++simulation_.statistics.partitions;
  if (up != nullptr) simulation_.record_fault(Fault::kPartitions, *up);
  if (random_.chance(1, 4)) return flap(std::move(cuts), simulation_.events.now() + 2 * span());
  cut(cuts);
  simulation_.events.after(span(), [this, cuts = std::move(cuts)] { heal(cuts); });
}

void Faults::cut(const Cuts& cuts) {
  for (const Cut& each : cuts) simulation_.network.cut(each.from, each.to);
}

/// Heals the cuts, unless Simulation::heal() has already healed all links.
void Faults::heal(const Cuts& cuts) {
  if (simulation_.healed()) return;
  for (const Cut& each : cuts) simulation_.network.heal(each.from, each.to);
}

/// Alternately cuts and heals the links. Each phase lasts about one election timeout.
void Faults::flap(Cuts cuts, Micros until) {
  const auto span = [this] {
    const Micros longest = simulation_.knobs.raft.election_timeout_max;
    return random_.between(longest / 4, 2 * longest);
  };
  ++simulation_.statistics.flaps;
  cut(cuts);
  simulation_.events.after(span(), [this, cuts = std::move(cuts), until, rest = span()]() mutable {
    heal(cuts);
    if (simulation_.events.now() >= until) return;
    simulation_.events.after(rest, [this, cuts = std::move(cuts), until]() mutable {
      if (!simulation_.healed()) flap(std::move(cuts), until);
    });
  });
}

void Faults::depose_leaders() {
  const Process* leader = simulation_.leader();
  if (leader == nullptr) return;
  simulation_.record_fault(Fault::kUsurpers, *leader);
  isolate_leader(*leader, random_.between(1, 4));
}

/// Isolates the leader until the other nodes have had time to elect a successor. Then isolates the
/// successor and reconnects the old leader, whose log may have diverged. Repeats this for up to
/// `leaders` leaders.
void Faults::isolate_leader(const Process& leader, std::uint64_t leaders) {
  const raft::Options& raft = simulation_.knobs.raft;
  const bool late = random_.chance(1, 2);
  const Micros span =
      random_.between(raft.election_timeout_min, (late ? 1 : 2) * raft.election_timeout_max);
  std::vector<std::uint32_t> others;
  for (const auto& process : simulation_.processes()) {
    if (process.get() != &leader) others.push_back(process->index());
  }
  if (others.empty()) return;
  const Cuts cuts = cuts_between({leader.index()}, others, late);
  if (late) {
    delay_answers_then_cut(leader, cuts);
  } else {
    cut(cuts);
  }
  simulation_.events.after(span, [this, cuts, leaders] {
    if (simulation_.healed()) return;
    const Process* next = simulation_.leader();
    if (leaders > 1 && next != nullptr && next->index() != cuts.front().from) {
      isolate_leader(*next, leaders - 1);
    }
    heal(cuts);
  });
}

/// Delays the replies to the leader's last messages, and then isolates the leader. The stale
/// replies may reach the leader before it learns that it was deposed.
void Faults::delay_answers_then_cut(const Process& leader, const Cuts& cuts) {
  const raft::Options& raft = simulation_.knobs.raft;
  for (const Cut& each : cuts) {
    const Micros length = random_.between(raft.election_timeout_min, raft.election_timeout_max);
    simulation_.network.clog(each.to, leader.index(), simulation_.events.now() + length);
  }
  // This delay is shorter than any election timeout, so the links are cut before isolate_leader()
  // heals them.
  simulation_.events.after(raft.heartbeat_interval, [this, cuts] {
    if (!simulation_.healed()) cut(cuts);
  });
}

/// Delays all messages of one process and then delivers them together, when they are outdated.
void Faults::clog() {
  const auto& processes = simulation_.processes();
  const Process* one = pick_running();
  const Micros until = simulation_.events.now() + span();
  const bool in = random_.chance(1, 2);
  const bool out = !in || random_.chance(1, 2);
  if (one == nullptr) return;
  ++simulation_.statistics.clogs;
  simulation_.record_fault(Fault::kClogs, *one);
  for (const auto& other : processes) {
    if (other.get() == one || random_.chance(1, 4)) continue;
    if (in) simulation_.network.clog(other->index(), one->index(), until);
    if (out) simulation_.network.clog(one->index(), other->index(), until);
  }
}

void Faults::pause() {
  Process* process = pick_running();
  if (process == nullptr) return;
  ++simulation_.statistics.pauses;
  simulation_.record_fault(Fault::kPauses, *process);
  process->pause(span());
}

void Faults::hang() {
  Process* process = pick_running();
  if (process == nullptr) return;
  ++simulation_.statistics.hangs;
  simulation_.record_fault(Fault::kHungDisk, *process);
  const Micros until = simulation_.events.now() + span();
  process->disk().hang_until(until);
  if (process == simulation_.leader() && random_.chance(1, 2)) hang_next_leader(*process, until);
}

/// Makes the next leader's disk hang while the leader has nothing to write, so that no slow write
/// reveals the hang. The hang begins once the leader has written its first entry. The other disks
/// hang even earlier, so that this entry stays uncommitted.
void Faults::hang_next_leader(const Process& former, Micros until) {
  constexpr Micros kAgain = 200;
  if (simulation_.healed() || simulation_.events.now() >= until) return;
  Process* leader = simulation_.leader();
  const bool is_new =
      leader != nullptr && leader != &former && !leader->replica().node().ready_to_serve();
  if (is_new) {
    for (const auto& other : simulation_.processes()) {
      if (other->up() && other.get() != leader) other->disk().hang_until(until);
    }
    if (!leader->disk().writing()) return leader->disk().hang_until(until);
  }
  simulation_.events.after(kAgain, [this, &former, until] { hang_next_leader(former, until); });
}

void Faults::io_error() {
  Process* process = pick_running();
  if (process == nullptr) return;
  using Failing = SimulatedFile::Failing;
  process->disk().fail_next_job(random_.chance(1, 2) ? Failing::kSync : Failing::kWrite);
}

void Faults::disk_failed(Process& process) {
  const bool flushed = simulation_.knobs.durability == Durability::kHigh;
  if (flushed || !cut_power_of(process)) crash_for_a_while(process);
}

void Faults::fill() {
  Process* process = pick_running();
  if (process == nullptr) return;
  ++simulation_.statistics.full;
  simulation_.record_fault(Fault::kFullDisk, *process);
  const bool full = random_.chance(1, 3);
  const Micros length = span();
  simulation_.liveness.space_is_low_until(*process, simulation_.events.now() + length);
  process->disk().set_space(true, full);
  simulation_.events.push_action(simulation_.events.now() + length, process->index(),
                                 process->life(),
                                 [process] { process->disk().set_space(false, false); });
}

/// Requests several snapshots in a row, as backups would. A member may still be reading an earlier
/// snapshot at that time.
void Faults::request_snapshots() {
  request_snapshot(random_.between(1, 6), log_uniform(random_, 1'000, 500'000));
}

void Faults::on_snapshot_read() {
  const bool orders = simulation_.plan.faults.has(Fault::kCompaction) && !simulation_.healed();
  if (!orders || !random_.chance(1, 8)) return;
  const Micros interval = log_uniform(random_, 1'000, 200'000);
  simulation_.events.after(interval, [this, more = random_.between(2, 6), interval] {
    if (!simulation_.healed()) request_snapshot(more, interval);
  });
}

void Faults::request_snapshot(std::uint64_t more, Micros interval) {
  if (Process* leader = simulation_.leader()) {
    ++simulation_.statistics.snapshot_requests;
    leader->on_loop([leader] { leader->replica().make_snapshot([](const net::Reply&) {}); });
  }
  if (more == 0) return;
  simulation_.events.after(interval, [this, more, interval] {
    if (!simulation_.healed()) request_snapshot(more - 1, interval);
  });
}

/// Returns true if the cluster can afford to lose this disk, even during a membership change.
bool Faults::may_lose_disk(const Process& process) const {
  const raft::MemberId member = process.durable().member();
  return process.state() != Process::State::kJoining && !process.removed() &&
         member.incarnation.value != 0 && simulation_.operators.can_lose(member);
}

void Faults::wipe() {
  Process& victim = pick();
  if (!may_lose_disk(victim)) return;
  ++simulation_.statistics.wipes;
  simulation_.record_fault(Fault::kWipes, victim);
  if (victim.up()) victim.crash();
  simulation_.log(victim, "loses its disk");
  replace(victim);
}

void Faults::replace(Process& process) {
  simulation_.operators.mark_lost(process.durable().member());
  process.replace_disk();
  simulation_.events.after(span(), [this, &process] {
    const bool fresh = process.durable().identity.join_token == 0;
    if (process.state() == Process::State::kDown && fresh) {
      Operators& operators = simulation_.operators;
      operators.join(process, true, operators.stays_learner(process.node_id()));
    }
  });
}

/// Flips a bit in the journal of a stopped node.
void Faults::rot() {
  Process& victim = pick();
  if (victim.durable().has_bit_rot || !may_lose_disk(victim)) return;
  simulation_.record_fault(Fault::kBitRot, victim);
  if (victim.up()) crash_for_a_while(victim);
  DurableState& durable = victim.durable();
  const DurableState::RotPosition position = durable.draw_rot(random_);
  ++simulation_.statistics.rot;
  durable.rot(position, static_cast<unsigned>(random_.below(8)));
  simulation_.log(victim, "has a flipped bit at byte ", position.offset, " of its journal",
                  position.acknowledged ? ", in acknowledged data" : "");
  if (!position.acknowledged) return;
  ++simulation_.statistics.rot_in_promises;
  simulation_.operators.mark_lost(durable.member());
}

void Faults::jump() {
  Process* process = pick_running();
  if (process == nullptr) return;
  ++simulation_.statistics.jumps;
  simulation_.record_fault(Fault::kClocks, *process);
  process->jump_clock(log_uniform(random_, 1'000, 5'000'000));
}

}  // namespace ticketd::sim
