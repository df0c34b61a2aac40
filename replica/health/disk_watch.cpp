#include "replica/health/disk_watch.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "services/service.h"

namespace ticketd::replica {

void DiskWatch::end_read(raft::Time began) {
  const auto read = reads_.find(began);
  ENSURE(read != reads_.end());
  reads_.erase(read);
}

void DiskWatch::begin_save() {
  ENSURE(!is_saving());
  saving_since_ = context_.now();
}

void DiskWatch::end_save(raft::Time now) {
  ENSURE(is_saving());
  saving_since_.reset();
  idle_since_ = now;
}

std::optional<raft::Time> DiskWatch::reading_since() const {
  if (reads_.empty()) return applier_.caching_since();
  return services::earliest({applier_.caching_since(), *reads_.begin()});
}

raft::Time DiskWatch::hangs_at() const {
  const auto since = services::earliest({reading_since(), saving_since_, pinging_since_});
  const ReplicaOptions& options = context_.options;
  return since.value_or(context_.now()) +
         std::max(options.request_timeout, options.raft.election_timeout_max);
}

std::optional<raft::Time> DiskWatch::next_deadline() const {
  return hangs_ ? std::nullopt : std::optional(hangs_at());
}

void DiskWatch::follow_checkpoints() {
  if (const std::uint64_t running = context_.disk.running_checkpoint(); running != checkpoint_) {
    const raft::Time now = context_.now();
    if (checkpoint_ != 0) slowest_checkpoint_ -= slowest_checkpoint_ / 8;
    slowest_checkpoint_ = slowest_checkpoint(now);
    if (std::exchange(overdue_since_, std::nullopt)) caught_up_at_ = now;
    checkpoint_ = running;
    checkpoint_began_ = now;
  }
  if (checkpoint_ != 0 && !overdue_since_ && context_.disk.is_busy()) {
    overdue_since_ = context_.now();
  }
}

raft::Micros DiskWatch::slowest_checkpoint(raft::Time now) const {
  return std::max(slowest_checkpoint_, checkpoint_ != 0 ? now - checkpoint_began_ : 0);
}

bool DiskWatch::holds_up_requests(raft::Time now) const {
  const auto since = services::earliest({applier_.caching_since(), overdue_since_});
  return since &&
         now >= std::max(*since, caught_up_at_) + context_.options.raft.election_timeout_max;
}

bool DiskWatch::is_outdone_by(const net::MemberStatus& other, raft::Time now) const {
  if (!overdue_since_) return other.applied_index > context_.host.state().position().index;
  // Under full load, requests wait for checkpoints on any node.
  constexpr raft::Micros kFactor = 4;
  return other.checkpoint_us && *other.checkpoint_us < (now - checkpoint_began_) / kFactor;
}

void DiskWatch::expire(raft::Time now) {
  follow_checkpoints();  // the disk may have become busy
  if (!saving_since_ && !pinging_since_ && now >= idle_since_ + kPingInterval) {
    pinging_since_ = now;
    context_.disk.ping(context_.lifetime.guard([this] {
      pinging_since_.reset();
      idle_since_ = context_.now();
    }));
  }
  const bool hangs = now >= hangs_at();
  if (std::exchange(hangs_, hangs) == hangs) return;
  context_.node.set_disk_hangs(hangs);
  if (!hangs) return logger::info("the disk answers again");
  const bool is_read = now - reading_since().value_or(now) >= context_.options.request_timeout;
  const LogEvent event("disk_silent");
  logger::warn("a disk {} has taken longer than --request-timeout; {}", is_read ? "read" : "write",
               context_.host.leads() ? "transferring leadership" : "check the disk");
}

void DiskWatch::check_invariants(raft::Time now) const {
  ENSURE(reads_.empty() || *reads_.rbegin() <= now);
  ENSURE_LE(checkpoint_began_, overdue_since_.value_or(now));
  ENSURE_LE(caught_up_at_, checkpoint_began_);
  ENSURE(checkpoint_ != 0 || !overdue_since_);
}

}  // namespace ticketd::replica
