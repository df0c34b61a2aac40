// Writes log lines to a descriptor that may block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

namespace ticketd {

/// Writes log lines without blocking the caller. A separate thread writes them to the descriptor,
/// so only that thread waits if a pipe is full, a terminal is stopped or a disk hangs.
///
/// Lines are lost if the queue is full (kWaitingBytesMax) or a write fails, as on a full disk. Once
/// writing works again, a note in the log reports how many lines were lost.
///
/// The descriptor's flags are not changed, because it may be shared with other processes.
class LogWriter {
 public:
  static constexpr std::size_t kWaitingBytesMax = 256 << 10;
  /// Maximum time that flush() waits. This limits how long a blocked descriptor can delay the exit
  /// of the process.
  static constexpr std::chrono::milliseconds kTimeout{1000};

  /// Returns the line that reports the number of lost lines. Called on the writer thread.
  using LostNote = std::function<std::string(std::uint64_t lines)>;

  /// The caller must never close the descriptor. A blocked writer thread outlives this object, and
  /// may still write to it.
  LogWriter(int descriptor, LostNote lost_note);
  /// Calls flush().
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // The following functions are thread-safe. In a forked child, which has no writer thread, they
  // write directly.

  /// Queues one or more complete lines.
  void write(std::string_view lines);
  /// Queues the lines even if the queue is full, and calls flush(). Use this just before exiting.
  void write_and_flush(std::string_view lines);
  /// Waits until all lines queued so far are written or lost. Returns false if some are still
  /// waiting after kTimeout.
  bool flush();

  /// Runs the job on the writer thread, once all lines queued so far are written or lost. If an
  /// earlier job has not started yet, the new one replaces it.
  void do_after(std::function<void()> job);

 private:
  struct Shared;

  /// Shared with the writer thread, which outlives this object if it is blocked.
  const std::shared_ptr<Shared> shared_;
  std::thread thread_;
};

}  // namespace ticketd
