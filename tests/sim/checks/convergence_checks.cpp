#include "tests/sim/checks/convergence_checks.h"

#include <algorithm>

#include "base/text/format.h"
#include "replica/replica.h"
#include "tests/sim/checks/probes.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Time allowed for the aftereffects of faults to end: delayed frames arrive, hung disks finish
/// their operations, and a node that crashed during its last write restarts.
constexpr Micros kSettleTime = 5'000'000;
/// Time limit for electing a leader after kSettleTime, in election timeouts. Nodes notice after one
/// timeout that there is no leader, and split votes may cost further timeouts. The longest wait in
/// 300 runs was 3.2 timeouts, including kSettleTime.
constexpr Micros kElectionTimeouts = 10;
/// Time limit for answering all clients. A request may time out at several faulty nodes in a row,
/// taking up to 6 s each time. The longest wait in 300 runs was 30 s, including convergence.
constexpr Micros kAnswerTimeout = 60'000'000;
constexpr std::uint64_t kRequests = 3;
/// Time limit for all nodes to reach the same state. Joining nodes retry periodically, and a
/// snapshot chunk may time out twice before it arrives.
constexpr Micros kConvergenceTimeout = 40'000'000;
/// How long the same node must remain the leader, in election timeouts.
constexpr Micros kStableTimeouts = 4;

}  // namespace

ConvergenceChecks::ConvergenceChecks(Simulation& simulation)
    : simulation_(simulation), healed_at_(simulation.events.now()) {}

void ConvergenceChecks::run() {
  await_intact_disks();
  await_leader();
  await_answers();
  stop_workloads();
  await_convergence();
  Probes(simulation_).run();
  for (const auto& workload : simulation_.workloads) workload->check_after_faults();
  await_stable_leader();
  await_empty_members(simulation_);
  check_isolated_successor();
  Drills(simulation_, [this] { await_convergence(); }).run();
}

/// Each node must find its damage, even if no client asks for the damaged records. That ends its
/// process, so the other time limits begin afterwards.
void ConvergenceChecks::await_intact_disks() {
  const auto are_intact = [this] {
    return std::ranges::none_of(simulation_.processes(), [](const auto& process) {
      return process->durable().intact_records && !process->removed();
    });
  };
  const Micros bound = 2 * simulation_.knobs.verify_interval + convergence_timeout();
  require(simulation_.run_until(are_intact, bound), "a node keeps its damaged state table");
  healed_at_ = simulation_.events.now();
}

bool ConvergenceChecks::has_healthy_leader() const {
  const Process* leader = simulation_.leader();
  return leader != nullptr && !simulation_.minority.includes(*leader);
}

bool ConvergenceChecks::has_serving_leader() const {
  return has_healthy_leader() && simulation_.leader()->replica().node().ready_to_serve();
}

/// Waits until there is a healthy leader. A leader with permanent faults (see Minority) is also
/// accepted if it commits entries.
void ConvergenceChecks::await_leader() {
  Micros since = std::max(healed_at_, simulation_.network.clogged_until());
  for (const auto& process : simulation_.processes()) {
    if (!simulation_.minority.includes(*process)) since = std::max(since, process->paused_until());
  }
  const raft::Index before = simulation_.oracle.reference.last();
  const auto commits = [&] { return simulation_.oracle.reference.last() > before; };
  const Micros bound = since - healed_at_ + kSettleTime +
                       kElectionTimeouts * simulation_.knobs.raft.election_timeout_max;
  if (!simulation_.run_until([&] { return has_healthy_leader() || commits(); }, bound)) {
    fail("no leader was elected within ", bound,
         " us after the faults ended:", describe_problems());
  }
  simulation_.statistics.time_to_leader += simulation_.events.now() - healed_at_;
  const auto serves = [&] { return has_serving_leader() || commits(); };
  if (simulation_.run_until(serves, kSettleTime + catch_up_time())) return;
  if (is_sending_snapshot() && simulation_.run_until(serves, convergence_timeout())) return;
  fail("no leader serves requests after the end of the faults:", describe_problems());
}

/// Returns true if the leader is sending a snapshot to a follower. If other nodes are faulty or
/// about to be removed, the leader may need this follower for a majority. Commits then stall until
/// the transfer ends.
bool ConvergenceChecks::is_sending_snapshot() const {
  const Process* leader = simulation_.leader();
  if (leader == nullptr) return false;
  const auto followers = leader->replica().node().followers(leader->local_now());
  return std::any_of(followers.begin(), followers.end(), [](const raft::FollowerStatus& follower) {
    return follower.state == raft::ReplicationState::kSnapshot;
  });
}

/// Waits until all clients have been answered, then stops them.
void ConvergenceChecks::await_answers() {
  Clients& clients = simulation_.clients;
  clients.require_more(kRequests);
  if (!simulation_.run_until([&] { return clients.all_finished(); }, kAnswerTimeout)) {
    fail("clients get no answers after the end of the faults:", clients.describe_unfinished(),
         describe_problems());
  }
  clients.stop_new_requests();
  require(simulation_.run_until([&] { return !clients.has_pending(); }, kAnswerTimeout),
          "a request was not answered after the end of the faults");
}

/// Stops the clients of all workloads, and waits until the cluster has cleaned up after them.
void ConvergenceChecks::stop_workloads() {
  const Knobs& knobs = simulation_.knobs;
  for (const auto& workload : simulation_.workloads) workload->stop();
  for (std::size_t i = 0; i < simulation_.workloads.size(); ++i) {
    const Workload& workload = *simulation_.workloads[i];
    const Micros bound =
        kElectionTimeouts * knobs.raft.election_timeout_max + workload_types()[i].timeout(knobs);
    if (simulation_.run_until([&] { return workload.leftovers().empty(); }, bound)) continue;
    fail(workload.leftovers(), " after the end of the faults:", describe_problems());
  }
}

/// Returns the extra time that a new node needs to receive the whole log. With Fault::kTinyLimits,
/// each entry may take a round trip and a checkpoint.
Micros ConvergenceChecks::catch_up_time() const {
  const Knobs& knobs = simulation_.knobs;
  if (!simulation_.plan.faults.has(Fault::kTinyLimits)) return 0;
  const Micros round = 2 * knobs.delay_max + (4 + knobs.checkpoint_writes) * knobs.write_max +
                       4 * knobs.turn_delay_max;
  return simulation_.oracle.reference.last().value * round;
}

Micros ConvergenceChecks::convergence_timeout() const {
  return kConvergenceTimeout + 2 * simulation_.knobs.raft.snapshot_chunk_timeout + catch_up_time();
}

void ConvergenceChecks::await_convergence() {
  if (!simulation_.run_until([this] { return describe_problems().empty(); },
                             convergence_timeout())) {
    fail("the nodes did not converge after the end of the faults:", describe_problems());
  }
}

/// Checks that a healthy leader stays in place. Nodes with permanent faults must not depose it, and
/// neither must nodes that are unaware of their removal.
void ConvergenceChecks::await_stable_leader() {
  const Micros now = simulation_.events.now();
  if (now < healed_at_ + kSettleTime) simulation_.run_for(healed_at_ + kSettleTime - now);
  require(simulation_.run_until([this] { return has_serving_leader(); }, kAnswerTimeout),
          "the cluster has lost its leader:", describe_problems());
  const Process* leader = simulation_.leader();
  const raft::Term term = leader->replica().node().current_term();
  simulation_.run_for(kStableTimeouts * simulation_.knobs.raft.election_timeout_max);
  const Process* later = simulation_.leader();
  require(later == leader && leader->replica().node().current_term() == term, "process ",
          leader->index(), " was the healthy leader of term ", term, ", but now ",
          later == nullptr ? std::string("there is no leader")
                           : formatted("process {} leads", later->index()));
}

/// Transfers leadership to a node whose outgoing messages are dropped. The node raises its term but
/// cannot win the election. Checks that it follows a leader again once its links are restored.
void ConvergenceChecks::check_isolated_successor() {
  Process& leader = *simulation_.leader();
  const raft::Configuration& configuration = leader.replica().node().configuration().configuration;
  const auto& processes = simulation_.processes();
  const auto found = std::find_if(processes.begin(), processes.end(), [&](const auto& process) {
    return process.get() != &leader && process->up() && !simulation_.minority.includes(*process) &&
           configuration.is_voter(process->durable().member());
  });
  if (found == processes.end()) return;
  const Process& successor = **found;
  const Micros timeout = simulation_.knobs.raft.election_timeout_max;
  Cuts cuts;
  for (const auto& process : processes) {
    if (process.get() != &successor) cuts.push_back({successor.index(), process->index()});
  }
  for (const Cut& cut : cuts) simulation_.network.cut(cut.from, cut.to);
  net::TransferCall call;
  call.target = successor.node_id();
  simulation_.network.client_call(leader, call, timeout, [](const auto&) {});
  simulation_.run_for(timeout);
  for (const Cut& cut : cuts) simulation_.network.heal(cut.from, cut.to);
  // Any node may win the election. A troubled one leads for as long as its faults are brief.
  const auto follows = [&] {
    const Process* winner = simulation_.leader();
    if (!successor.up() || winner == nullptr) return false;
    const raft::Node& node = successor.replica().node();
    return winner->replica().node().ready_to_serve() &&
           node.current_term() == winner->replica().node().current_term() &&
           node.leader() == winner->durable().member();
  };
  require(simulation_.run_until(follows, kSettleTime + kElectionTimeouts * timeout), "process ",
          successor.index(),
          " campaigned while it was isolated, and follows no leader after reconnecting");
}

// --- One state, one membership -------------------------------------------------------------------

std::string ConvergenceChecks::describe_problems() const {
  std::string text;
  for (const auto& process : simulation_.processes()) {
    if (simulation_.minority.includes(*process)) continue;
    if (const std::string what = describe_problems(*process); !what.empty()) {
      text += formatted(" process {} {};", process->index(), what);
    }
  }
  const ReferenceLog& reference = simulation_.oracle.reference;
  for (const raft::Member& member :
       reference.configuration(reference.last()).configuration.members()) {
    if (has_process(member.id)) continue;
    text += formatted(" node {} is a member but has no process;", member.id.node.value);
  }
  return text;
}

/// Returns true if a process runs this member. An old incarnation of a node needs no process if the
/// node was removed, is permanently faulty, or can never rejoin. Returns true in those cases too.
bool ConvergenceChecks::has_process(raft::MemberId member) const {
  const auto& processes = simulation_.processes();
  return std::any_of(processes.begin(), processes.end(), [&](const auto& process) {
    const bool excused = simulation_.minority.includes(*process) || process->removed() ||
                         simulation_.operators.is_permanently_refused(*process);
    return process->durable().member() == member || (process->node_id() == member.node && excused);
  });
}

std::string ConvergenceChecks::describe_problems(const Process& process) const {
  const bool member = simulation_.is_member(process);
  if (!process.up()) {
    if (process.removed() || simulation_.operators.is_permanently_refused(process)) return {};
    if (member) return "is down";
    return process.state() == Process::State::kJoining ? "has not been admitted"
                                                       : "is down and not a member";
  }
  if (member) return describe_member_problem(process);
  return can_learn_of_removal(process) ? "was removed and does not know it" : "";
}

std::string ConvergenceChecks::describe_member_problem(const Process& process) const {
  const ReferenceLog& reference = simulation_.oracle.reference;
  const raft::Index last = reference.last();
  const raft::Index applied = process.replica().position().index;
  if (applied != last) {
    const raft::Node& node = process.replica().node();
    if (!simulation_.is_reachable(process)) return {};
    return formatted("({} in term {}) has applied {} of {}", to_string(node.role()),
                     node.current_term().value, applied.value, last.value);
  }
  const raft::Configuration& now = reference.configuration(last).configuration;
  const raft::Member& self = *now.find(process.durable().member());
  require(!process.durable().identity.learner || self.stays_learner() ||
              simulation_.operators.was_promoted(self.id),
          self.id, " is a permanent learner and was promoted without a request");
  if (self.promote && !self.voter) return "has not been promoted";
  if (self.replaces && now.find(*self.replaces) != nullptr) {
    return "has not replaced its previous incarnation";
  }
  return {};
}

/// Returns true if this removed node knows the current address of at least one member. The node
/// needs such an address to learn of its removal.
bool ConvergenceChecks::can_learn_of_removal(const Process& process) const {
  const auto& others = simulation_.processes();
  return std::any_of(others.begin(), others.end(), [&](const auto& other) {
    return other->up() && !simulation_.minority.includes(*other) && simulation_.is_member(*other) &&
           knows_address_of(process, *other);
  });
}

/// Members have periodic work of their own, so they need not all be empty at the same time.
void await_empty_members(Simulation& simulation) {
  for (std::uint32_t index = 0; index < simulation.processes().size(); ++index) {
    const Process& process = simulation.process(index);
    const auto is_empty = [&] {
      return !process.runs() || process.holds_nothing() || simulation.minority.includes(process) ||
             !simulation.is_member(process) || !simulation.is_reachable(process);
    };
    require(simulation.run_until(is_empty, kAnswerTimeout, 1), "process ", index,
            " still holds a request, a weight or a reservation, although its clients have stopped");
  }
}

}  // namespace ticketd::sim
