// The pending calls of a connection.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "net/clock.h"
#include "net/transport.h"

namespace ticketd::net {

/// Tracks the calls that await a reply on one connection. Numbers the calls consecutively, and
/// returns the callback of each call exactly once. The calls are stored in a queue, ordered by
/// number, which avoids an allocation for each call.
class PendingCalls {
 public:
  using Done = std::function<void(CallResult)>;

  /// Adds a call and returns its number.
  std::uint64_t add(Clock::time_point deadline, Done done) {
    calls_.push_back({deadline, std::move(done)});
    ++waiting_;
    return first_ + calls_.size() - 1;
  }

  /// Returns true if `id` was assigned by an earlier add().
  bool knows(std::uint64_t id) const { return id > 0 && id < first_ + calls_.size(); }

  /// Removes the call `id` and returns its callback. Returns an empty callback if the call is no
  /// longer pending.
  Done take(std::uint64_t id) {
    if (id < first_ || id - first_ >= calls_.size()) {
      return nullptr;
    }
    Done done = take_from(calls_[static_cast<std::size_t>(id - first_)]);
    drop_taken();
    return done;
  }

  /// Removes and returns the callbacks of all calls whose deadline has passed.
  std::vector<Done> take_expired(Clock::time_point now) {
    std::vector<Done> taken;
    for (Waiting& call : calls_) {
      if (call.done && call.deadline <= now) {
        taken.push_back(take_from(call));
      }
    }
    drop_taken();
    return taken;
  }
  std::vector<Done> take_all() { return take_expired(Clock::time_point::max()); }

  std::size_t size() const { return waiting_; }

 private:
  struct Waiting {
    Clock::time_point deadline;
    /// Empty once take_from() has returned the callback.
    Done done;
  };

  Done take_from(Waiting& call) {
    Done done = std::move(call.done);
    call.done = nullptr;
    waiting_ -= done ? 1U : 0U;
    return done;
  }

  void drop_taken() {
    while (!calls_.empty() && !calls_.front().done) {
      calls_.pop_front();
      ++first_;
    }
  }

  std::deque<Waiting> calls_;
  /// The id of calls_.front(). If the queue is empty, this is the id that add() will assign to the
  /// next call.
  std::uint64_t first_ = 1;
  std::size_t waiting_ = 0;
};

}  // namespace ticketd::net
