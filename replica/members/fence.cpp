#include "replica/members/fence.h"

#include <algorithm>
#include <utility>

#include "base/address.h"
#include "base/log/logger.h"
#include "replica/members/peers.h"

namespace ticketd::replica {

Fence::Fence(const Context& context, const Peers& peers) : context_(context), peers_(peers) {}

// --- Across restarts -----------------------------------------------------------------------------

void Fence::start() {
  applied_time_us_ = context_.host.state().position().time_us;
  const store::FenceFile& file = context_.options.fence;
  if (file.cluster_id != context_.options.cluster_id) return;
  const auto moment_of = [this, now_ms = context_.options.wall_clock_ms()](std::uint64_t time_ms) {
    return watch_.ago((now_ms - std::min(now_ms, time_ms)) * 1'000);
  };
  if (file.served_ms != 0) served_at_ = moment_of(file.served_ms);
  prevailed_over_ = file.prevailed_over;
  if (file.replacement.empty()) return;
  replacement_ = Copy{file.replacement_id, file.replacement, moment_of(file.replaced_ms)};
  logger::error("{}", why_fenced());
}

void Fence::remember() {
  const auto time_ms_of = [this, now_ms = context_.options.wall_clock_ms()](Moment moment) {
    return std::max<std::uint64_t>(1, now_ms - std::min(now_ms, watch_.age_of(moment) / 1'000));
  };
  store::FenceFile file{context_.options.cluster_id, served_at_ ? time_ms_of(*served_at_) : 0};
  if (replacement_) {
    file.replacement = replacement_->address;
    file.replaced_ms = time_ms_of(replacement_->served_at);
    file.replacement_id = replacement_->cluster_id;
  }
  file.prevailed_over = prevailed_over_;
  context_.callbacks.store_fence(file);
}

// --- Events --------------------------------------------------------------------------------------

/// Entries from before this member's admission may be the old cluster's. The entries of the
/// recovery itself come later, but do not advance the replicated time.
void Fence::applied(const services::Command& command) {
  if (served_at_) return;
  const services::Position& position = context_.host.state().position();
  if (std::exchange(applied_time_us_, position.time_us) < position.time_us &&
      position.index.value > context_.self().incarnation.value && !command.is_housekeeping()) {
    note_served(watch_.ago(0));
  }
}

void Fence::refused(const net::Peer& peer, const net::Refused& refused) {
  watch_.update();
  watch_.refused(peer.id);
  if (!refused.served_for_us) return;
  last_met_ = {refused.cluster_id, peer.address, watch_.ago(*refused.served_for_us), watch_.ago(0)};
  if (is_later(refused.cluster_id, context_.options.cluster_id)) note_copy(last_met_);
}

void Fence::reported(raft::MemberId member, const net::MemberStatus& status) {
  watch_.update();
  if (!status.fence) return;
  const net::FenceReport& report = *status.fence;
  for (const std::uint64_t cluster_id : report.prevailed_over) prevail_over(cluster_id);
  if (report.served_for_us) note_served(watch_.ago(*report.served_for_us));
  if (report.in_service_for_us) note_service(member, watch_.ago(*report.in_service_for_us));
  if (status.is_fenced() && parse_address(report.replacement)) {
    note_copy(replacement_in(member, report));
  }
}

Fence::Copy Fence::replacement_in(raft::MemberId member, const net::FenceReport& report) const {
  const Moment claimed = watch_.ago(report.replacement_silent_for_us.value_or(0));
  const Moment report_delay = watch_.ago(0) - watch_.answered_at(member);
  return {report.replacement_id, report.replacement, watch_.ago(report.replaced_for_us),
          claimed - report_delay};
}

bool Fence::advance() {
  const bool has_progress = watch_.advance(!replacement_);
  return std::exchange(has_news_, false) || has_progress;
}

// --- The rules -----------------------------------------------------------------------------------

/// A copy without an id may be any copy. If it is a new one, other members find it with its id.
bool Fence::has_prevailed_over(std::uint64_t cluster_id) const {
  return cluster_id == 0 ? !prevailed_over_.empty()
                         : std::ranges::count(prevailed_over_, cluster_id) > 0;
}

void Fence::note_served(Moment at) {
  if (served_at_) return;
  served_at_ = at;
  remember();
}

void Fence::note_copy(const Copy& copy) {
  if (has_prevailed_over(copy.cluster_id)) return;
  const auto service = watch_.service();
  if (!service) return give_way_to(copy);
  if (!watch_.is_fresh(copy.answered_at)) return;
  if (copy.served_at <= service->since) return give_way_to(copy);
  // Without proof the case stays open, until the majority answers or the service ends.
  if (copy.served_at < service->proven_at && watch_.is_fresh(service->proven_at)) {
    prevail_over(copy.cluster_id);
  }
}

void Fence::note_service(raft::MemberId member, Moment since) {
  if (replacement_ && replacement_->served_at <= since &&
      !watch_.has_lapsed(replacement_->answered_at)) {
    return;
  }
  if (watch_.adopt(member, since) && replacement_) lift();
}

// --- Verdicts ------------------------------------------------------------------------------------

void Fence::prevail_over(std::uint64_t cluster_id) {
  const bool can_be_stored = cluster_id != 0 && prevailed_over_.size() < net::kPrevailedOverMax;
  if (!can_be_stored || has_prevailed_over(cluster_id)) return;
  prevailed_over_.push_back(cluster_id);
  logger::warn(
      "a recovered or restored copy of this cluster{} has served clients, so numbers may have been "
      "issued twice. This cluster goes on, because it has been in service throughout. See \"Two "
      "clusters with the same data\" in recovery.md",
      cluster_id == last_met_.cluster_id ? " at " + last_met_.address : "");
  if (replacement_ && has_prevailed_over(replacement_->cluster_id)) return lift();
  has_news_ = true;
  remember();
}

void Fence::give_way_to(const Copy& copy) {
  if (replacement_ && replacement_->cluster_id == copy.cluster_id) {
    if (copy.answered_at > replacement_->answered_at) replacement_ = copy;
    return;
  }
  // Keep the known replacement, unless it is silent and this one answers.
  if (replacement_ &&
      (!watch_.is_fresh(copy.answered_at) || !watch_.has_lapsed(replacement_->answered_at))) {
    return;
  }
  replacement_ = copy;
  logger::error("{}", why_fenced());
  if (const auto service = watch_.service()) {
    logger::warn(
        "this cluster was in service for {} s before it was fenced, so numbers may have been "
        "issued twice. See \"Two clusters with the same data\" in recovery.md",
        watch_.age_of(service->since) / 1'000'000);
  }
  watch_.close();
  has_news_ = true;
  remember();
}

void Fence::lift() {
  logger::info(
      "this node is no longer fenced, because its cluster goes on in spite of the copy at {}",
      replacement_->address);
  replacement_.reset();
  has_news_ = true;
  remember();
}

// --- Views ---------------------------------------------------------------------------------------

std::string Fence::why_fenced() const {
  if (!replacement_) return {};
  return "fenced: this cluster was replaced by a recovered or restored one at " +
         replacement_->address +
         ", and issues no numbers. Save this data with `ticketd backup FILE`, and compare both "
         "clusters. Only if the other one is the real one, send clients there, stop all old nodes, "
         "and run `ticketd drop` on each. See \"A site that returns\" in recovery.md";
}

net::Activity Fence::activity() const {
  if (replacement_) return net::Activity::kFenced;
  // A copy ignores a starting node, which it expects to fence. One that has lost must pause first.
  const bool yields_to_any_copy = watch_.is_starting() && prevailed_over_.empty();
  return yields_to_any_copy ? net::Activity::kStarting : net::Activity::kMayIssue;
}

net::FenceReport Fence::report() const {
  net::FenceReport report{watch_.is_searching()};
  if (served_at_) report.served_for_us = watch_.age_of(*served_at_);
  if (const auto service = watch_.service())
    report.in_service_for_us = watch_.age_of(service->since);
  if (replacement_) {
    report.replacement = replacement_->address;
    report.replaced_for_us = watch_.age_of(replacement_->served_at);
    report.replacement_id = replacement_->cluster_id;
    report.replacement_silent_for_us = watch_.age_of(replacement_->answered_at);
  }
  report.prevailed_over = prevailed_over_;
  if (!watch_.has_lapsed(last_met_.answered_at)) report.running_copy = last_met_.address;
  return report;
}

}  // namespace ticketd::replica
