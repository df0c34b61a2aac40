// Runs the command of `ticketd lock`.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/boot_clock.h"
#include "cli/watchdog.h"

namespace ticketd::cli {

/// A shell reports 128 + N for a command that died of signal N.
inline constexpr int kExitBySignal = 128;

/// Blocks SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1 and SIGUSR2 for the rest of the process's life,
/// so that the main thread can wait for them. Signals that are ignored, as with nohup, stay
/// ignored. Create this object before any thread.
class Interrupts {
 public:
  Interrupts();

  /// Returns the next of these signals, or 0 if none arrives within `time`.
  int wait(BootClock::duration time) const;
  /// Kills this process with `signal`. Calling exit(130) is not enough, because a shell aborts its
  /// script only if a command really dies of SIGINT.
  [[noreturn]] static void die_of(int signal);

 private:
  friend class Job;
  sigset_t signals_{};
  sigset_t original_mask_{};
};

/// Runs a command under a Watchdog, and forwards signals to it. Use on the main thread, except for
/// set() and has_fired().
///
///   Job job(interrupts);
///   if (job.start(words, variables, deadlines)) status = job.wait().status;
class Job {
 public:
  /// When the job gets SIGTERM and SIGKILL.
  struct Deadlines {
    BootClock::time_point terminate;
    BootClock::time_point kill;
  };

  explicit Job(const Interrupts& interrupts) : interrupts_(interrupts) {}
  /// Kills the job's processes if they still run.
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Starts the command with `variables` (NAME=VALUE) added to its environment.
  Status start(std::vector<std::string> words, std::vector<std::string> variables,
               const Deadlines& deadlines);
  /// Waits until all processes of the job have exited.
  const Watchdog::Report& wait();
  void set(const Deadlines& deadlines) const;
  /// Returns true if the time for SIGTERM has come, or if the watchdog has died.
  bool has_fired() const;

 private:
  const Interrupts& interrupts_;
  Watchdog watchdog_;
  pid_t watchdog_process_ = 0;
  /// Our end of Watchdog::socket.
  int socket_ = -1;
  /// Children that this process had before the job, such as the `tee` of `> >(tee log)`.
  std::vector<pid_t> strangers_;
};

}  // namespace ticketd::cli
