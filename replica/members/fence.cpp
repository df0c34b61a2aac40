#include "replica/members/fence.h"

#include <algorithm>
#include <utility>

#include "base/address.h"
#include "base/log/logger.h"
#include "replica/members/peers.h"

namespace ticketd::replica {
namespace {

/// A cluster leaves service after this long without a leader, plus the time to notice. An election
/// takes less, and a recovery takes more.
constexpr raft::Micros kServiceGapMax = 5'000'000;
/// About 140 years. Keeps an age from a message or a wrong clock from overflowing.
constexpr raft::Micros kFenceAgeMax = raft::Micros{1} << 52;

}  // namespace

Fence::Fence(const Context& context, const Peers& peers)
    : context_(context), peers_(peers), led_at_(context.began), search_began_(context.began) {}

Fence::Moment Fence::ago(raft::Micros age) const {
  return static_cast<Moment>(context_.now().value) -
         static_cast<Moment>(std::min(age, kFenceAgeMax));
}

raft::Micros Fence::age_of(Moment moment) const {
  return static_cast<raft::Micros>(ago(0) - moment);
}

// --- Across restarts -----------------------------------------------------------------------------

void Fence::start() {
  applied_time_us_ = context_.host.state().position().time_us;
  const store::FenceFile& file = context_.options.fence;
  if (file.cluster_id != context_.options.cluster_id) return;
  const auto moment_of = [this, now_ms = context_.options.wall_clock_ms()](std::uint64_t time_ms) {
    return ago((now_ms - std::min(now_ms, time_ms)) * 1'000);
  };
  if (file.served_ms != 0) served_at_ = moment_of(file.served_ms);
  if (file.replacement.empty()) return;
  replacement_ = Replacement{file.replacement, moment_of(file.replaced_ms)};
  logger::error("{}", why_fenced());
}

void Fence::remember() {
  const auto time_ms_of = [this, now_ms = context_.options.wall_clock_ms()](Moment moment) {
    return std::max<std::uint64_t>(1, now_ms - std::min(now_ms, age_of(moment) / 1'000));
  };
  store::FenceFile file{context_.options.cluster_id, served_at_ ? time_ms_of(*served_at_) : 0};
  if (replacement_) {
    file.replacement = replacement_->address;
    file.replaced_ms = time_ms_of(replacement_->served_at);
  }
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
    note_served(ago(0));
  }
}

void Fence::refused(const net::Peer& peer, const net::Refused& refused) {
  if (is_searching_ && search_began_) refusing_.insert(peer.id);
  if (refused.served_for_us && is_later(refused.cluster_id, context_.options.cluster_id)) {
    note_replacement({peer.address, ago(*refused.served_for_us)});
  }
}

void Fence::reported(raft::MemberId member, const net::MemberStatus& status) {
  if (!status.fence) {
    // A leader of an earlier release may have been in service since it started.
    if (member == peers_.leader()) note_service(ago(status.uptime_us.value_or(0)));
    return;
  }
  const net::FenceReport& report = *status.fence;
  if (report.served_for_us) note_served(ago(*report.served_for_us));
  if (report.in_service_for_us) note_service(ago(*report.in_service_for_us));
  if (!report.replacement.empty() && parse_address(report.replacement)) {
    note_replacement({report.replacement, ago(report.replaced_for_us)});
  }
}

void Fence::watch_service() {
  const raft::Micros gap_max =
      kServiceGapMax + context_.options.raft.election_timeout_max + peers_.report_interval();
  if (context_.now() > led_at_ + gap_max && (in_service_since_ || !is_majority_present())) {
    in_service_since_.reset();
    is_searching_ = true;
    search_began_.reset();
    refusing_.clear();
  }
  if (peers_.leader()) led_at_ = context_.now();
}

// --- The rule ------------------------------------------------------------------------------------

void Fence::note_served(Moment at) {
  if (served_at_) return;
  served_at_ = at;
  remember();
}

void Fence::note_service(Moment since) {
  watch_service();
  if (!peers_.leader() || (replacement_ && replacement_->served_at <= since)) return;
  in_service_since_ = std::min(since, in_service_since_.value_or(since));
  if (!std::exchange(replacement_, std::nullopt)) return;
  logger::info("this node is no longer fenced, because its cluster has been in service throughout");
  has_news_ = true;
  remember();
}

void Fence::note_replacement(Replacement found) {
  if (replacement_) return;
  watch_service();
  if (in_service_since_ && *in_service_since_ < found.served_at) {
    if (std::exchange(has_warned_, true)) return;
    return logger::warn(
        "a recovered or restored copy of this cluster at {} has served clients, so numbers may "
        "have been issued twice. This cluster goes on, because it has been in service throughout. "
        "See \"Two clusters with the same data\" in recovery.md",
        found.address);
  }
  replacement_ = std::move(found);
  logger::error("{}", why_fenced());
  if (const auto since = std::exchange(in_service_since_, std::nullopt)) {
    logger::warn(
        "this cluster was in service for {} s before it was fenced, so numbers may have been "
        "issued twice. See \"Two clusters with the same data\" in recovery.md",
        age_of(*since) / 1'000'000);
  }
  has_news_ = true;
  remember();
}

// --- Entering service ----------------------------------------------------------------------------

bool Fence::is_connected(raft::MemberId member) const {
  return member != context_.self() &&
         context_.transport.speaks(member, net::kOldestProtocolVersion);
}

bool Fence::is_majority_present() const {
  const auto present = std::ranges::count_if(
      context_.members().members(),
      [this](const raft::Member& member) { return member.voter && peers_.is_present(member.id); });
  return std::cmp_greater_equal(present, context_.members().quorum_size());
}

bool Fence::has_tried(raft::MemberId member) const {
  // A connection from before an outage may lead nowhere.
  const bool answers =
      is_connected(member) && (search_began_ == context_.began || peers_.is_present(member));
  return member == context_.self() || answers || refusing_.contains(member) ||
         context_.transport.has_failed_to_dial(member, context_.now() - *search_began_);
}

bool Fence::may_be_searching(raft::MemberId member) const {
  if (member == context_.self()) return is_searching_;
  if (!context_.transport.speaks(member, net::kOldestVersionOfFences)) return false;
  const net::MemberStatus* status = peers_.book().status(member);
  return status == nullptr || (status->fence && status->fence->is_searching);
}

bool Fence::advance() {
  if (!is_searching_ && in_service_since_) {
    waits_until_.reset();
    return std::exchange(has_news_, false);
  }
  const raft::Time now = context_.now();
  const raft::Micros search_time = context_.options.search_time;
  const auto count = [this](bool (Fence::*holds)(raft::MemberId) const) {
    return std::ranges::count_if(context_.members().members(),
                                 [&](const raft::Member& each) { return (this->*holds)(each.id); });
  };
  // The leader waits for our report, and the last one may have been sent before we were connected.
  const std::ptrdiff_t connected = count(&Fence::is_connected);
  bool has_progress = std::exchange(connected_, connected) < connected;
  if (!search_began_ && (peers_.leader() || is_majority_present())) search_began_ = now;
  if (is_searching_ && search_began_ &&
      (count(&Fence::has_tried) == std::ssize(context_.members().members()) ||
       now >= *search_began_ + search_time)) {
    is_searching_ = false;
    has_progress = true;
  }
  if (context_.host.leads()) {
    waits_until_ = waits_until_.value_or(now + search_time);
    if (count(&Fence::may_be_searching) == 0 || now >= *waits_until_) note_service(ago(0));
  } else {
    waits_until_.reset();
  }
  return std::exchange(has_news_, false) || (has_progress && search_time > 0);
}

// --- Views ---------------------------------------------------------------------------------------

std::string Fence::why_fenced() const {
  if (!replacement_) return {};
  return "fenced: this cluster was replaced by a recovered or restored one at " +
         replacement_->address +
         ", and issues no numbers. Send clients there. Save this data with `ticketd backup FILE`, "
         "stop all old nodes, and run `ticketd drop` on each. See \"A site that returns\" in "
         "recovery.md";
}

net::Activity Fence::activity() const {
  // A voter of an earlier release ignores the fence, and the other cluster may not hear from it.
  for (const raft::Member& member : context_.members().members()) {
    if (member.voter && is_connected(member.id) &&
        !context_.transport.speaks(member.id, net::kOldestVersionOfFences)) {
      return net::Activity::kMayIssue;
    }
  }
  if (replacement_) return net::Activity::kFenced;
  const bool is_new =
      search_began_ && context_.now() < *search_began_ + context_.options.search_time;
  return is_new && !in_service_since_ ? net::Activity::kStarting : net::Activity::kMayIssue;
}

net::FenceReport Fence::report() const {
  net::FenceReport report{is_searching_};
  if (served_at_) report.served_for_us = age_of(*served_at_);
  if (in_service_since_) report.in_service_for_us = age_of(*in_service_since_);
  if (replacement_) {
    report.replacement = replacement_->address;
    report.replaced_for_us = age_of(replacement_->served_at);
  }
  return report;
}

}  // namespace ticketd::replica
