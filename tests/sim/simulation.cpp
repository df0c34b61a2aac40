#include "tests/sim/simulation.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/text/format.h"
#include "replica/replica.h"
#include "store/files/durable.h"
#include "tests/sim/checks/convergence_checks.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// The slower checks run once in this many events.
constexpr std::uint64_t kCheckEvery = 256;
constexpr std::uint64_t kCountEvery = 8'192;
constexpr std::uint64_t kScanEvery = 65'536;
/// The simulation is considered stuck in a loop if virtual time does not advance for this many
/// events.
constexpr std::uint64_t kMaxEventsPerMoment = 200'000;
/// A run that hits its time limit with fewer than Statistics::kMinOperations successful requests
/// gets extra time. The extra time is the limit multiplied by this factor.
constexpr Micros kExtraTimeFactor = 4;
/// Maximum time for which faults continue after the clients have completed the planned requests.
constexpr Micros kExtraFaultTime = 5'000'000;
/// Tolerance for a timer that an event loop handles late.
constexpr Micros kLate = 100'000;

}  // namespace

Simulation::Simulation(const Plan& the_plan)
    : Simulation(the_plan, draw_knobs(the_plan), nullptr) {}

Simulation::Simulation(const Plan& the_plan, const Knobs& the_knobs, Observer* the_observer)
    : plan(the_plan),
      knobs(the_knobs),
      oracle(
          knobs.raft, [this](std::uint32_t process) { return processes_[process]->elapsed(); },
          the_observer),
      election_checks(knobs.raft.election_timeout_min),
      network_random(stream(the_plan.seed, "network events")),
      disk_random(stream(the_plan.seed, "disk events")),
      node_random(stream(the_plan.seed, "owner events")),
      fault_random(stream(the_plan.seed, "fault events")),
      load_random(stream(the_plan.seed, "load events")),
      network(*this),
      clients(*this),
      calls(*this),
      operators(*this),
      faults(*this),
      minority(*this),
      liveness(*this),
      refusals(*this),
      totals(*this),
      upgrades(*this),
      observer(the_observer) {
  store::set_fatal_handler([](const std::string& message) {
    if (message.starts_with("the database is damaged")) throw DamageFound(message);
    throw DiskFailed(message);
  });
  // Turn off the log of the replicas, because its lines do not say which node they come from.
  spdlog::set_level(spdlog::level::off);
  for (std::size_t i = 0; i < workload_types().size(); ++i) {
    workloads.push_back(workload_types()[i].make(*this, plan.workload_clients[i]));
  }
  oracle.on_command = [this](const services::Command& command) {
    for (const auto& workload : workloads) workload->committed(command);
  };
  bootstrap();
}

Simulation::~Simulation() = default;

Process& Simulation::add_process(raft::NodeId node) {
  const auto index = static_cast<std::uint32_t>(processes_.size());
  require(index < kMaxProcesses, "too many processes");
  const std::string address = formatted("10.0.0.{}:9000", index);
  processes_.push_back(std::make_unique<Process>(*this, index, node, address));
  return *processes_.back();
}

/// Creates the cluster. Each initial member has a log with one entry, the configuration. With
/// starts_with_one there is only one initial member, and the other nodes join it.
void Simulation::bootstrap() {
  cluster_id = 1 + node_random.next() % 1'000'000;
  const unsigned founders = knobs.starts_with_one ? 1 : plan.voters;
  const bool extreme_drawn = node_random.chance(1, 4);
  const bool extreme_ids = knobs.extreme_ids.value_or(extreme_drawn);
  std::vector<raft::Member> members;
  for (unsigned i = 0; i < plan.voters + plan.learners; ++i) {
    raft::NodeId node(i + 1);
    if (extreme_ids && i == 0) node = raft::NodeId(0);
    if (extreme_ids && i == 1) node = raft::NodeId(~std::uint64_t{0});
    Process& process = add_process(node);
    operators.choose_release(process);
    if (i >= founders && (knobs.starts_with_one || i >= plan.voters)) continue;
    raft::Member member;
    member.id = {node, raft::Incarnation(1)};
    member.voter = true;
    member.addresses = process.addresses();
    members.push_back(member);
  }
  const raft::Configuration configuration(members, knobs.first_log_format);
  const raft::Entry first{raft::Index(1), raft::Term(1), raft::EntryType::kConfiguration,
                          raft::Payload(configuration.encode())};
  for (std::size_t i = 0; i < members.size(); ++i) {
    DurableState& durable = processes_[i]->durable();
    durable.identity.incarnation = raft::Incarnation(1);
    durable.identity.cluster_id = cluster_id;
    durable.bootstrap(first);
    oracle.bootstrapped(durable);
  }
  for (std::size_t i = 0; i < processes_.size(); ++i) {
    Process& process = *processes_[i];
    if (i < members.size()) {
      process.start();
    } else {
      const bool learner = i >= plan.voters && operators.draw_learner();
      events.after(node_random.below(1'000'000), [this, &process, learner] {
        if (process.state() == Process::State::kDown) operators.join(process, false, learner);
      });
    }
  }
}

// --- Events --------------------------------------------------------------------------------------

void Simulation::step() {
  const Micros before = events.now();
  const Event event = events.pop();
  events_at_this_time_ = event.at == before ? events_at_this_time_ + 1 : 0;
  if (events_at_this_time_ > kMaxEventsPerMoment)
    fail("stuck in a loop: too many events at the same virtual time");
  trace(event.at ^ (std::uint64_t{event.process} << 40) ^
        (static_cast<std::uint64_t>(event.kind) << 56));
  dispatch(event);
  ++steps_;
  if (steps_ % kCheckEvery == 0) {
    clients.check_deadlines();
    calls.check_deadlines();
    const auto& process = processes_[(steps_ / kCheckEvery) % processes_.size()];
    if (process->up()) {
      process->until_damage([&] {
        process->replica().check_invariants();
        check_quorum(*process);
        check_leader(*process);
        for (const auto& workload : workloads) workload->check_process(*process);
      });
    }
    check_hung_leader(*process);
  }
  if (steps_ % kCountEvery == 0) totals.check_counters();
  if (steps_ % kScanEvery == 0) oracle.scan();
}

/// Checks that a leader steps down if it loses contact with its majority. Its timeout may have
/// shrunk just now, so it fails only if it is still overdue a little later.
void Simulation::check_quorum(const Process& process) {
  const raft::Node& node = process.replica().node();
  if (node.role() != raft::Role::kLeader) return;
  const auto is_overdue = [this, &process, &node, heard_at = node.leader_heard_at()] {
    const Micros timeout = knobs.raft.election_timeout_max + 2 * node.distances().reach;
    return node.role() == raft::Role::kLeader && !process.paused() &&
           node.leader_heard_at() == heard_at && heard_at + timeout < process.local_now();
  };
  if (!is_overdue()) return;
  const Micros now = events.now();
  events.push_action(now + kLate, process.index(), process.life(), [&, is_overdue, now] {
    require(!is_overdue() || process.resumed_at() > now, "process ", process.index(),
            " still leads, although it has not heard from a majority for ",
            process.local_now().value - node.leader_heard_at().value, " us");
  });
}

/// Checks that a leader steps down if a write hangs, so that another node can lead.
void Simulation::check_leader(const Process& process) const {
  const raft::Node& node = process.replica().node();
  const Micros now = events.now();
  if (node.role() != raft::Role::kLeader || !process.disk().writing() || process.paused() ||
      now - process.resumed_at() < kLate) {
    return;
  }
  const Micros timeout = knobs.raft.election_timeout_max;
  // The check below adds limit / 16 to allow for a slow clock. Drills::one_machine_is_bad() checks
  // that a leader steps down sooner if the others can do without it.
  const Micros limit = std::max(timeout, knobs.request_timeout);
  const Micros written_since = std::max(process.disk().writing_since(), process.resumed_at());
  require(now - written_since <= limit + limit / 16 + kLate, "process ", process.index(),
          " has not stepped down, although a disk write has been pending for ",
          now - process.disk().writing_since(), " us");
}

/// Checks that a leader steps down if its disk hangs, even if it has nothing to write.
void Simulation::check_hung_leader(const Process& process) const {
  if (!process.up() || process.paused() || !process.replica().leads() || !process.disk().hangs()) {
    return;
  }
  const Micros limit =
      replica::DiskWatch::kPingInterval + knobs.request_timeout + knobs.raft.election_timeout_max;
  const Micros hung = events.now() - std::max(process.resumed_at(), process.disk().hung_since());
  require(hung <= limit + limit / 16 + 2 * kLate, "process ", process.index(),
          " has not stepped down, although its disk has hung for ", hung, " us");
}

void Simulation::dispatch(const Event& event) {
  if (event.kind == EventKind::kClient) return clients.wake(event.slot);
  Process* process = event.process == kNoProcess ? nullptr : processes_[event.process].get();
  const bool alive = process == nullptr || (process->life() == event.life && process->up());
  if (event.kind == EventKind::kAction) {
    const auto action = events.take_action(event.slot);
    if (alive) action();
    return;
  }
  if (!alive) {
    if (event.kind == EventKind::kFrame) network.drop(event.slot);
    return;
  }
  if (process != nullptr && process->paused()) {
    Event later = event;
    later.at = process->paused_until();
    return events.push(later);
  }
  switch (event.kind) {
    case EventKind::kFrame:
      ++statistics.deliveries;
      if (process == nullptr) return network.arrive(event.slot);
      return process->enter([&] { network.arrive(event.slot); });
    case EventKind::kAlarm:
      return process->alarm();
    case EventKind::kTurn:
      return process->turn();
    case EventKind::kAction:
    case EventKind::kClient:
      break;
  }
}

void Simulation::run_for(Micros span) {
  const Micros end = events.now() + span;
  while (!events.empty() && events.next_at() <= end) step();
  events.skip_to(end);
}

bool Simulation::run_until(const std::function<bool()>& condition, Micros span,
                           unsigned events_between) {
  const Micros end = events.now() + span;
  while (!condition()) {
    for (unsigned i = 0; i < events_between; ++i) {
      if (events.empty() || events.next_at() > end) return condition();
      step();
    }
  }
  return true;
}

// --- Phases of a run -----------------------------------------------------------------------------

void Simulation::run() {
  clients.begin();
  for (const auto& workload : workloads) workload->begin();
  faults.begin();
  faults.begin_bad_networks();
  operators.begin();
  liveness.begin();
  if (!run_until([this] { return clients.enough(); }, plan.time_ms * 1'000)) {
    ++statistics.out_of_time;
    // The run has hit its time limit, usually because of heavy message loss on top of other faults.
    // Continue without network faults.
    const bool limited = plan.time_ms != Plan().time_ms;
    if (!limited) network.calm_down();
    const auto least = std::min(plan.operations, Statistics::kMinOperations);
    const auto some = [this, least] { return clients.done() >= least; };
    if (!limited) run_until(some, kExtraTimeFactor * plan.time_ms * 1'000);
    statistics.too_few_operations += !some();
  }
  statistics.operations_under_faults += clients.done();
  // At this point there is always a leader, because a client was just answered. Continue the faults
  // for a random time, so that they sometimes end while there is no leader.
  if (!plan.faults.empty()) run_for(fault_random.below(kExtraFaultTime));
  heal();
  ConvergenceChecks(*this).run();
  oracle.scan();
  oracle.audit.finish();
  for (const auto& process : processes_) {
    statistics.unaware_of_removal += process->up() && !is_member(*process);
  }
  statistics.simulated += events.now();
  statistics.elections += oracle.elections;
  statistics.commits += oracle.reference.last().value;
  for (std::size_t i = 0; i < workloads.size(); ++i) {
    statistics.workloads[i] = workloads[i]->counts();
  }
  statistics.truncations += oracle.truncations;
  statistics.branches_replaced += oracle.branches_replaced;
  statistics.overlaps[static_cast<std::size_t>(Overlap::kProposedTwice)] += oracle.proposed_twice;
  statistics.overlaps[static_cast<std::size_t>(Overlap::kElectedInChange)] +=
      oracle.elected_in_change;
  ++statistics.seeds;
}

void Simulation::heal() {
  healed_ = true;
  network.heal_all();
  network.calm_down();
  knobs.delay_max = std::max<Micros>(knobs.delay_min + 1, std::min<Micros>(knobs.delay_max, 2'000));
  // With a tiny journal, longer checkpoints allow fewer entries per second than the clients send.
  knobs.checkpoint_writes = std::min(knobs.checkpoint_writes, 8U);
  for (const auto& process : processes_) {
    if (process->up()) {
      process->disk().heal();  // a paused process resumes by itself
    } else {
      events.after(1 + node_random.below(100'000),
                   [this, &process = *process] { operators.restart(process); });
    }
  }
  minority.begin();
}

Process* Simulation::leader() {
  Process* leader = nullptr;
  for (const auto& process : processes_) {
    if (!process->up() || process->replica().node().role() != raft::Role::kLeader) continue;
    if (leader == nullptr ||
        leader->replica().node().current_term() < process->replica().node().current_term()) {
      leader = process.get();
    }
  }
  return leader;
}

Process* Simulation::former_leader() {
  const Process* newest = leader();
  const auto found = std::find_if(processes_.begin(), processes_.end(), [&](const auto& process) {
    return process.get() != newest && process->up() &&
           process->replica().node().role() == raft::Role::kLeader;
  });
  return found == processes_.end() ? nullptr : found->get();
}

bool Simulation::is_member(const Process& process) const {
  return oracle.reference.configuration(oracle.reference.last())
             .configuration.find(process.durable().member()) != nullptr;
}

bool Simulation::is_reachable(const Process& process) {
  const Process* leader = this->leader();
  if (leader == nullptr) return true;
  std::vector<const Process*> found = {leader};
  for (std::size_t i = 0; i < found.size(); ++i) {
    for (const auto& other : processes_) {
      const bool asks = other->up() && !minority.includes(*other) && is_member(*other);
      if (asks && std::find(found.begin(), found.end(), other.get()) == found.end() &&
          (knows_address_of(*other, *found[i]) || knows_address_of(*found[i], *other))) {
        found.push_back(other.get());
      }
    }
  }
  return std::find(found.begin(), found.end(), &process) != found.end();
}

void Simulation::record_fault(Fault fault, const Process& process) {
  liveness.note_fault();
  Statistics::FaultHits& row = statistics.fault_hits[static_cast<std::size_t>(fault)];
  if (!process.runs()) {
    ++row.down;
    return;
  }
  ++row.by_role[static_cast<std::size_t>(process.replica().node().role())];
  row.saving += process.disk().writing();
  row.installing += oracle.is_replacing_log(process.index());
}

bool knows_address_of(const Process& process, const Process& other) {
  const raft::Node& node = process.replica().node();
  for (const raft::Configuration* known :
       {&node.configuration().configuration, &node.committed_configuration().configuration}) {
    const raft::Member* member = known->find(other.durable().member());
    if (member != nullptr && member->addresses.peer == other.address()) return true;
  }
  return false;
}

namespace {

std::string members_of(const raft::ConfigurationAt& at) {
  std::ostringstream out;
  out << at.index << " {";
  for (const raft::Member& member : at.configuration.members()) {
    out << ' ' << member.id << (member.voter ? "" : member.promote ? "?" : "-");
    if (member.replaces) out << '>' << *member.replaces;
    out << '@' << member.addresses.peer;
  }
  out << " }";
  return std::move(out).str();
}

}  // namespace

std::string Simulation::describe() const {
  std::ostringstream out;
  out << "at " << events.now() << " us, reference log up to " << oracle.reference.last()
      << ", configuration " << members_of(oracle.reference.configuration(oracle.reference.last()))
      << '\n';
  if (healed_ && !minority.describe().empty()) out << " " << minority.describe() << '\n';
  for (const auto& process : processes_) {
    out << "  process " << process->index() << " at " << process->address() << " member "
        << process->durable().member();
    if (process->up()) {
      const raft::Node& node = process->replica().node();
      out << ' ' << to_string(node.role()) << " term " << node.current_term() << " log ("
          << node.compacted_snapshot().index << ", " << node.last_index() << "] commit "
          << node.commit_index() << (process->paused() ? " paused" : "") << " configuration "
          << members_of(node.configuration());
      for (const raft::FollowerStatus& follower : node.followers(process->local_now())) {
        out << "\n    follower " << follower.id << ' ' << to_string(follower.state) << " match "
            << follower.match_index << " next " << follower.next_index << " heard "
            << (follower.last_heard ? formatted("{} us ago", *follower.last_heard) : "never");
      }
    } else {
      out << (process->removed() ? " removed" : " down");
    }
    out << '\n';
  }
  return std::move(out).str();
}

void Simulation::write_line(std::uint32_t process, const std::string& line) const {
  std::fprintf(stderr, "%12.6f  %u  %s\n", static_cast<double>(events.now()) / 1e6, process,
               line.c_str());
}

}  // namespace ticketd::sim
