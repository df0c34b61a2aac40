// The process between `ticketd lock` and its command.
#pragma once

#include <sys/types.h>

#include <array>
#include <atomic>
#include <csignal>

namespace ticketd::cli {

/// Starts the command, adopts its orphans, and exits when all processes of the job have exited.
/// The command stays in the process group of `ticketd lock`, so terminals and shells treat it like
/// any other command. The watchdog moves to its own session, so it keeps working if that group is
/// stopped or killed. A Job fills in this struct, and calls run() in a child process.
struct Watchdog {
  /// Results, in memory that is shared with `ticketd lock`.
  struct Report {
    /// True once the watchdog has begun to end the job.
    std::atomic<bool> has_fired = false;
    bool has_run = false;
    /// The errno of fork() or execvp(), or 0.
    int error = 0;
    /// The wait status of the command's first process.
    int status = 0;
    /// The job's daemons, followed by a 0. `ticketd lock` spares them if the watchdog is killed.
    std::array<pid_t, 1'000> daemons{};
  };

  [[noreturn]] void run(char* const* words, char* const* environment, const sigset_t& mask) const;

  /// The job gets SIGTERM when the first timer expires, and SIGKILL when the second one does.
  int terminate_timer = -1;
  int kill_timer = -1;
  /// Each byte on this socket is a signal to forward. End-of-file means that `ticketd lock` has
  /// died, and the job gets SIGKILL.
  int socket = -1;
  Report* report = nullptr;
};

/// Returns true if the timer has expired.
bool has_expired(int timer);

}  // namespace ticketd::cli
