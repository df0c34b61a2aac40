// The interface between a replica and its event loop.
#pragma once

#include <functional>

#include "raft/types.h"

namespace ticketd::replica {

/// The event loop as a Replica uses it: a clock, deferred calls and one alarm. The server uses
/// AsioLoop. The simulator has its own implementation, with virtual time.
///
/// Only one callback runs at a time, so code on the loop needs no locks. The Replica installs its
/// handlers once, with on_turn() and on_alarm(), and then calls defer_turn() and set_alarm() as
/// needed. The loop must outlive the Replica.
class Loop {
 public:
  virtual ~Loop() = default;
  /// Returns the time of a monotonic clock.
  virtual raft::Time now() = 0;
  /// Calls `turn` once, after all events that are already pending.
  virtual void defer(std::function<void()> turn) = 0;
  /// Calls the handler that was passed to on_turn(), after the events that the loop has already
  /// taken from the kernel.
  virtual void defer_turn() = 0;
  /// Call this once, before the first defer_turn().
  virtual void on_turn(std::function<void()> handler) = 0;
  /// Runs the alarm handler at `when` or shortly after. A new call replaces the earlier one.
  virtual void set_alarm(raft::Time when) = 0;
  /// Call this once, before the first set_alarm().
  virtual void on_alarm(std::function<void()> handler) = 0;
};

}  // namespace ticketd::replica
