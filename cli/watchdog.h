// Ends the processes of a job at a deadline, even if this process is stopped or killed.
#pragma once

#include <sys/types.h>

#include "base/result.h"
#include "cli/boot_clock.h"
#include "cli/job_processes.h"

namespace ticketd::cli {

/// A child process that waits for two timers. It sends SIGTERM to the job when the first
/// one expires, and SIGKILL when the second one expires or when this process dies. The timers are
/// shared with this process, which postpones them after each renewal of the lock. Owned by a Job.
/// set() and has_fired() may be called from any thread.
class Watchdog {
 public:
  struct Deadlines {
    BootClock::time_point terminate;
    BootClock::time_point kill;
  };

  Watchdog() = default;
  /// Ends the watchdog's process. Sends no signal to the job.
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  Status start(const JobProcesses& job, const Deadlines& deadlines);
  void set(const Deadlines& deadlines) const;
  /// Returns true if the time for SIGTERM has come, or if the watchdog has died.
  bool has_fired() const;
  /// Call this for each child that was reaped. Returns true if the child was the watchdog.
  bool note_exit(pid_t child);

 private:
  [[noreturn]] void watch(const JobProcesses& job, int socket) const;

  pid_t process_ = 0;
  int terminate_timer_ = -1;
  int kill_timer_ = -1;
  /// The watchdog writes a byte to this socket when it fires. It sees the end of the stream when
  /// this process dies.
  int socket_ = -1;
};

}  // namespace ticketd::cli
