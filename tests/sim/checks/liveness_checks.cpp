#include "tests/sim/checks/liveness_checks.h"

#include <algorithm>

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

}  // namespace

Micros LivenessChecks::timeout(const Knobs& knobs) {
  return (kSettleTimeouts + kAnswerTimeouts) * knobs.raft.election_timeout_max;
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

void LivenessChecks::space_is_low_until(Micros moment) {
  refused_until_ = std::max(refused_until_, moment + kSpaceReportTimeout);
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
         kSettleTimeouts * timeout;
}

void LivenessChecks::check() {
  checked_at_ = simulation_.events.now();
  Process* leader = simulation_.leader();
  note_leader(leader);
  note_laggards();
  const std::optional<Micros> healthy =
      leader == nullptr ? std::nullopt : majority_healthy_since(*leader);
  const Micros now = simulation_.events.now();
  const Micros timeout = simulation_.knobs.raft.election_timeout_max;
  if (!healthy || std::max(*healthy, leads_since_) + kSettleTimeouts * timeout > now) {
    return cancel_probes();
  }
  if (!probes_) {
    ++simulation_.statistics.liveness_checks;
    asked_at_ = now;
    probes_ = std::make_unique<Probes>(simulation_, *leader);
  }
  if (probes_->all_done()) return probes_.reset();
  require(now - asked_at_ <= kAnswerTimeouts * timeout,
          "requests do not succeed at the leader (process ", leader->index(),
          "), although a majority has been healthy since ", *healthy, " us:", probes_->refusals());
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
  return std::max({process.resumed_at(), process.disk().hung_until(), lagged_at_[process.index()],
                   refused_until_});
}

/// Returns the time since which a majority of the voters has been healthy, or nullopt. Uses the
/// newest configuration in the leader's log, as the leader does.
std::optional<Micros> LivenessChecks::majority_healthy_since(const Process& leader) const {
  const raft::Configuration& configuration = leader.replica().node().configuration().configuration;
  const std::optional<Micros> own = healthy_since(leader);
  if (!own || !configuration.is_voter(leader.durable().member())) return std::nullopt;
  std::vector<Micros> since{*own};
  for (const auto& process : simulation_.processes()) {
    if (process.get() == &leader || !configuration.is_voter(process->durable().member())) continue;
    const std::optional<Micros> healthy = healthy_since(*process);
    const auto there = simulation_.network.free_since(leader.index(), process->index());
    const auto back = simulation_.network.free_since(process->index(), leader.index());
    if (!healthy || !there || !back || !knows_address_of(leader, *process)) continue;
    since.push_back(std::max({*own, *healthy, *there, *back}));
  }
  const std::size_t quorum = configuration.quorum_size();
  if (since.size() < quorum) return std::nullopt;
  std::sort(since.begin(), since.end());
  return since[quorum - 1];
}

}  // namespace ticketd::sim
