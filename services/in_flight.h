// Requests whose log entries were proposed but not applied yet.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "raft/types.h"
#include "services/answer.h"
#include "services/position.h"
#include "services/request_queue.h"

namespace ticketd::services {

/// Keeps the requests of each proposed entry until the entry is applied, even if this member stops
/// leading. A later leader may still commit the entry, and then the requests get a definite answer.
/// Owned by a Proposer.
template <class Answer>
class InFlight {
 public:
  using Waiter = services::Waiter<Answer>;
  using Waiters = std::vector<Waiter>;
  /// Maximum number of requests in all proposals. Identical requests that share a Waiter are
  /// counted individually. A request that has timed out counts until all requests of its entry are
  /// answered.
  static constexpr std::size_t kMaxHeld = std::size_t{4} * 65'536;
  std::size_t room() const { return kMaxHeld - held_; }

  /// Adds the waiters of an entry, in the order of its outcomes. Requires room() for all of them.
  /// Returns an empty list, whose memory the caller may reuse.
  Waiters add(LogPosition log_position, Waiters waiters) {
    ENSURE(!waiters.empty());
    std::size_t size = 0;
    for (const Waiter& waiter : waiters) {
      expect(waiter.deadline);
      size += waiter.times;
    }
    ENSURE_LE(size, room());
    held_ += size;
    waiting_ += size;
    ENSURE(!proposals_.contains(log_position));
    if (spare_) {
      spare_.key() = log_position;
      proposals_.insert(std::exchange(spare_, {}));
    }
    Proposal& proposal = proposals_[log_position];
    proposal.size = size;
    return std::exchange(proposal.waiters, std::move(waiters));
  }

  bool empty() const { return proposals_.empty(); }
  /// Number of unanswered requests.
  std::size_t waiting() const { return waiting_; }
  bool holds_nothing() const { return proposals_.empty() && waiting_ == 0 && held_ == 0; }

  /// Call this after each entry of the service has been applied. If it was proposed here, each of
  /// its waiters receives `to_answer(its part of outcomes)`. Other proposals up to that index are
  /// refused, because different entries were committed instead.
  template <class Outcome, class ToAnswer>
  void applied(LogPosition log_position, const std::vector<Outcome>& outcomes, ToAnswer to_answer) {
    while (!proposals_.empty() && proposals_.begin()->first.index <= log_position.index) {
      auto node = proposals_.extract(proposals_.begin());
      if (node.key() != log_position) {
        fail(node.mapped(), overwritten());
        continue;
      }
      ENSURE_EQ(outcomes.size(), node.mapped().size);
      settle(node.mapped(), [&](std::size_t first, std::size_t times) {
        return to_answer(std::span(outcomes).subspan(first, times));
      });
      node.mapped().waiters.clear();
      spare_ = std::move(node);
    }
  }
  /// Call this once first_index() is applied, in case that entry belongs to another service.
  void passed(raft::Index applied) { fail_up_to(applied, overwritten); }
  /// Call this when a snapshot has replaced the state up to `index`. Requests that were proposed up
  /// to that index get the answer "unknown outcome".
  void skipped_to(raft::Index index) { fail_up_to(index, unknown); }
  /// Requires !empty().
  raft::Index first_index() const { return proposals_.begin()->first.index; }

  /// Returns the time at which to call expire() next. It may be before the next deadline, but never
  /// after it.
  std::optional<raft::Time> next_expiry() const { return next_expiry_; }
  /// Answers "unknown outcome" to the requests whose deadline has passed.
  void expire(raft::Time now) {
    if (!next_expiry_ || now < *next_expiry_) return;
    next_expiry_.reset();
    for (auto each = proposals_.begin(); each != proposals_.end();) {
      if (const auto next = expire(each->second, now)) {
        expect(*next);
        ++each;
      } else {
        held_ -= each->second.size;
        each = proposals_.erase(each);
      }
    }
  }
  /// Answers "unknown outcome" to all requests.
  void abandon() {
    for (const auto& [log_position, proposal] : std::exchange(proposals_, {})) {
      fail(proposal, unknown());
    }
    next_expiry_.reset();
  }

 private:
  struct Proposal {
    /// The waiters, in the order of the entry's outcomes. A waiter that has timed out stays in the
    /// list, with a null Waiter::done.
    Waiters waiters;
    std::size_t size = 0;
  };

  static Answer unknown() {
    return Unknown{"the request was written to the log, but not confirmed in time"};
  }
  static Answer overwritten() {
    return Refusal{Reason::kNoLeader, "leadership was lost; nothing was done"};
  }
  void fail_up_to(raft::Index index, Answer (*answer)()) {
    while (!empty() && first_index() <= index) {
      fail(proposals_.extract(proposals_.begin()).mapped(), answer());
    }
  }
  template <class AnswerAt>
  void settle(const Proposal& proposal, AnswerAt answer_at) {
    held_ -= proposal.size;
    std::size_t end = 0;
    for (const Waiter& waiter : proposal.waiters) {
      end += waiter.times;
      if (!waiter.done) continue;
      waiting_ -= waiter.times;
      waiter.done(answer_at(end - waiter.times, waiter.times));
    }
  }
  void fail(const Proposal& proposal, const Answer& answer) {
    settle(proposal, [&answer](std::size_t /*first*/, std::size_t /*times*/) { return answer; });
  }
  /// Returns the next deadline in the proposal, or nullopt if all of its requests are answered.
  std::optional<raft::Time> expire(Proposal& proposal, raft::Time now) {
    std::optional<raft::Time> next;
    for (Waiter& waiter : proposal.waiters) {
      if (!waiter.done) continue;
      if (waiter.deadline > now) {
        next = next ? std::min(*next, waiter.deadline) : waiter.deadline;
        continue;
      }
      waiting_ -= waiter.times;
      std::exchange(waiter.done, nullptr)(unknown());
    }
    return next;
  }
  void expect(raft::Time deadline) {
    if (!next_expiry_ || deadline < *next_expiry_) next_expiry_ = deadline;
  }

  /// Several proposals may have the same index. For example, a leader proposes index 12 in term 2,
  /// loses the leadership, regains it, and proposes index 12 again in term 4. Either proposal may
  /// still be committed.
  std::map<LogPosition, Proposal> proposals_;
  /// The last proposal that was applied, without its waiters. add() reuses its memory.
  typename std::map<LogPosition, Proposal>::node_type spare_;
  std::optional<raft::Time> next_expiry_;
  std::size_t waiting_ = 0;  // <= held_
  std::size_t held_ = 0;     // <= kMaxHeld
};

}  // namespace ticketd::services
