#include "tests/sim/faults/operators.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text/format.h"
#include "replica/members/joining.h"
#include "replica/members/standing.h"
#include "replica/replica.h"
#include "services/ticket/command.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

constexpr Micros kCallTimeout = 7'000'000;
constexpr Micros kAskAgain = 1'000'000;

}  // namespace

Operators::Operators(Simulation& simulation)
    : simulation_(simulation),
      random_(simulation.node_random),
      learners_random_(stream(simulation.plan.seed, "learners")),
      has_learners_(!simulation.plan.calm && learners_random_.chance(1, 4)) {}

void Operators::begin() {
  const FaultSet& faults = simulation_.plan.faults;
  if (!faults.has(Fault::kMembership) && !faults.has(Fault::kTransfers) &&
      !faults.has(Fault::kUpgrades)) {
    return;
  }
  simulation_.events.after(random_.between(1, 2 * simulation_.knobs.operator_interval), [this] {
    if (simulation_.healed()) return;
    act();
    begin();
  });
}

void Operators::act() {
  std::vector<void (Operators::*)()> acts;
  if (simulation_.plan.faults.has(Fault::kMembership)) {
    acts = {&Operators::add_node, &Operators::remove_node, &Operators::move_node};
    if (has_learners_) acts.push_back(&Operators::promote);
  }
  if (simulation_.plan.faults.has(Fault::kTransfers)) {
    acts.push_back(&Operators::transfer);
    acts.push_back(&Operators::transfer);
  }
  if (simulation_.plan.faults.has(Fault::kUpgrades)) acts.push_back(&Operators::upgrade);
  (this->*acts[random_.below(acts.size())])();
}

// --- Joining -------------------------------------------------------------------------------------

bool Operators::draw_learner() { return has_learners_ && learners_random_.chance(2, 3); }

bool Operators::stays_learner(raft::NodeId node) const {
  const ReferenceLog& reference = simulation_.oracle.reference;
  const raft::Member* member =
      reference.configuration(reference.last()).configuration.find_node(node);
  return member != nullptr && member->stays_learner();
}

void Operators::join(Process& joiner, bool replace, bool learner) {
  require(joiner.state() == Process::State::kDown, "a running process cannot join");
  store::Identity& identity = joiner.durable().identity;
  identity.join_token = 1 + random_.below(~std::uint64_t{0} - 1);
  identity.replace = replace;
  identity.learner = learner;
  simulation_.record_fault(Fault::kMembership, joiner);
  choose_release(joiner);
  joiner.set_joining(true);
  simulation_.log(joiner, "asks to join", learner ? " as a learner" : "",
                  replace ? " in place of its previous incarnation" : "");
  request_join(joiner.index(), {});
}

void Operators::restart(Process& process) {
  if (process.state() != Process::State::kDown || process.removed()) return;
  if (simulation_.minority.must_stay_down(process)) return;
  choose_release(process);
  const store::Identity& identity = process.durable().identity;
  store::Opened opened;
  if (identity.is_admitted() || identity.join_token != 0) opened.identity = identity;
  opened.restored.last_index = process.durable().last_index();
  const auto step =
      replica::decide_start(replica::standing_of(opened), replica::StartMode::kRejoin);
  if (step == replica::StartStep::kServe) {
    ++simulation_.statistics.starts;
    process.start();
  } else if (step == replica::StartStep::kAskForAdmission) {
    process.set_joining(true);
    request_join(process.index(), {});
  }
}

Process* Operators::contact_at(const std::string& address) {
  std::vector<Process*> up;
  for (const auto& process : simulation_.processes()) {
    if (!process->up()) continue;
    if (process->address() == address) return process.get();
    up.push_back(process.get());
  }
  return up.empty() ? nullptr : up[random_.below(up.size())];
}

void Operators::retry_later(std::uint32_t joiner, std::string contact) {
  simulation_.events.after(
      random_.between(kAskAgain / 2, kAskAgain),
      [this, joiner, contact = std::move(contact)] { request_join(joiner, contact); });
}

void Operators::request_join(std::uint32_t index, std::string contact) {
  Process& joiner = simulation_.process(index);
  if (joiner.state() != Process::State::kJoining) return;
  Process* asked = contact_at(contact);
  if (asked == nullptr) return retry_later(index, {});
  const store::Identity& identity = joiner.durable().identity;
  net::JoinCall call = replica::join_call(identity, joiner.addresses());
  call.newest_format = joiner.newest_format();
  call.spare_living = false;  // so the Raft core alone must spare a voter
  simulation_.network.client_call(
      *asked, call, kCallTimeout,
      [this, index, token = identity.join_token](const std::optional<net::Reply>& reply) {
        Process& asker = simulation_.process(index);
        const bool still = asker.state() == Process::State::kJoining &&
                           asker.durable().identity.join_token == token;
        if (!still) return;
        if (!reply) return retry_later(index, {});
        if (const auto* joined = std::get_if<net::JoinReply>(&*reply)) {
          return admitted(asker, *joined);
        }
        const auto& error = std::get<net::ErrorReply>(*reply);
        if (error.code == services::Reason::kRefused) return join_refused(asker);
        if (!error.leader_peer_address.empty()) {
          return request_join(index, error.leader_peer_address);
        }
        retry_later(index, {});
      });
}

void Operators::admitted(Process& joiner, const net::JoinReply& reply) {
  ++simulation_.statistics.joins;
  simulation_.statistics.learners += joiner.durable().identity.learner;
  store::Identity& identity = joiner.durable().identity;
  // A node may get a second incarnation only if it was removed before it received its first entry.
  require(identity.incarnation.value == 0 || identity.incarnation == reply.self.incarnation ||
              !simulation_.is_member(joiner),
          "a node got two incarnations for one join token");
  identity = replica::admitted_as(identity, reply);
  joiner.start();
}

/// Retries a refused join later. The retry uses a new token and the newest release, and does not
/// ask to be a permanent learner.
void Operators::join_refused(Process& joiner) {
  simulation_.log(joiner, "is refused");
  refused_.insert(joiner.index());
  const bool replace = joiner.durable().identity.replace;
  joiner.set_joining(false);
  // Upgrade the node, because the cluster may have refused it for running an old release.
  joiner.set_release(raft::kNewestLogFormat);
  if (joiner.durable().identity.incarnation.value != 0) mark_lost(joiner.durable().member());
  joiner.replace_disk();
  simulation_.events.after(random_.between(1, 5 * kAskAgain), [this, &joiner, replace] {
    const bool fresh = joiner.durable().identity.join_token == 0;
    if (joiner.state() == Process::State::kDown && fresh) join(joiner, replace);
  });
}

bool Operators::is_permanently_refused(const Process& joiner) const {
  const ReferenceLog& reference = simulation_.oracle.reference;
  const raft::Member* holder =
      reference.configuration(reference.last()).configuration.find_node(joiner.node_id());
  const store::Identity& identity = joiner.durable().identity;
  // Token 0 does not identify a node, because many nodes share it: all initial members, and nodes
  // that are about to retry their join. Any other join token is unique.
  const bool another =
      holder != nullptr && (identity.join_token == 0 || holder->join_token != identity.join_token);
  return refused_.contains(joiner.index()) && !identity.replace && another;
}

// --- Lost disks ----------------------------------------------------------------------------------

bool Operators::is_lost(raft::MemberId member) const {
  return lost_.contains(member) ||
         std::ranges::any_of(simulation_.processes(), [member](const auto& process) {
           return process->durable().member() == member && process->durable().intact_records;
         });
}

bool Operators::enough_live(const raft::Configuration& configuration,
                            raft::MemberId also_lost) const {
  const std::vector<raft::Member>& members = configuration.members();
  std::size_t live = 0, all = 0;
  for (const raft::Member& member : members) {
    const bool leaves = std::any_of(members.begin(), members.end(), [&](const raft::Member& other) {
      return other.replaces == member.id;
    });
    all += !leaves && (!member.stays_learner() || promoted_.contains(member.id));
    live += member.voter && !leaves && member.id != also_lost && !is_lost(member.id) &&
            !unavailable_.contains(member.id) && !may_be_removed(member.id.node);
  }
  return live * 2 > all;
}

bool Operators::can_lose(raft::MemberId member) const {
  for (const auto& process : simulation_.processes()) {
    const raft::Configuration newest = process->durable().newest_configuration();
    if (newest.find(member) != nullptr && !enough_live(newest, member)) return false;
    if (!process->up()) continue;
    const raft::Node& node = process->replica().node();
    for (const raft::Configuration* known :
         {&node.configuration().configuration, &node.committed_configuration().configuration}) {
      if (known->find(member) != nullptr && !enough_live(*known, member)) return false;
    }
  }
  const raft::Configuration& reference =
      simulation_.oracle.reference.configuration(simulation_.oracle.reference.last()).configuration;
  return reference.find(member) == nullptr || enough_live(reference, member);
}

bool Operators::is_removing() const {
  return std::any_of(removal_requested_at_.begin(), removal_requested_at_.end(),
                     [this](const auto& asked) { return may_be_removed(asked.first); });
}

/// Returns true if a removal was requested so recently that it may still be appended to the log.
bool Operators::may_be_removed(raft::NodeId node) const {
  const auto asked = removal_requested_at_.find(node);
  return asked != removal_requested_at_.end() &&
         simulation_.events.now() - asked->second < 2 * kCallTimeout;
}

// --- Membership changes --------------------------------------------------------------------------

void Operators::add_node() {
  const auto& processes = simulation_.processes();
  // Let a node that was removed join again with an empty disk.
  for (const auto& process : processes) {
    if (!process->removed() || process->state() != Process::State::kDown) continue;
    process->replace_disk();
    return join(*process, false, draw_learner());
  }
  if (processes.size() >= 9) return;
  join(simulation_.add_process(raft::NodeId(next_node_++)), false, draw_learner());
}

void Operators::remove_node() {
  const Process* leader = simulation_.leader();
  if (leader == nullptr) return;
  const raft::Configuration& configuration = leader->replica().node().configuration().configuration;
  if (configuration.voter_count() < 2) return;
  const auto& members = configuration.members();
  const raft::MemberId victim = members[random_.below(members.size())].id;
  if (!can_lose(victim)) return;
  ++simulation_.statistics.removals;
  for (const auto& process : simulation_.processes()) {
    if (process->durable().member() == victim)
      simulation_.record_fault(Fault::kMembership, *process);
  }
  const bool of_any_incarnation = !random_.chance(1, 2);
  Process* asked = contact_at(random_.chance(1, 4) ? std::string() : leader->address());
  request_removal(*asked, victim, of_any_incarnation);
}

void Operators::request_removal(Process& asked, raft::MemberId victim, bool of_any_incarnation) {
  removal_requested_at_[victim.node] = simulation_.events.now();
  net::RemoveCall call{victim.node, std::nullopt};
  if (!of_any_incarnation) call.incarnation = victim.incarnation;
  simulation_.network.client_call(asked, call, kCallTimeout, [](const auto&) {});
}

/// Returns true if all members know each other's addresses. Only then may a node change its
/// address. Otherwise two nodes that have both moved might never find each other, because they need
/// a third node that knows their current addresses.
bool Operators::all_reachable() const {
  const ReferenceLog& reference = simulation_.oracle.reference;
  const raft::Configuration& now = reference.configuration(reference.last()).configuration;
  for (const auto& process : simulation_.processes()) {
    const raft::Member* member = now.find(process->durable().member());
    if (member == nullptr) continue;
    if (member->addresses.peer != process->address()) return false;
    if (process->durable().newest_configuration() != now) return false;
  }
  return true;
}

void Operators::move_node() {
  const auto& processes = simulation_.processes();
  Process& process = *processes[random_.below(processes.size())];
  if (!process.up() || !all_reachable()) return;
  ++simulation_.statistics.moves;
  simulation_.record_fault(Fault::kMembership, process);
  process.crash();
  process.move_to(formatted("10.0.1.{}:{}", process.index(), 1'000 + random_.below(60'000)));
  simulation_.events.after(random_.between(1'000, 1'000'000),
                           [this, &process] { restart(process); });
}

void Operators::transfer() {
  Process* leader = simulation_.leader();
  if (leader == nullptr) return;
  ++simulation_.statistics.transfers;
  simulation_.record_fault(Fault::kTransfers, *leader);
  const raft::Node& node = leader->replica().node();
  simulation_.statistics.count(Overlap::kHandedOverInChange,
                               node.configuration().index > node.commit_index());
  net::TransferCall call;
  if (random_.chance(1, 2)) {
    const auto& members = leader->replica().node().configuration().configuration.members();
    call.target = members[random_.below(members.size())].id.node;
  }
  simulation_.network.client_call(*leader, call, kCallTimeout, [](const auto&) {});
}

/// Promotes a permanent learner, like `ticketd join` without --learner.
void Operators::promote() {
  for (const auto& process : simulation_.processes()) {
    if (!process->up() || !stays_learner(process->node_id())) continue;
    store::Identity& identity = process->durable().identity;
    if (!simulation_.is_member(*process) || !learners_random_.chance(1, 2)) continue;
    // Damage to a permanent learner has not counted against the majority.
    if (is_lost(process->durable().member())) continue;
    ++simulation_.statistics.promotions;
    promoted_.insert(process->durable().member());
    identity.learner = false;
    net::JoinCall call;
    call.node = identity.node;
    call.join_token = identity.join_token;
    call.addresses = process->addresses();
    call.newest_format = process->newest_format();
    call.is_member = true;
    const Process* leader = simulation_.leader();
    Process* asked = contact_at(leader != nullptr ? leader->address() : std::string());
    simulation_.network.client_call(*asked, call, kCallTimeout, [](const auto&) {});
    return;
  }
}

// --- Releases ------------------------------------------------------------------------------------

void Operators::upgrade() {
  const Process* leader = simulation_.leader();
  if (leader == nullptr || simulation_.knobs.upgrade_after) return;
  simulation_.record_fault(Fault::kUpgrades, *leader);
  simulation_.network.client_call(*contact_at(leader->address()), net::UpgradeCall{}, kCallTimeout,
                                  [](const std::optional<net::Reply>&) {});
}

/// Picks a random release that can read the disk, or the newest release if the faults have ended.
void Operators::choose_release(Process& process) {
  if (!simulation_.plan.faults.has(Fault::kUpgrades)) return;
  const raft::LogFormat earlier = simulation_.knobs.raft.oldest_written_format;
  const bool may_go_back =
      !simulation_.healed() && process.durable().newest_configuration().log_format() <= earlier;
  process.set_release(may_go_back && random_.chance(1, 3) ? earlier : raft::kNewestLogFormat);
}

void Operators::upgrade_outdated(Process& process) {
  require(process.was_downgraded(), process.durable().member(),
          " cannot read the cluster's log format, although it was never downgraded");
  // Restart the process in a separate event, because it cannot be destroyed during its own event.
  simulation_.events.push_action(
      simulation_.events.now(), process.index(), process.life(), [this, &process] {
        ++simulation_.statistics.outdated_nodes;
        process.crash();
        simulation_.events.after(random_.between(1, kAskAgain), [this, &process] {
          if (process.state() == Process::State::kDown) restart(process);
        });
      });
}

}  // namespace ticketd::sim
