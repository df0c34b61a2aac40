#include "replica/status/report.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "replica/health/space.h"

namespace ticketd::replica {

namespace {

/// A follower is considered behind if it lacks at least this many entries.
constexpr std::uint64_t kBehindMax = 1'000;

}  // namespace

net::MemberView Report::view_of(const raft::Member& member,
                                const std::vector<raft::FollowerStatus>& followers) const {
  net::MemberView view;
  view.member = member;
  view.member.addresses = peers_.book().addresses(member);
  if (const net::MemberStatus* status = peers_.book().status(member.id)) view.status = *status;
  view.unreachable = context_.transport.unreachable(member.id);
  const auto lists = [&list = context_.options.list](const std::string& address) {
    return std::ranges::contains(list, address);
  };
  view.unlisted = lists(context_.options.addresses.peer) && !lists(view.member.addresses.peer);
  const auto follower = std::find_if(followers.begin(), followers.end(),
                                     [&](const auto& known) { return known.id == member.id; });
  if (follower != followers.end()) {
    view.match_index = follower->match_index;
    view.last_heard_us = follower->last_heard;
    view.behind = why_behind(*follower);
  }
  // Fall back on the member's last status report. Members exchange these even without a leader.
  const auto reported = peers_.book().heard_at(member.id);
  if (!view.last_heard_us && reported) view.last_heard_us = context_.now() - *reported;
  return view;
}

std::string Report::why_behind(const raft::FollowerStatus& follower) const {
  if (verifier_.differs(follower.id)) return "has a different state than the leader";
  if (follower.match_index == context_.node.last_index()) return {};
  if (follower.state == raft::ReplicationState::kSnapshot) return "is receiving a snapshot";
  const auto lag = follower_lags_.find(follower.id);
  if (const auto since = lag == follower_lags_.end() ? std::nullopt : lag->second.behind_since()) {
    return formatted("has been behind for {} (check its disk and network)",
                     span((context_.now() - *since) / 1'000'000));
  }
  // Without this, a follower whose disk hangs would count for a while after each election.
  return follower.match_index.value == 0 ? "has not confirmed an entry to this leader yet" : "";
}

/// Returns 0 if this node leads, or has no report from a leader.
raft::Index Report::applied_by_leader() const {
  const auto leader = context_.node.leader();
  const net::MemberStatus* status = leader ? peers_.book().status(*leader) : nullptr;
  return status == nullptr ? raft::Index(0) : status->applied_index;
}

bool Report::is_behind_leader() const {
  // Right after a restart, own_lag_ knows nothing yet, and a rolling update must not continue.
  const bool is_new = context_.now() - context_.began < 2 * LagWatch::kLimit;
  return own_lag_.behind_since() || (is_new && context_.node.last_index() < applied_by_leader());
}

net::StatusReply Report::status() const {
  const store::SpaceReport space = context_.disk.space();
  const store::DiskCounters counters = context_.disk.counters();
  net::StatusReply reply;
  reply.cluster_id = context_.options.cluster_id;
  reply.self = context_.self();
  reply.role = context_.node.role();
  reply.term = context_.node.current_term();
  reply.leader = context_.node.leader();
  reply.commit_index = context_.node.commit_index();
  reply.applied_index = context_.host.state().position().index;
  reply.last_index = context_.node.last_index();
  reply.compacted_index = context_.node.compacted_snapshot().index;
  reply.configuration_index = context_.node.committed_configuration().index;
  reply.digest = context_.host.state().position().digest;
  services_.describe(reply);
  reply.map_bytes = space.map_bytes;
  reply.used_bytes = space.used_bytes;
  reply.free_bytes = space.free_bytes;
  reply.space_low = space.low || space.full;
  reply.majority_has_space = majority_has_space(context_, peers_);
  reply.time_s = health_.clocks().now_ms() / 1'000;
  reply.journal_flushes = counters.journal_flushes;
  reply.checkpoints = counters.checkpoints;
  reply.checkpoint_bytes = counters.checkpoint_bytes;
  reply.last_checkpoint_bytes = counters.last_checkpoint_bytes;
  reply.snapshots_made = counters.snapshots_made;
  reply.snapshots_installed = counters.snapshots_installed;
  reply.version = context_.options.version;
  reply.last_minute = traffic().last_minute();
  reply.log_format = context_.host.log_format();
  reply.closed = context_.host.why_closed();
  if (peers_.fence().stop() != fence::Stop::kNothing) reply.fenced = peers_.fence().why_fenced();
  const auto followers = context_.node.followers(context_.now());
  for (const raft::Member& member : context_.members().members()) {
    reply.members.push_back(view_of(member, followers));
    if (member.id != context_.self()) continue;
    net::MemberView& own = reply.members.back();
    own.match_index = context_.node.last_index();
    own.last_heard_us = 0;
    own.status = own_status();
  }
  return reply;
}

net::MemberStatus Report::own_status() const {
  const store::SpaceReport space = context_.disk.space();
  net::MemberStatus status;
  status.applied_index = context_.host.state().position().index;
  status.digest = context_.host.state().position().digest;
  services_.describe(status);
  health_.describe(status);
  status.map_bytes = space.map_bytes;
  status.used_bytes = space.used_bytes;
  status.free_bytes = space.free_bytes;
  status.space_low = space.low || space.full;
  status.newest_format = context_.options.newest_format;
  status.version = context_.options.version;
  context_.callbacks.describe(status);
  status.durability = context_.options.durability;
  status.addresses = context_.options.addresses;
  status.uptime_us = context_.now() - context_.began;
  if (status.space_low) status.disk_short = space.disk_short;
  status.last_backup_s = last_backup_s_;
  status.tls = context_.transport.tls_report();
  status.fence = peers_.fence().report();
  for (const raft::Member& member : context_.members().members()) {
    const net::MemberStatus* other = peers_.book().status(member.id);
    if (other == nullptr) continue;
    status.last_backup_s = std::max(status.last_backup_s, other->last_backup_s);
  }
  if (context_.callbacks.answers) status.answers = context_.callbacks.answers();
  return status;
}

void Report::send() {
  const net::MemberStatus status = own_status();
  for (const raft::Member& member : context_.members().members()) {
    if (member.id != context_.self()) context_.transport.send(member.id, status);
  }
  health_.sent(status);
  watch_space();
}

void Report::watch_space() {
  const store::SpaceReport space = context_.disk.space();
  const bool was_low = space_watch_.is_low();
  const std::string warning = space_watch_.new_warning(space);
  if (!warning.empty()) {
    const LogEvent event("space_low", {{"free_bytes", space.free_bytes}});
    const bool others_go_on = space.low && majority_has_space(context_, peers_);
    logger::warn("{}{}", warning, others_go_on ? ". The other voters go on meanwhile" : "");
  } else if (was_low && !space_watch_.is_low()) {
    const LogEvent event("space_enough", {{"free_bytes", space.free_bytes}});
    logger::info("enough free space again: {} MB", space.free_bytes >> 20);
  }
}

/// Notes and logs which members are behind, and when they have caught up.
void Report::watch_followers(raft::Time now) {
  if (!context_.host.leads()) {
    follower_lags_.clear();
    return behind_.clear();
  }
  for (const raft::FollowerStatus& follower : context_.node.followers(context_.now())) {
    LagWatch& watch = follower_lags_[follower.id];
    watch.update(now, follower.match_index, context_.node.last_index());
    const bool is_slow = watch.behind_since().has_value();
    // A new leader does not know yet which entries the follower has.
    const bool is_known = follower.match_index.value > 0;
    if (!is_known && !is_slow) continue;
    const std::uint64_t lag = context_.node.last_index().value - follower.match_index.value;
    const std::uint64_t node = follower.id.node.value;
    if ((is_slow || lag >= kBehindMax) && behind_.insert(follower.id).second) {
      std::vector<LogEvent::Field> fields{{"peer", node}};
      if (is_known) fields.push_back({"entries", lag});
      const LogEvent event("member_behind", std::move(fields));
      logger::info("member {} {}", node,
                   is_slow ? why_behind(follower) : formatted("is {} entries behind", lag));
    } else if (!is_slow && lag < kBehindMax / 2 && behind_.erase(follower.id) > 0) {
      const LogEvent event("member_caught_up", {{"peer", node}});
      logger::info("member {} has caught up", node);
    }
  }
}

void Report::expire(raft::Time now) {
  if (!traffic_.is_due(now)) return;
  watch_followers(now);
  const raft::Index applied = context_.host.state().position().index;
  own_lag_.update(now, applied, applied_by_leader());
  std::map<raft::MemberId, metrics::Answers> all;
  if (context_.callbacks.answers) all.emplace(context_.self(), context_.callbacks.answers());
  for (const raft::Member& member : context_.members().members()) {
    const net::MemberStatus* status = peers_.book().status(member.id);
    if (status != nullptr) all.emplace(member.id, status->answers);
  }
  const bool behind = context_.node.commit_index().value - applied.value >= kBehindMax;
  // If this node cannot reach a majority, the cluster may still be working without it. So do not
  // record this time as an outage.
  const bool alone = !peers_.leader() && !leader_.majority_is_present();
  const auto view = behind || alone || !peers_.last_contact() ? ClusterTraffic::View::kBehind
                    : peers_.leader()                         ? ClusterTraffic::View::kUpToDate
                                                              : ClusterTraffic::View::kNoLeader;
  // Timestamps are not in the log, so only the leader can count them. The status shows its counts.
  const std::uint64_t tickets = services_.tickets_applied() + services_.timestamps.issued();
  traffic_.count(now, view, tickets, std::move(all));
}

}  // namespace ticketd::replica
