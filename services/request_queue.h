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
  bool holds_nothing() const { return requests_ == 0 && together_.empty(); }

  /// Queues a request. The caller must have checked with room() that it fits.
  void add(Request&& request, Waiter&& waiter) {
    const std::size_t times = waiter.times;
    push(std::move(request), std::move(waiter), times);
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
      push(std::move(requests[i]), std::move(waiters[i]), together);
      together -= times;
    }
  }

  /// Removes the oldest requests, as many as fit into one entry. Requires a non-empty queue.
  /// Reuses the memory of `group`, which must be empty.
  Group next_group(Group group = {}) {
    ENSURE(!empty() && group.requests.empty() && group.waiters.empty());
    if (next_ == 0 && requests_ <= kMaxGroup) {
      std::swap(group, waiting_);
      clear();
      return group;
    }
    std::size_t left = kMaxGroup;
    for (; next_ < together_.size() && together_[next_] <= left; ++next_) {
      Waiter& waiter = waiting_.waiters[next_];
      left -= waiter.times;
      requests_ -= waiter.times;
      group.requests.push_back(std::move(waiting_.requests[next_]));
      group.waiters.push_back(std::move(waiter));
    }
    if (empty()) {
      clear();
    } else if (next_ >= kMaxGroup) {
      const auto taken = static_cast<std::ptrdiff_t>(std::exchange(next_, 0));
      const auto erase_taken = [taken](auto& all) { all.erase(all.begin(), all.begin() + taken); };
      erase_taken(waiting_.requests);
      erase_taken(waiting_.waiters);
      erase_taken(together_);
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
    Group all = std::exchange(waiting_, {});
    const std::vector<std::size_t> together = std::exchange(together_, {});
    const std::size_t first = next_;
    clear();
    for (std::size_t i = first; i < together.size(); ++i) {
      if (all.waiters[i].deadline <= now) {
        expired.push_back(std::move(all.waiters[i]));
      } else {
        push(std::move(all.requests[i]), std::move(all.waiters[i]), together[i]);
      }
    }
    return expired;
  }
  Waiters take_all() {
    Waiters all;
    for (std::size_t i = next_; i < waiting_.waiters.size(); ++i) {
      all.push_back(std::move(waiting_.waiters[i]));
    }
    clear();
    return all;
  }

 private:
  void push(Request&& request, Waiter&& waiter, std::size_t together) {
    ENSURE_LE(waiter.times, room());
    next_expiry_ = next_expiry_ ? std::min(*next_expiry_, waiter.deadline) : waiter.deadline;
    requests_ += waiter.times;
    waiting_.requests.push_back(std::move(request));
    waiting_.waiters.push_back(std::move(waiter));
    together_.push_back(together);
  }
  void clear() {
    waiting_.requests.clear();
    waiting_.waiters.clear();
    together_.clear();
    next_ = 0;
    requests_ = 0;
    next_expiry_.reset();
  }

  /// Usually the whole queue fits into one entry, and next_group() returns it without moving any
  /// request. Otherwise the elements before next_ have already been taken. They are erased lazily,
  /// because erasing moves the rest.
  Group waiting_;
  /// For each element of waiting_, the number of requests that remain in its atomic group,
  /// including its own. The whole group must go into one entry.
  std::vector<std::size_t> together_;
  std::size_t next_ = 0;  // <= together_.size()
  /// Number of queued requests, as returned by size().
  std::size_t requests_ = 0;
  std::optional<raft::Time> next_expiry_;
};

}  // namespace ticketd::services
