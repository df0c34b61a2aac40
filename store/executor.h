// Runs jobs in order, one at a time. In the server, an executor is a thread, or the event loop
// itself (LoopWriter).
#pragma once

#include <chrono>
#include <functional>

namespace ticketd::store {

class Executor {
 public:
  using Job = std::function<void()>;
  virtual ~Executor() = default;

  /// Adds a job. Only the event loop may add one for the journal, and any thread for other
  /// executors. Ignored after stop().
  virtual void post(Job job) = 0;
  /// Runs the job after `delay`. Replaces the previous alarm. When the alarm is due, its job runs
  /// as soon as the current job ends, before all posted jobs. Thread-safe.
  virtual void set_alarm(std::chrono::microseconds delay, Job job) = 0;
  /// Runs the jobs that were already posted, then stops. Ignores jobs that are posted after this
  /// call.
  virtual void stop() = 0;
};

}  // namespace ticketd::store
