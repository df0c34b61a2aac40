#include "replica/members/fence.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "replica/members/fence_text.h"
#include "replica/members/lineage.h"
#include "replica/members/peers.h"

namespace ticketd::replica {
namespace {

using fence::Mark;
using fence::OtherCluster;
using fence::Stop;

/// Shorter than an election, so that a site that returns is usually found before it has a leader.
constexpr raft::Micros kBetweenProbes = 400'000;
/// Another cluster counts as running for this long after a contact. Only the status and `keep`
/// depend on it.
constexpr raft::Micros kContactLasts = 5'000'000;

}  // namespace

Fence::Fence(const Context& context, const Peers& peers)
    : context_(context),
      peers_(peers),
      probes_(context,
              [this](const auto& address, const auto& answer) { probed(address, answer); }),
      search_(context, peers, [this](raft::Time since) { return probe(since); }),
      unshared_(context.options.old_addresses) {
  unshared_.resize(std::min(unshared_.size(), fence::kOldAddressesMax));
}

// --- This cluster --------------------------------------------------------------------------------

void Fence::start(const raft::Restored& log, const services::StateMachines& machines) {
  for (const raft::Entry& entry : std::views::reverse(log.entries)) {
    if (entry.type != raft::EntryType::kCommand) continue;
    const auto command = machines.decode(entry.payload.view());
    if (command && (*command)->is_housekeeping()) continue;
    logged_ = {entry.term, entry.index};
    break;
  }
  read_decisions();
  // A recovered node has not applied its first entries yet, and may be dialed before it has.
  for (const raft::Entry& entry : log.entries) {
    if (entry.type != raft::EntryType::kCommand || entry.index > log.hard_state.commit_index) {
      continue;
    }
    if (const auto decisions = fence::decode_command(entry.payload.view())) accept(*decisions);
  }
  const store::FenceFile& file = context_.options.fence;
  if (file.cluster_id != context_.options.cluster_id) return;
  for (const OtherCluster& other : file.others) note(other);
  stored_ = file.others;
  was_replaced_ = file.was_replaced && fence::stop_for(others_) == Stop::kEverything;
  needs_storing_ = file != store::FenceFile{file.cluster_id, others_, was_replaced_};
  follow_stop();
}

void Fence::read_decisions() {
  const fence::Decisions decisions = fence::decisions_in(context_.host.state());
  // The other cluster must learn of a `keep` soon, because the command waits for that.
  if (std::exchange(decisions_.keeps, decisions.keeps) != decisions.keeps) has_news_ = true;
  accept(decisions);
  follow_stop();
  context_.wake();
}

void Fence::accept(const fence::Decisions& decisions) {
  decisions_.add({.accepted = decisions.accepted, .old_addresses = decisions.old_addresses});
  const auto is_shared = [this](const std::string& address) {
    return std::ranges::contains(decisions_.old_addresses.all, address);
  };
  if (std::ranges::all_of(unshared_, is_shared)) unshared_.clear();
  for (const fence::Acceptance& each : decisions.accepted) {
    if (std::ranges::count(others_, each.cluster_id, &OtherCluster::id) == 0) continue;
    note({.id = each.cluster_id, .accepted = each});
  }
}

Mark Fence::mark() const {
  const services::LogPosition applied = context_.host.state().position().mark();
  return latest(logged_, {applied.term, applied.index, decisions_.keeps});
}

net::Introduction Fence::introduction() const {
  net::Introduction own{.is_fenced = stop_ == Stop::kEverything};
  // A replacement that an older release has made does not know which mark it has continued from.
  // So this node's upgrade would fence it, although nothing has changed here.
  if (!was_replaced_ || decisions_.keeps > 0) own.mark = mark();
  if (!decisions_.accepted.empty()) own.newest_acceptance = decisions_.accepted.back();
  return own;
}

// --- Meeting others ------------------------------------------------------------------------------

bool Fence::met(std::uint64_t cluster_id, const std::string& address,
                const net::Introduction& theirs) {
  const std::uint64_t own = context_.options.cluster_id;
  if (cluster_id == own || !have_same_origin(cluster_id, own)) return false;
  see(cluster_id, address, theirs);
  return true;
}

void Fence::refused(const net::Peer& peer, const net::Refused& refused) {
  search_.refused(peer.id);
  if (refused.introduction) met(refused.cluster_id, peer.address, *refused.introduction);
}

/// Returns the addresses at which the operator expects only nodes of this cluster.
std::vector<std::string> Fence::listed_addresses() const {
  const raft::Configuration& members = context_.members();
  // A node that has not joined, or whose cluster is not open yet, gives way by itself.
  if (members.empty() || !members.founders().empty()) return {};
  std::vector<std::string> listed = context_.options.list;
  if (members.members().size() == 1 && !context_.options.join_address.empty()) {
    listed.push_back(context_.options.join_address);
  }
  return listed;
}

/// The transport dials the addresses of members, so they need no probe.
bool Fence::probe(raft::Time since) {
  const ReplicaOptions& options = context_.options;
  std::vector<std::string> addresses = listed_addresses();
  addresses.insert(addresses.end(), options.old_addresses.begin(), options.old_addresses.end());
  std::ranges::copy(decisions_.old_addresses.all, std::back_inserter(addresses));
  std::ranges::move(related_addresses(options.cluster_id, others_), std::back_inserter(addresses));
  addresses.insert(addresses.end(), rumors_.begin(), rumors_.end());
  for (const raft::Member& member : context_.members().members()) {
    std::erase(addresses, peers_.book().addresses(member).peer);
  }
  const net::Prober self{options.cluster_id, options.addresses.peer, introduction()};
  return probes_.try_all(addresses, {.prober = self}, since);
}

/// At first only the recovered or restored node knows the old addresses, and its disk may be lost.
/// A node that has founded a cluster with a list has addresses too, but has accepted nothing.
void Fence::share_old_addresses() {
  if (unshared_.empty() || decisions_.accepted.empty() || context_.now() < next_sharing_) return;
  if (context_.host.log_format() < raft::kOldAddressesSince || !peers_.leader()) return;
  static const fence::StateMachine machine;
  const raft::Micros timeout = context_.options.request_timeout;
  next_sharing_ = context_.now() + timeout;
  // The reply does not matter, because accept() sees the entry.
  context_.host.ask_leader(machine, fence::encode_command({.old_addresses = {unshared_}}), timeout,
                           true, [](const services::LeaderReply&) {});
}

void Fence::probed(const std::string& address, const net::Probed& answer) {
  // Any other node has issued nothing, and may be about to join this cluster.
  if (answer.state != net::Probed::State::kOpen && !answer.introduction.is_fenced) return;
  if (answer.cluster_id == context_.options.cluster_id) return;
  if (met(answer.cluster_id, address, answer.introduction)) {
    for (const std::string& related : answer.related) {
      if (rumors_.size() < fence::kOthersMax) rumors_.insert(related);
    }
  } else if (std::ranges::count(listed_addresses(), address) > 0) {
    see(answer.cluster_id, address, answer.introduction);
  }
}

void Fence::see(std::uint64_t cluster_id, const std::string& address,
                const net::Introduction& theirs) {
  if (context_.has_ended() || !parse_address(address)) return;
  OtherCluster news{cluster_id, address, theirs.mark};
  if (const auto& acceptance = theirs.newest_acceptance;
      acceptance && acceptance->cluster_id == context_.options.cluster_id) {
    news.has_ours = acceptance->mark;
  }
  note(news);
  const auto other = std::ranges::find(others_, cluster_id, &OtherCluster::id);
  if (other != others_.end()) {
    other->address = address;  // the member that was met before may be gone
    met_at_[cluster_id] = context_.now();
  }
  follow_stop();
}

void Fence::reported(raft::MemberId member, const net::MemberStatus& status) {
  if (!status.fence) return;
  for (const OtherCluster& other : status.fence->others) note(other);
  follow_stop();
  search_.reported(member, *status.fence);
}

// --- The rule ------------------------------------------------------------------------------------

OtherCluster Fence::known(std::uint64_t cluster_id) const {
  const auto other = std::ranges::find(others_, cluster_id, &OtherCluster::id);
  if (other != others_.end()) return *other;
  const auto& all = decisions_.accepted;
  const auto accepted = std::ranges::find(all, cluster_id, &fence::Acceptance::cluster_id);
  return {.id = cluster_id,
          .accepted = accepted == all.end() ? std::nullopt : std::optional(*accepted)};
}

void Fence::note(const OtherCluster& news) {
  if (news.id == context_.options.cluster_id || (news.seen && !parse_address(news.address))) return;
  auto other = std::ranges::find(others_, news.id, &OtherCluster::id);
  const bool is_new = other == others_.end();
  if (is_new) other = others_.insert(other, known(news.id));
  const OtherCluster before = *other;
  other->merge(news);
  // Nothing but an acceptance ends a fence.
  ENSURE(other->stop() >= before.stop() || other->accepted != before.accepted);
  needs_storing_ = needs_storing_ || is_new || *other != before;
  if (other->stop() != before.stop() || (is_new && other->seen)) {
    LOG_DEBUG("{}", describe_marks(*other));
  }
  if (others_.size() > fence::kOthersMax) {
    const auto least = std::ranges::min_element(others_, {}, &OtherCluster::stop);
    met_at_.erase(least->id);
    others_.erase(least);
  }
}

void Fence::follow_stop() {
  const Stop stop = fence::stop_for(others_);
  if (std::exchange(stop_, stop) == stop) return;
  if (stop == Stop::kNothing) {
    const LogEvent event("fence_ended");
    logger::info("no longer fenced: the changes of the other cluster have been accepted");
  } else {
    const LogEvent event("fenced");
    logger::error("{}", why_fenced());
  }
  was_replaced_ = was_replaced_ && stop == Stop::kEverything;
  has_news_ = true;
  store();
  context_.wake();
}

bool Fence::may_vote_for(raft::MemberId candidate) const {
  if (stop_ == Stop::kNothing) return true;
  const net::MemberStatus* status = peers_.book().status(candidate);
  if (status != nullptr && status->fence && status->fence->stop() >= stop_) return true;
  LOG_DEBUG("ignoring the candidate {}, which has not reported this node's fence yet",
            candidate.node.value);
  return false;
}

// --- Periodic work -------------------------------------------------------------------------------

/// A failed write is repeated at each tick.
void Fence::store() {
  if (is_storing_ || !std::exchange(needs_storing_, false)) return;
  is_storing_ = true;
  const auto stored = [this, others = others_](bool is_durable) {
    is_storing_ = false;
    if (!is_durable) {
      needs_storing_ = true;
      return;
    }
    const Stop before = stored_stop();
    stored_ = others;
    if (stored_stop() != before) has_news_ = true;
    if (stored_stop() != stop_) store();
    context_.wake();
  };
  context_.callbacks.store_fence({context_.options.cluster_id, others_, was_replaced_},
                                 context_.lifetime.guard(stored));
}

/// Returns what would be stopped after a restart, which finds newer acceptances in the state.
Stop Fence::stored_stop() const {
  std::vector<OtherCluster> restarted = stored_;
  for (OtherCluster& other : restarted) {
    other.merge({.id = other.id, .accepted = known(other.id).accepted});
  }
  return fence::stop_for(restarted);
}

void Fence::tick() {
  search_.update();
  const std::uint64_t now_us = context_.now().value;
  probe(raft::Time(now_us - std::min<std::uint64_t>(now_us, kBetweenProbes)));
  share_old_addresses();
  store();
  check_invariants();
}

bool Fence::advance() {
  if (next_sharing_ == raft::Time()) share_old_addresses();  // tick() repeats it
  const bool has_progress = search_.advance();
  return std::exchange(has_news_, false) || has_progress;
}

// --- Views ---------------------------------------------------------------------------------------

std::vector<std::string> Fence::related_for(std::uint64_t prober) const {
  if (!have_same_origin(prober, context_.options.cluster_id)) return {};
  std::vector<OtherCluster> running = others_;
  std::erase_if(running, [prober, own = report()](const OtherCluster& other) {
    return other.id == prober || !own.is_running(other.id);
  });
  std::vector<std::string> addresses = related_addresses(prober, running);
  addresses.resize(std::min(addresses.size(), net::kRelatedMax));
  return addresses;
}

std::string Fence::why_fenced() const {
  return describe_fence(context_.options.cluster_id, report());
}

net::FenceReport Fence::report() const {
  net::FenceReport report{search_.is_searching(), search_.is_open(), mark(), others_,
                          stored_stop()};
  for (const auto& [cluster_id, time] : met_at_) {
    if (context_.now() < time + kContactLasts) report.running.push_back(cluster_id);
  }
  return report;
}

void Fence::check_invariants() const {
  ENSURE(stop_ == fence::stop_for(others_));
  ENSURE(!was_replaced_ || stop_ == Stop::kEverything);
  ENSURE_LE(others_.size(), fence::kOthersMax);
  ENSURE_LE(met_at_.size(), others_.size());
  for (const OtherCluster& other : others_) {
    ENSURE_NE(other.id, context_.options.cluster_id);
    ENSURE_EQ(std::ranges::count(others_, other.id, &OtherCluster::id), 1);
    ENSURE(!other.seen || !other.address.empty());
    ENSURE(!other.accepted || other.accepted->cluster_id == other.id);
  }
}

}  // namespace ticketd::replica
