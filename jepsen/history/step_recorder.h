// Records the steps of the tree clients or the lock clients, and the injected faults.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>
#include <string_view>

#include "base/result.h"
#include "jepsen/history/step_history.h"

namespace ticketd::jepsen {

/// Thread-safe. Report a request before sending it, and an answer after receiving it.
class StepRecorder {
 public:
  using Clock = std::chrono::steady_clock;

  /// Times are relative to `begin`. `title` is the first line of the file.
  StepRecorder(const std::filesystem::path& file, Clock::time_point begin, std::string_view title);

  /// Timestamps and records the step.
  void report(Step step);
  /// Records a fault. `name` may contain only letters, digits and dashes.
  void fault(const std::string& name, const std::string& what);
  void flush();

  std::int64_t ns(Clock::time_point moment) const {
    return std::chrono::duration_cast<std::chrono::nanoseconds>(moment - begin_).count();
  }

  /// Returns an error if the file could not be written completely.
  Status close();

 private:
  std::mutex mutex_;
  const Clock::time_point begin_;
  const std::filesystem::path path_;
  std::ofstream file_;
  std::string line_;
};

}  // namespace ticketd::jepsen
