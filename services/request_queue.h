// A queue of requests for the next log entry.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "raft/types.h"

namespace ticketd::services {

/// A caller that waits for the answer to one request, or to several identical requests.
template <class Answer>
struct Waiter {
  std::function<void(Answer)> done;
  raft::Time deadline;
  /// Number of identical requests that this waiter stands for. Each has its own outcome.
  std::uint32_t times = 1;
};

/// Holds requests in order of arrival until an entry can be written. Then all of them go into one
/// entry (group commit). Owned by a Proposer.
template <class Request, class Answer>
class RequestQueue {
 public:
  using Waiter = services::Waiter<Answer>;
  using Waiters = std::vector<Waiter>;
  /// The requests for one entry, and their waiters in the same order.
  struct Group {
    std::vector<Request> requests;
    Waiters waiters;
  };
  /// Maximum number of requests in one entry (kMaxGroup) and in the whole queue (kMaxWaiting).
  static constexpr std::size_t kMaxGroup = 4'096;
  static constexpr std::size_t kMaxWaiting = 65'536;

  /// Number of queued requests. Identical requests that share a Waiter are counted individually.
  std::size_t size() const { return requests_; }
  std::size_t room() const { return kMaxWaiting - requests_; }
  bool empty() const { return requests_ == 0; }

  /// Queues a request. The caller must have checked with room() that it fits.
  void add(Request&& request, Waiter&& waiter) {
    const std::size_t times = waiter.times;
    push({std::move(request), std::move(waiter), times});
  }
  /// Adds requests that must be adjacent in the same entry. Each request needs its own waiter, and
  /// all waiters must have the same deadline. The number of requests must not exceed room() or
  /// kMaxGroup.
  void add_together(std::vector<Request> requests, Waiters waiters) {
    ENSURE_EQ(requests.size(), waiters.size());
    std::size_t together = 0;
    for (const Waiter& waiter : waiters) {
      ENSURE(waiter.deadline == waiters.front().deadline);  // so that they expire together
      together += waiter.times;
    }
    ENSURE_LE(together, kMaxGroup);
    for (std::size_t i = 0; i < requests.size(); ++i) {
      const std::size_t times = waiters[i].times;
      push({std::move(requests[i]), std::move(waiters[i]), together});
      together -= times;
    }
  }

  /// Removes the oldest requests, as many as fit into one entry. Requires a non-empty queue.
  /// Reuses the memory of `group`, which must be empty.
  Group next_group(Group group = {}) {
    ENSURE(!empty() && group.requests.empty() && group.waiters.empty());
    std::size_t left = kMaxGroup;
    while (next_ < waiting_.size() && waiting_[next_].together <= left) {
      Waiting& next = waiting_[next_++];
      left -= next.waiter.times;
      requests_ -= next.waiter.times;
      group.requests.push_back(std::move(next.request));
      group.waiters.push_back(std::move(next.waiter));
    }
    if (empty()) {
      clear();
    } else if (next_ >= kMaxGroup) {
      waiting_.erase(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(next_));
      next_ = 0;
    }
    return group;
  }

  /// Returns the time at which to call expire() next. It may be before the next deadline, but never
  /// after it.
  std::optional<raft::Time> next_expiry() const { return next_expiry_; }
  /// Removes and returns the waiters whose deadline has passed.
  Waiters expire(raft::Time now) {
    Waiters expired;
    if (!next_expiry_ || now < *next_expiry_) return expired;
    std::vector<Waiting> all = std::exchange(waiting_, {});
    const std::size_t first = next_;
    clear();
    for (std::size_t i = first; i < all.size(); ++i) {
      if (all[i].waiter.deadline <= now) {
        expired.push_back(std::move(all[i].waiter));
      } else {
        push(std::move(all[i]));
      }
    }
    return expired;
  }
  Waiters take_all() {
    Waiters all;
    for (std::size_t i = next_; i < waiting_.size(); ++i) {
      all.push_back(std::move(waiting_[i].waiter));
    }
    clear();
    return all;
  }

 private:
  struct Waiting {
    Request request;
    Waiter waiter;
    /// Number of requests that remain in this request's atomic group, including this request. The
    /// whole group must go into one entry.
    std::size_t together = 1;
  };

  void push(Waiting&& waiting) {
    const Waiter& waiter = waiting.waiter;
    ENSURE_LE(waiter.times, room());
    next_expiry_ = next_expiry_ ? std::min(*next_expiry_, waiter.deadline) : waiter.deadline;
    requests_ += waiter.times;
    waiting_.push_back(std::move(waiting));
  }
  void clear() {
    waiting_.clear();
    next_ = 0;
    requests_ = 0;
    next_expiry_.reset();
  }

  /// The elements before next_ have already been taken. They are erased lazily, because erasing
  /// moves the rest.
  std::vector<Waiting> waiting_;
  std::size_t next_ = 0;  // <= waiting_.size()
  /// Number of queued requests, as returned by size().
  std::size_t requests_ = 0;
  std::optional<raft::Time> next_expiry_;
};

}  // namespace ticketd::services
