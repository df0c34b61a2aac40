#include "replica/health/links.h"

#include <algorithm>

#include "base/check.h"
#include "replica/health/starvation.h"

namespace ticketd::replica {
namespace {

constexpr raft::Micros kPeriodMin = 1'000'000;
constexpr unsigned kSamplesPerPeriodMin = 4;
/// If this much is streamed in a period, a queue may have lasted all the time. The links of a
/// machine share its queues, so that also delays a link which is idle or stalled.
constexpr std::uint64_t kLoadedLinksBytes = 4 << 10;
/// Shorter round trips fit into the usual timeouts. Longer ones are not due to distance.
constexpr raft::Micros kRoundTripMin = 3'000, kRoundTripMax = 500'000;

}  // namespace

void Links::reported(raft::MemberId member, const net::MemberStatus& status) {
  // Any report that has waited for a connection is in the oldest protocol, and measures nothing.
  if (!status.uptime_us) return;
  Link& link = links_[member];
  if (*status.uptime_us < link.uptime_us) link = {};  // it has restarted, perhaps at another site
  link.uptime_us = *status.uptime_us;
  link.ours.member = member;
  link.ours.echo_us = status.sent_us;
  link.reported_at = context_.now();
  link.streamed_to_member = 0;
  for (const net::LinkReport& each : status.links) link.streamed_to_member += each.streamed_bytes;
  const net::LinkReport* theirs = status.link_with(context_.self());
  if (theirs == nullptr) return;
  const raft::Time sent(theirs->echo_us);
  if (sent < context_.began || sent > link.reported_at) return;  // by an earlier process
  link.theirs = *theirs;
  const raft::Micros elapsed = link.reported_at - sent;
  add_sample(link, elapsed - std::min(elapsed, theirs->echo_age_us));
}

void Links::add_sample(Link& link, raft::Micros round_trip) const {
  Period& period = link.period;
  const raft::Time now = link.reported_at;
  if (period.samples == 0) period = {now, context_.options.processor_us(), streamed_on_all_links()};
  period.shortest = std::min(period.shortest, round_trip);
  link.latest = round_trip;
  link.recent = std::min(link.recent.value_or(round_trip), round_trip);
  link.ours.round_trip_us = std::min(link.ours.round_trip_us.value_or(round_trip), round_trip);
  if (++period.samples < kSamplesPerPeriodMin || now - period.began < kPeriodMin) return;
  // Any leader would have the same queues, so they must not count as distance.
  const bool was_loaded =
      streamed_on_all_links() - period.streamed_bytes >= kLoadedLinksBytes ||
      is_busy(context_.options.processor_us() - period.processor_us, now - period.began);
  if (!was_loaded) {
    link.ours.round_trip_us = period.shortest;
    link.was_ever_idle = true;
  }
  link.recent = period.shortest;
  period.samples = 0;
}

void Links::receiving(raft::MemberId member, std::size_t bytes) {
  links_[member].ours.streamed_bytes += bytes;
}

void Links::forget_former_members() {
  std::erase_if(
      links_, [this](const auto& each) { return context_.members().find(each.first) == nullptr; });
}

void Links::describe(net::MemberStatus& status) const {
  const raft::Time now = context_.now();
  status.sent_us = now.value;
  for (const raft::Member& member : context_.members().members()) {
    const Link& link = link_with(member.id);
    if (link.ours.echo_us == 0) continue;
    status.links.emplace_back(link.ours).echo_age_us = now - link.reported_at;
  }
}

const Links::Link& Links::link_with(raft::MemberId member) const {
  static const Link kUnknown{};
  const auto found = links_.find(member);
  return found == links_.end() ? kUnknown : found->second;
}

raft::Micros Links::round_trip(raft::MemberId member) const {
  const raft::Micros recent = link_with(member).recent.value_or(0);
  return recent < kRoundTripMin ? 0 : std::min(recent, kRoundTripMax);
}

raft::Micros Links::distance(raft::MemberId member) const {
  const Link& link = link_with(member);
  return link.was_ever_idle ? link.ours.round_trip_us.value_or(0) : 0;
}

raft::Micros Links::lateness(raft::MemberId member, raft::Micros report_interval) const {
  const Link& link = link_with(member);
  if (!link.ours.round_trip_us) return 0;
  const raft::Micros gap =
      std::max({context_.now() - link.reported_at, link.theirs.echo_age_us, report_interval});
  return std::max(gap - report_interval, link.latest - *link.ours.round_trip_us);
}

bool Links::has_echoed(raft::MemberId member, raft::Time time) const {
  return link_with(member).theirs.echo_us >= time.value;
}

std::uint64_t Links::streamed_bytes(raft::MemberId member) const {
  const Link& link = link_with(member);
  return link.ours.streamed_bytes + link.theirs.streamed_bytes;
}

std::uint64_t Links::streamed_on_all_links() const {
  std::uint64_t total = 0;
  for (const auto& [member, link] : links_) {
    total += link.ours.streamed_bytes + link.streamed_to_member;
  }
  return total;
}

void Links::check_invariants(raft::Time now) const {
  for (const auto& [member, link] : links_) {
    ENSURE_LE(link.period.began, link.reported_at);
    ENSURE_LE(link.reported_at, now);
    ENSURE_EQ(link.recent.has_value(), link.ours.round_trip_us.has_value());
    ENSURE(link.recent || !link.was_ever_idle);
    // Both are minimums that include the latest sample. lateness() subtracts one of them from it.
    ENSURE_LE(link.recent.value_or(0), link.latest);
    ENSURE_LE(link.ours.round_trip_us.value_or(0), link.latest);
  }
}

}  // namespace ticketd::replica
