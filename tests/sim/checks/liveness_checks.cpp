#include "tests/sim/checks/liveness_checks.h"

#include <algorithm>
#include <set>

#include "replica/replica.h"
#include "tests/sim/checks/probes.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Time to reconnect and catch up after the last fault, in election timeouts.
constexpr Micros kSettleTimeouts = 5;
/// Time limit for answering a request, in election timeouts. It starts after kSettleTimeouts, and
/// includes retries of refused requests.
constexpr Micros kAnswerTimeouts = 10;
/// Maximum message loss, in permille, at which the liveness checks still run.
constexpr unsigned kMaxLoss = 20;

bool has_little_loss(const Knobs& knobs) {
  return knobs.loss_permille + knobs.break_permille + knobs.damage_permille +
             knobs.long_delay_permille <=
         kMaxLoss;
}

/// Returns the election timeout of the farthest member.
Micros far_timeout(const Knobs& knobs) {
  return knobs.raft.election_timeout_max + 2 * knobs.round_trip_max;
}

}  // namespace

Micros LivenessChecks::timeout(const Knobs& knobs) {
  return (kSettleTimeouts + kAnswerTimeouts) * far_timeout(knobs);
}

// A bad leader may keep an attempt until it times out, and elections come on top of that.
Micros LivenessChecks::follower_timeout(const Knobs& knobs) {
  return 2 * (timeout(knobs) + knobs.request_timeout);
}

LivenessChecks::LivenessChecks(Simulation& simulation) : simulation_(simulation) {}
LivenessChecks::~LivenessChecks() = default;

void LivenessChecks::begin() {
  // With tiny limits, the requests of other clients may leave no room for a probe.
  const bool has_room = !simulation_.plan.faults.has(Fault::kTinyLimits);
  if (!has_room || !has_little_loss(simulation_.knobs)) return;
  simulation_.events.after(simulation_.knobs.raft.election_timeout_max, [this] {
    if (simulation_.healed()) return cancel_probes();
    check();
    begin();
  });
}

void LivenessChecks::space_is_low_until(const Process& process, Micros moment) {
  excuse_until(process, moment + kSpaceReportTimeout);
}

void LivenessChecks::excuse_until(const Process& process, Micros moment) {
  Micros& until = excused_until_[process.index()];
  until = std::max(until, moment);
}

void LivenessChecks::note_fault() { last_fault_at_ = simulation_.events.now(); }

std::optional<Micros> LivenessChecks::steady_since(const Process& process) const {
  const Micros timeout = simulation_.knobs.raft.election_timeout_max;
  // Records that are not cached may take longer to load than a request may wait.
  if (simulation_.plan.faults.has(Fault::kColdState) || !leadership_ ||
      simulation_.events.now() > checked_at_ + timeout ||
      simulation_.processes().size() > lagged_at_.size()) {
    return std::nullopt;
  }
  const Process& leader = simulation_.process(leadership_->process);
  const std::optional<Micros> own = healthy_since(process);
  if (!own || !leader.up() || !leader.replica().leads() ||
      leader.replica().node().current_term() != leadership_->term ||
      process.replica().node().leader() != leader.durable().member()) {
    return std::nullopt;
  }
  const std::optional<Micros> majority = majority_healthy_since(leader);
  const auto there = simulation_.network.free_since(leader.index(), process.index());
  const auto back = simulation_.network.free_since(process.index(), leader.index());
  if (!majority || !there || !back) return std::nullopt;
  return std::max({*own, *majority, *there, *back, strayed_at_[process.index()],
                   strayed_at_[leader.index()], leads_since_, last_fault_at_}) +
         kSettleTimeouts * far_timeout(simulation_.knobs);
}

void LivenessChecks::check() {
  checked_at_ = simulation_.events.now();
  Process* leader = simulation_.leader();
  note_leader(leader);
  note_laggards();
  const Micros now = simulation_.events.now();
  if (probes_ && !must_serve(*asked_, asked_at_)) cancel_probes();
  if (!probes_) {
    asked_ = nullptr;
    for (const auto& process : simulation_.processes()) {
      const bool is_preferred = asked_ == nullptr || process.get() == leader;
      if (is_preferred && must_serve(*process, now)) asked_ = process.get();
    }
    if (asked_ == nullptr) return;
    ++simulation_.statistics.liveness_checks;
    asked_at_ = now;
    const FaultSet& faults = simulation_.plan.faults;
    const bool size_matters = faults.has(Fault::kThinLinks) || faults.has(Fault::kWrongMtu);
    probes_ = std::make_unique<Probes>(simulation_, *asked_, size_matters ? 2 * kPacketBytes : 0);
  }
  if (probes_->all_done()) return probes_.reset();
  const Knobs& knobs = simulation_.knobs;
  Micros deadline = asked_at_ + follower_timeout(knobs);
  if (asked_ == leader) {
    deadline = std::min(deadline, std::max(asked_at_ + kAnswerTimeouts * far_timeout(knobs),
                                           leads_since_ + timeout(knobs)));
  }
  require(now <= deadline, "requests do not succeed at process ", asked_->index(),
          ", although a majority has been healthy since before ", asked_at_,
          " us:", probes_->refusals());
}

/// Returns true if the process has been part of a healthy majority since well before `sent`.
bool LivenessChecks::must_serve(const Process& process, Micros sent) const {
  const std::optional<Micros> healthy = majority_healthy_since(process);
  // A follower cannot serve if the leader reaches a majority, but not this follower.
  const Process* leader = simulation_.leader();
  if (!healthy || (leader != nullptr && !linked_since(process, *leader))) return false;
  return *healthy + kSettleTimeouts * far_timeout(simulation_.knobs) <= sent;
}

/// Cancels the pending probes.
void LivenessChecks::cancel_probes() {
  if (probes_) probes_->give_up();
  probes_.reset();
}

void LivenessChecks::note_leader(const Process* leader) {
  std::optional<Leadership> leadership;
  if (leader != nullptr) leadership = {leader->index(), leader->replica().node().current_term()};
  if (leadership == leadership_) return;
  leadership_ = leadership;
  leads_since_ = simulation_.events.now();
}

/// Records which members lag. A returning member counts as healthy only after it has caught up,
/// which may require a snapshot.
void LivenessChecks::note_laggards() {
  const ReferenceLog& reference = simulation_.oracle.reference;
  lagged_at_.resize(simulation_.processes().size());
  strayed_at_.resize(lagged_at_.size());
  for (const auto& process : simulation_.processes()) {
    const DurableState& durable = process->durable();
    const bool holds = committed_ < durable.compacted.index ||
                       durable.chain_at(committed_) == reference.chain(committed_);
    if (!holds) lagged_at_[process->index()] = simulation_.events.now();
    const bool follows = process->up() && leadership_ && simulation_.is_member(*process) &&
                         process->replica().position().index >= committed_ &&
                         process->replica().node().current_term() == leadership_->term &&
                         process->replica().node().leader().has_value();
    if (!follows) strayed_at_[process->index()] = simulation_.events.now();
  }
  committed_ = reference.last();
}

std::optional<Micros> LivenessChecks::healthy_since(const Process& process) const {
  if (!process.up() || process.stopping()) return std::nullopt;
  const auto excused = excused_until_.find(process.index());
  return std::max({process.resumed_at(), process.disk().hung_until(), lagged_at_[process.index()],
                   excused != excused_until_.end() ? excused->second : 0});
}

std::optional<Micros> LivenessChecks::linked_since(const Process& one, const Process& other) const {
  if (&one == &other) return 0;
  const auto there = simulation_.network.free_since(one.index(), other.index());
  const auto back = simulation_.network.free_since(other.index(), one.index());
  if (!there || !back || !knows_address_of(one, other)) return std::nullopt;
  return std::max(*there, *back);
}

/// Returns the time since which `asked` and a majority of the voters have been healthy, or nullopt.
/// Counts the machines in its newest configuration, so a node with two incarnations counts once.
std::optional<Micros> LivenessChecks::majority_healthy_since(const Process& asked) const {
  const std::optional<Micros> own = healthy_since(asked);
  if (!own) return std::nullopt;
  const raft::Configuration& configuration = asked.replica().node().configuration().configuration;
  if (!configuration.is_voter(asked.durable().member())) return std::nullopt;
  std::vector<Micros> since{*own};
  // Unless `asked` leads, any of the healthy nodes must be able to win an election.
  std::vector<const Process*> candidates{&asked};
  for (const auto& process : simulation_.processes()) {
    if (process.get() == &asked || !configuration.is_voter(process->durable().member())) continue;
    std::optional<Micros> healthy = healthy_since(*process);
    for (const Process* candidate : candidates) {
      const std::optional<Micros> linked = linked_since(*candidate, *process);
      healthy = healthy && linked ? std::max(healthy, linked) : std::nullopt;
    }
    if (!healthy) continue;
    if (!asked.replica().leads()) {
      if (process->replica().node().configuration().configuration != configuration) continue;
      candidates.push_back(process.get());
    }
    since.push_back(std::max(*own, *healthy));
  }
  std::set<raft::NodeId> machines;
  for (const raft::Member& member : configuration.members()) {
    if (member.voter) machines.insert(member.id.node);
  }
  const std::size_t quorum = machines.size() / 2 + 1;
  if (since.size() < quorum) return std::nullopt;
  std::sort(since.begin(), since.end());
  return since[quorum - 1];
}

}  // namespace ticketd::sim
