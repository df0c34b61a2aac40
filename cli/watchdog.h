// Ends the processes of a job at a deadline, even if this process is stopped or killed.
#pragma once

#include <sys/types.h>

#include "base/result.h"
#include "cli/boot_clock.h"
#include "cli/job_processes.h"

namespace ticketd::cli {

/// A child process that ends the job if the lock is not renewed in time. It sends SIGTERM when the
/// first of two timers expires. It sends SIGKILL when the second timer expires or `ticketd lock`
/// dies. `ticketd lock` postpones both timers after each renewal. Owned by a Job. set() and
/// has_fired() may be called from any thread.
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
  /// Socket connected to the watchdog process. The watchdog sends a byte when it fires, and sees
  /// end-of-file if this process dies.
  int socket_ = -1;
};

}  // namespace ticketd::cli
