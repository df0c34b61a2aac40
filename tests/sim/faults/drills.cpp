#include "tests/sim/faults/drills.h"

#include <algorithm>
#include <utility>

#include "replica/replica.h"
#include "services/timestamp/state_machine.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

Drills::Drills(Simulation& simulation, std::function<void()> await_convergence)
    : simulation_(simulation),
      await_convergence_(std::move(await_convergence)),
      random_(stream(simulation.plan.seed, "drills")) {}

void Drills::run() {
  const Plan& plan = simulation_.plan;
  Knobs& knobs = simulation_.knobs;
  const auto converged = [this] { return is_converged(); };
  if (plan.calm || !simulation_.run_until(converged, knobs.raft.election_timeout_max)) return;
  // Make the network and the disks so fast that only timers take noticeable time.
  knobs.delay_min = knobs.write_min = 10;
  knobs.delay_max = knobs.write_max = 20;
  knobs.checkpoint_writes = 1;
  knobs.reports_disconnects = true;
  const Micros now = simulation_.events.now();
  simulation_.run_for(std::max(now, simulation_.network.clogged_until()) - now);
  if (!settle()) return;
  ++simulation_.statistics.drilled;

  const std::size_t voters = configuration().voter_count();
  const auto can_survive = [&](Fault fault) { return voters >= 3 && plan.faults.has(fault); };
  for (const auto& workload : simulation_.workloads) workload->run_drills(*this);
  drill(can_survive(Fault::kTransfers), [this] { transfer_leadership(); });
  drill(can_survive(Fault::kStops), [this] { stop_leader(); });
  drill(can_survive(Fault::kCrashes), [this] { kill_leader(); });
  drill(can_survive(Fault::kPartitions), [this] { cut_off_leader(); });
  drill(can_survive(Fault::kHungDisk), [this] { hang_leader(); });
  drill(can_survive(Fault::kHungDisk) && voters >= 5, [this] { hang_successor(); });
  drill(can_survive(Fault::kFullDisk) && plan.faults.has(Fault::kCrashes),
        [this] { kill_full_leader(); });
  drill(can_survive(Fault::kPartitions), [this] { cut_all_links(); });
  drill(has_room(), [this] { check_availability(); });
  const bool has_bad_disks = can_survive(Fault::kHungDisk) || can_survive(Fault::kSlowDisk) ||
                             can_survive(Fault::kFullDisk);
  drill(has_bad_disks && has_room(), [this] { one_machine_is_bad(); });
  drill(plan.faults.has(Fault::kSlowDisk) && has_room(), [this] { all_disks_are_slow(); });
  network_drill(can_survive(Fault::kDistances), &Drills::leader_is_far);
  // At a shorter distance, the load of this drill would cost too many entries.
  network_drill(can_survive(Fault::kDistances) && knobs.round_trip_max >= 100 * kMillisecond,
                &Drills::learner_is_far);
  network_drill(plan.faults.has(Fault::kThinLinks), &Drills::all_links_are_thin);
  network_drill(can_survive(Fault::kThinLinks) || can_survive(Fault::kWrongMtu),
                &Drills::one_network_is_bad);
  network_drill(can_survive(Fault::kDistances) && can_survive(Fault::kPartitions),
                &Drills::followers_are_divided);
  drill(plan.faults.has(Fault::kMembership), [this] { request_impossible_join(); });
  // Run this drill last, because it may leave behind nodes that the cluster refused to admit.
  drill(plan.faults.has(Fault::kMembership), [this] { request_conflicting_changes(); });
}

void Drills::drill(bool is_enabled, const std::function<void()>& action) {
  if (!is_enabled) return;
  require(simulation_.statistics.drills == 0 || settle(),
          "the cluster did not recover from the previous drill");
  require_equal_statuses();
  require_true_totals();
  ++simulation_.statistics.drills;
  action();
}

/// A service reports totals from its memory. They must not depend on how a member got its state.
void Drills::require_equal_statuses() {
  const std::vector<Process*> members = running();
  // The status of the ticket service has no totals, only the refusals that this member has seen.
  // That of timestamps depends on the member's clock.
  const auto totals = [](const services::Service* service) {
    const std::uint8_t number = service->machine().number();
    const bool is_own = number == ticket::kCommandType || number == timestamp::kServiceNumber;
    return is_own ? "" : service->status();
  };
  const auto agrees = [&](const Process* member) {
    return std::ranges::equal(member->all_services(), members.front()->all_services(), {}, totals,
                              totals);
  };
  require(simulation_.run_until([&] { return std::ranges::all_of(members, agrees); }, kSecond),
          "members with the same state report different totals");
}

void Drills::require_true_totals() {
  TotalsChecks& totals = simulation_.totals;
  std::string wrong;
  const auto are_true = [&] { return (wrong = totals.wrong_gauge()).empty(); };
  constexpr unsigned kEventsBetween = 128;
  if (!simulation_.run_until(are_true, kDefaultTimeout, kEventsBetween)) fail("drill: ", wrong);
  totals.check_counters();
}

bool Drills::move_leadership() {
  if (configuration().voter_count() < 3 || !simulation_.plan.faults.has(Fault::kTransfers))
    return false;
  transfer_leadership();
  return true;
}

bool Drills::has_room() const { return !simulation_.plan.faults.has(Fault::kTinyLimits); }

/// Returns true if there is a leader, the running nodes are exactly the members, and each has
/// applied the whole log. Returns false while another node is about to join.
bool Drills::is_converged() const {
  const Process* leader = simulation_.leader();
  const raft::Index last = simulation_.oracle.reference.last();
  const auto is_ready = [&](const auto& process) {
    if (!process->up()) return process->removed();
    const raft::Member* member = configuration().find(process->durable().member());
    return member != nullptr && member->addresses.peer == process->address() &&
           !process->paused() && !process->stopping() && !simulation_.minority.includes(*process) &&
           process->newest_format() == raft::kNewestLogFormat &&
           process->replica().node().last_index() == last &&
           process->replica().position().index == last;
  };
  return leader != nullptr && leader->replica().node().ready_to_serve() &&
         configuration().log_format() == raft::kNewestLogFormat &&
         std::ranges::all_of(simulation_.processes(), is_ready) &&
         running().size() == configuration().members().size();
}

/// Waits until is_converged() holds and all members have had time to connect. A connection attempt
/// times out after one election timeout, and is retried within half an election timeout.
bool Drills::settle() {
  const auto converged = [this] { return is_converged(); };
  if (!simulation_.run_until(converged, kDefaultTimeout)) return false;
  simulation_.run_for(2 * simulation_.knobs.raft.election_timeout_max);
  return simulation_.run_until(converged, kDefaultTimeout);
}

void Drills::await(std::string_view event, Window window,
                   const std::function<bool()>& has_happened) {
  const Micros began = simulation_.events.now();
  require(simulation_.run_until(has_happened, kDefaultTimeout, 1),
          "drill: timed out waiting until ", event);
  const Micros took = simulation_.events.now() - began;
  require(window.earliest <= took && took <= window.latest, "drill: ", event, " after ", took,
          " us, expected ", window.earliest, " to ", window.latest, " us");
}

void Drills::require_service(std::string_view fault, const std::vector<Process*>& healthy,
                             Probes::Kinds kinds) {
  Probes probes(simulation_, healthy, kinds);
  if (simulation_.run_until([&probes] { return probes.all_done(); }, kDefaultTimeout)) return;
  fail("drill: requests do not succeed while ", fault, ":", probes.refusals());
}

// --- Nodes and links -----------------------------------------------------------------------------

const raft::Configuration& Drills::configuration() const {
  const ReferenceLog& reference = simulation_.oracle.reference;
  return reference.configuration(reference.last()).configuration;
}

std::vector<Process*> Drills::running(const std::vector<Process*>& without) const {
  std::vector<Process*> found;
  for (const auto& process : simulation_.processes()) {
    const bool is_excluded = std::ranges::contains(without, process.get());
    if (process->up() && !is_excluded) found.push_back(process.get());
  }
  return found;
}

Process& Drills::random_process() {
  const std::vector<Process*> all = running();
  return *all[random_.below(all.size())];
}

Cuts Drills::links_of(const std::vector<Process*>& processes) const {
  Cuts cuts;
  for (const Process* process : processes) {
    for (const auto& other : simulation_.processes()) {
      if (other.get() == process) continue;
      cuts.push_back({process->index(), other->index()});
      cuts.push_back({other->index(), process->index()});
    }
  }
  return cuts;
}

void Drills::cut(const Cuts& cuts) {
  for (const Cut& each : cuts) simulation_.network.cut(each.from, each.to);
}

void Drills::heal(const Cuts& cuts) {
  for (const Cut& each : cuts) simulation_.network.heal(each.from, each.to);
}

}  // namespace ticketd::sim
