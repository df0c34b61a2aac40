// Progress display and interruption of long commands.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace ticketd::cli {

/// Clears the current line of a terminal.
inline constexpr const char* kClearLine = "\r\x1b[K";

/// Shows progress in a line that is rewritten in place. Shows nothing if the output is not a
/// terminal, or if the work ends quickly.
class Progress {
 public:
  Progress();
  /// Clears the line.
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  /// Shows "VERB 17 of 100 WHAT".
  void show(std::string_view verb, std::uint64_t done, std::uint64_t all, std::string_view what);

 private:
  const bool on_terminal_;
  std::chrono::steady_clock::time_point next_;
};

/// Returns a flag that becomes true on SIGINT or SIGTERM. The first call sets up the signal
/// handler. A second signal of the same kind ends the process.
const std::atomic<bool>& interrupted();

}  // namespace ticketd::cli
