#include "services/timestamp/issuer.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "services/verdict.h"

namespace ticketd::timestamp {

using services::Reason;
using services::Refusal;

/// No event announces that the clock has jumped ahead, so waiting takes read it this often.
constexpr raft::Micros kBetweenClockReads = 1'000;

void Issuer::take(std::uint64_t count, raft::Micros timeout, Reply reply) {
  const raft::Term term = host_.term();
  if (const auto refusal = refusal_in(term)) return reply(*refusal);
  if (takes_.size() + unconfirmed_ >= kTakesMax) {
    return reply(Refusal{Reason::kBusy, "too many pending requests; try again"});
  }
  ++unconfirmed_;
  host_.confirm_read([this, term, count, deadline = host_.now() + timeout,
                      reply = std::move(reply)](bool is_confirmed) mutable {
    --unconfirmed_;
    if (const auto refusal = refusal_in(term)) return reply(*refusal);
    if (!is_confirmed) return reply(Refusal{Reason::kNoLeader, "no majority has answered"});
    give_numbers(count, deadline, std::move(reply));
  });
}

/// Hooks would come too late for this: a deposed leader applies its successor's bound first.
std::optional<Refusal> Issuer::refusal_in(raft::Term term) const {
  if (!host_.leads() || host_.term() != term || host_.life() == services::Life::kEnded) {
    return Refusal{Reason::kNoLeader, "leadership was lost"};
  }
  if (std::string why = host_.why_closed_for(kServiceNumber); !why.empty()) {
    return Refusal{Reason::kBusy, std::move(why)};
  }
  if (host_.log_format() < raft::kTimestampsSince) {
    return Refusal{Reason::kBusy, std::string(services::kNeedsNewerFormat)};
  }
  return std::nullopt;
}

/// The confirmation shows that the bounds of all earlier terms are applied.
void Issuer::give_numbers(std::uint64_t count, raft::Time deadline, Reply reply) {
  follow_term();
  const raft::Time now = host_.now();
  if (!memory_) {
    // Count from the election, so that a first take long after it is not ahead of the clock.
    const raft::Micros since = now - open_since_.value_or(now);
    const std::uint64_t clock = host_.clock_us(), ahead = clock + kLeadUs;
    // The pace omits the step that the last leader may have added. Short terms would pile them up.
    memory_ = {.next = std::max(bound_, ahead - std::min(ahead, since)) + 1,
               .proposed = bound_,
               .pace = std::max(clock, bound_ - std::min(bound_, kLeadUs + kStepUs)),
               .paced_at = now};
  }
  const std::uint64_t first = std::max(read_clock(), memory_->next);
  const std::uint64_t last = first + count - 1;
  const raft::Micros wait = last - std::min(last, memory_->limit());
  if (wait > 0 && now + 2 * wait >= deadline) {  // the pace may run at half speed
    return reply(Refusal{Reason::kBusy,
                         "clients are asking for more than a million timestamps per second; try "
                         "again, or take these ids from a sequence"});
  }
  memory_->next = last + 1;
  takes_.push_back({first, last, deadline, std::move(reply)});
  answer_due();
  if (!takes_.empty()) host_.wake(kServiceNumber);  // for the deadline
}

/// Also moves the pace. Requires memory.
std::uint64_t Issuer::read_clock() {
  const std::uint64_t clock = host_.clock_us();
  const raft::Micros steps = (host_.now() - memory_->paced_at) / 2;
  memory_->pace = std::max(clock, memory_->pace + steps);
  memory_->paced_at = memory_->paced_at + 2 * steps;
  return clock;
}

void Issuer::answer_due() {
  if (takes_.empty()) return;
  if (const auto refusal = refusal_in(term_)) return forget(*refusal);
  const std::uint64_t clock = read_clock();
  const std::uint64_t due = std::min(memory_->next - 1, memory_->limit());
  const std::uint64_t wanted = std::max(clock + kLeadUs, due + kStepUs);
  // If all takes wait for raises that are under way, applied() comes back here.
  const bool is_raising = takes_.front().last > bound_ && takes_.back().last <= memory_->proposed;
  if (!is_raising && due + kLeadUs / 2 > memory_->proposed &&
      wanted >= memory_->proposed + kStepUs / 2) {
    if (std::exchange(wanted_, wanted) == 0) host_.wake(kServiceNumber);
  }
  // A reply may lead to another take.
  while (!takes_.empty()) {
    const bool may_leave = takes_.front().last <= std::min(bound_, memory_->limit());
    if (!may_leave && host_.now() < takes_.front().deadline) return;
    const Take take = std::move(takes_.front());
    takes_.pop_front();
    if (may_leave) {
      issued_ += take.last - take.first + 1;
      take.reply(take.first);
    } else {
      take.reply(Refusal{Reason::kBusy, "the cluster's disks did not answer in time; try again"});
    }
  }
}

void Issuer::lead() {
  follow_term();
  if (!open_since_ && host_.why_closed_for(kServiceNumber).empty()) open_since_ = host_.now();
  if (wanted_ != 0 && host_.propose(Raise(wanted_, false).encode())) {
    memory_->proposed = std::max(memory_->proposed, std::exchange(wanted_, 0));
  }
}

std::optional<raft::Time> Issuer::next_deadline() const {
  if (takes_.empty()) return std::nullopt;
  const Take& first = takes_.front();
  const std::uint64_t limit = memory_->limit();
  if (takes_.back().last <= limit) return first.deadline;  // all wait for an entry
  raft::Micros wait = kBetweenClockReads;
  if (first.last > limit) wait = std::min(wait, first.last - limit + 1);
  return std::min(first.deadline, memory_->paced_at + wait);
}

void Issuer::applied(const Raise& raise) {
  bound_ = std::max(bound_, raise.bound());
  if (raise.is_used()) return forget({Reason::kNoLeader, "the timestamps have moved forward"});
  answer_due();
}

void Issuer::follow_term() {
  const raft::Term term = host_.term();
  if (std::exchange(term_, term) != term) forget({Reason::kNoLeader, "leadership was lost"});
}

void Issuer::forget(const Refusal& why) {
  open_since_.reset();
  memory_.reset();
  wanted_ = 0;
  for (const Take& take : std::exchange(takes_, {})) take.reply(why);
}

void Issuer::check_invariants() const {
  ENSURE_LE(takes_.size() + unconfirmed_, kTakesMax);
  ENSURE(memory_ || (takes_.empty() && wanted_ == 0));
  ENSURE(takes_.empty() || takes_.back().last < memory_->next);
}

}  // namespace ticketd::timestamp
