#include "services/bulk_gate.h"

#include <algorithm>
#include <utility>

namespace ticketd::services {
namespace {

constexpr raft::Micros kPostponedFor = 2'000;
/// While small requests arrive, a very large one is followed by a rest, in which all members apply
/// and store it. Otherwise a small request would wait for that and for the next one too.
constexpr raft::Micros kRestPerTimeAdmitted = 3, kRestMax = 60'000;
/// The rest lasts longer while the disk has a backlog. It has a limit, because small requests alone
/// can keep up a backlog.
constexpr raft::Micros kBacklogRestMax = 250'000;

}  // namespace

Refusal too_many_batches() {
  return {Reason::kBusy, "batches arrive faster than the leader can store them; try again"};
}

void BulkGate::add(std::size_t weight, raft::Time deadline, Turn turn) {
  if (waiting_.size() == kWaitingMax || waiting_weight_ + weight > kWaitingWeightMax) {
    return turn(too_many_batches());
  }
  retry_at_.reset();
  waiting_weight_ += weight;
  waiting_.emplace(deadline, Waiting{weight, std::move(turn)});
}

void BulkGate::admit(raft::Time now, bool has_disk_backlog) {
  if (std::exchange(has_seen_small_request_, false)) shared_until_ = now + kSharedFor;
  const raft::Time rest_end = has_disk_backlog ? backlog_rest_until_ : rests_until_;
  // A rest must not cause a refusal, so it ends when the waiting requests may need the time.
  const bool has_time =
      waiting_.empty() || now + waiting_.size() * kBacklogRestMax < waiting_.begin()->first;
  if (has_time && now < std::min(shared_until_, rest_end)) return postpone(now);
  const std::size_t limit = now < shared_until_ ? kSharedWeightMax : kAdmittedWeightMax;
  while (!waiting_.empty()) {
    const std::size_t weight = waiting_.begin()->second.weight;
    if (admitted_weight_ > 0 && admitted_weight_ + weight > limit) return postpone(now);
    admitted_weight_ += weight;
    admitted_at_ = now;
    end_first(std::nullopt);
  }
}

void BulkGate::finished(std::size_t weight, raft::Time now) {
  retry_at_.reset();
  admitted_weight_ -= weight;
  if (weight <= kSharedWeightMax) return;
  rests_until_ = now + std::min(kRestPerTimeAdmitted * (now - admitted_at_), kRestMax);
  backlog_rest_until_ = now + kBacklogRestMax;
}

void BulkGate::postpone(raft::Time now) {
  if (!retry_at_) retry_at_ = now + kPostponedFor;
}

std::optional<raft::Time> BulkGate::next_deadline() const {
  if (waiting_.empty()) return std::nullopt;
  const raft::Time deadline = waiting_.begin()->first;
  return std::min(deadline, retry_at_.value_or(deadline));
}

void BulkGate::expire(raft::Time now) {
  if (retry_at_ <= now) retry_at_.reset();
  while (!waiting_.empty() && waiting_.begin()->first <= now) end_first(too_many_batches());
}

void BulkGate::refuse_all(const Refusal& refusal) {
  while (!waiting_.empty()) end_first(refusal);
}

void BulkGate::end_first(std::optional<Refusal> refusal) {
  const auto first = waiting_.extract(waiting_.begin());
  waiting_weight_ -= first.mapped().weight;
  first.mapped().turn(std::move(refusal));
}

}  // namespace ticketd::services
