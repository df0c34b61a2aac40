#include "tests/sim/node/executor.h"

#include <algorithm>
#include <utility>

#include "tests/sim/node/disk.h"

namespace ticketd::sim {

void SimulatedExecutor::post(Job job) {
  if (stopped_) return;
  jobs_.push_back(std::move(job));
  if (jobs_.size() == 1) begin();
}

void SimulatedExecutor::begin() { wait(disk_.duration(duty_)); }

void SimulatedExecutor::wait(Micros span) {
  disk_.after(span, [this] { end(); });
}

void SimulatedExecutor::end() {
  // How often to check whether the disk still hangs. heal() may end the hang early.
  constexpr Micros kPollInterval = 100'000;
  if (disk_.hangs()) return wait(std::min(disk_.hangs_for(), kPollInterval));
  // If perform_or_fail() returns false, the process has ended, and this object may be destroyed.
  if (!disk_.perform_or_fail(jobs_.front(), duty_)) return;
  jobs_.pop_front();
  if (duty_ == Duty::kWrites) disk_.record_written();
  if (busy()) begin();
  disk_.run_callbacks();
}

void SimulatedExecutor::set_alarm(std::chrono::microseconds delay, Job job) {
  disk_.after(static_cast<Micros>(delay.count()),
              [this, number = ++alarms_, job = std::move(job)] {
                if (number != alarms_ || stopped_) return;
                disk_.perform(job);
                disk_.run_callbacks();
              });
}

void SimulatedExecutor::stop() {
  stopped_ = true;
  for (; busy(); jobs_.pop_front()) {
    disk_.perform(jobs_.front());
    if (duty_ == Duty::kWrites) disk_.record_written();
  }
}

}  // namespace ticketd::sim
