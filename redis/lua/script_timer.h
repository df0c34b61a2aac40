// Limits the time for which scripts block the event loop.
#pragma once

#include <chrono>
#include <ctime>
#include <functional>
#include <optional>
#include <utility>

#include "redis/limits.h"

namespace ticketd::redis {

/// The clocks of a ScriptTimer. Tests replace them, so that the machine's speed does not matter.
struct ScriptClocks {
  using Duration = std::chrono::nanoseconds;

  std::function<Duration()> elapsed = [] {
    return std::chrono::steady_clock::now().time_since_epoch();
  };
  std::function<Duration()> processor = [] {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
  };
};

/// Measures the processor time of each script, and of all scripts in the current second. Elapsed
/// time is not used, because fast scripts would then fail on a busy machine. Reading the processor
/// time takes a system call, so the timer starts only after a script has run for kScriptTimeFree.
/// The scripts of common lock libraries finish sooner. Owned by the Interpreter.
class ScriptTimer {
 public:
  enum class Verdict { kGoOn, kScriptTooSlow, kAllTooSlow };

  explicit ScriptTimer(ScriptClocks clocks) : clocks_(std::move(clocks)) {}

  /// Call this before each script.
  void start() {
    next_check_ = clocks_.elapsed() + kScriptTimeFree;
    last_processor_time_.reset();
    script_time_ = {};
  }

  /// Call this before each instruction.
  Verdict check() {
    const Duration now = clocks_.elapsed();
    if (now < next_check_) return Verdict::kGoOn;
    next_check_ = now + kScriptTimeFree;
    if (now >= second_ends_) {
      second_ends_ = now + std::chrono::seconds(1);
      second_time_ = {};
    }
    const Duration time = clocks_.processor();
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
  using Duration = ScriptClocks::Duration;

  const ScriptClocks clocks_;
  Duration next_check_{};
  Duration second_ends_{};
  /// Unset until the script has used up kScriptTimeFree.
  std::optional<Duration> last_processor_time_;
  Duration script_time_{};
  Duration second_time_{};
};

}  // namespace ticketd::redis
