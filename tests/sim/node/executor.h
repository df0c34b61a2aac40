// One thread of a simulated disk, in virtual time.
#pragma once

#include <cstdint>
#include <deque>

#include "store/executor.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class SimulatedDisk;

/// Runs its jobs one after the other. Each job takes some virtual time, and all its effects happen
/// at the end of that time.
class SimulatedExecutor final : public store::Executor {
 public:
  enum class Duty : std::uint8_t { kWrites, kCheckpoints, kReads, kCacheReads };

  SimulatedExecutor(SimulatedDisk& disk, Duty duty) : disk_(disk), duty_(duty) {}

  void post(Job job) override;
  void set_alarm(std::chrono::microseconds delay, Job job) override;
  void stop() override;

  /// Returns true while a job is running.
  bool busy() const { return !jobs_.empty(); }
  /// Returns the running job. Requires busy().
  const Job& job() const { return jobs_.front(); }

 private:
  void begin();
  void wait(Micros span);
  void end();

  SimulatedDisk& disk_;
  const Duty duty_;
  std::deque<Job> jobs_;
  /// Counts the alarms that have been set. Only the newest alarm fires.
  std::uint64_t alarms_ = 0;
  bool stopped_ = false;
};

}  // namespace ticketd::sim
