// Records the clients' operations and the injected faults.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <string>

#include "base/result.h"
#include "jepsen/history/history.h"
#include "jepsen/history/history_file.h"

namespace ticketd::jepsen {

/// Timestamps events, writes them to a file, and keeps them as operations. Thread-safe. Report an
/// invocation before sending the request, and a completion after receiving the answer, so that the
/// interval covers the whole operation.
class Recorder {
 public:
  /// The times of events are relative to `begin`.
  explicit Recorder(const std::filesystem::path& file,
                    std::chrono::steady_clock::time_point begin = std::chrono::steady_clock::now());

  /// Timestamps and records the event. Has the same requirements as HistoryBuilder::add().
  void report(Event event);

  /// Records a fault. `name` may contain only letters, digits and dashes.
  void fault(const std::string& name, const std::string& what);

  /// Writes buffered events to the file, so that a crash does not lose them.
  void flush();

  /// Returns the history, or an error if not all of it could be written to the file.
  Result<History> finish();

 private:
  std::mutex mutex_;
  const std::chrono::steady_clock::time_point begin_;
  HistoryWriter writer_;
  HistoryBuilder builder_;
};

}  // namespace ticketd::jepsen
