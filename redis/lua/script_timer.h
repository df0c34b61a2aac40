// Limits the time for which scripts block the event loop.
#pragma once

#include <chrono>
#include <ctime>
#include <optional>

#include "redis/limits.h"

namespace ticketd::redis {

/// Measures the processor time of each script, and of all scripts in the current second. Elapsed
/// time is not used, because fast scripts would then fail on a busy machine. Reading the processor
/// time takes a system call, so the timer starts only after a script has run for kScriptTimeFree.
/// The scripts of common lock libraries finish sooner. Owned by the Interpreter.
class ScriptTimer {
 public:
  enum class Verdict { kGoOn, kScriptTooSlow, kAllTooSlow };

  /// Call this before each script.
  void start() {
    next_check_ = Clock::now() + kScriptTimeFree;
    last_processor_time_.reset();
    script_time_ = {};
  }

  /// Call this before each instruction.
  Verdict check() {
    const Clock::time_point now = Clock::now();
    if (now < next_check_) return Verdict::kGoOn;
    next_check_ = now + kScriptTimeFree;
    if (now >= second_ends_) {
      second_ends_ = now + std::chrono::seconds(1);
      second_time_ = {};
    }
    const Duration time = processor_time();
    const Duration spent = time - last_processor_time_.value_or(time);
    last_processor_time_ = time;
    script_time_ += spent;
    second_time_ += spent;
    if (script_time_ >= kScriptTimeMax) return Verdict::kScriptTooSlow;
    // Apply the per-second limit only if the script has used much processor time. Even a fast
    // script gets here if its thread was preempted.
    const bool is_slow = script_time_ >= kScriptTimeFree;
    return is_slow && second_time_ >= kScriptTimePerSecondMax ? Verdict::kAllTooSlow
                                                              : Verdict::kGoOn;
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Duration = std::chrono::nanoseconds;

  static Duration processor_time() {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
  }

  Clock::time_point next_check_;
  Clock::time_point second_ends_;
  /// Unset until the script has used up kScriptTimeFree.
  std::optional<Duration> last_processor_time_;
  Duration script_time_{};
  Duration second_time_{};
};

}  // namespace ticketd::redis
