// Runs the command of `ticketd lock`.
#pragma once

#include <sys/types.h>

#include <array>
#include <atomic>
#include <csignal>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/lock/boot_clock.h"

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

/// Runs a command under a watchdog process, and forwards signals to it. The job is killed if this
/// process exits. Use on the main thread, except for set() and has_fired().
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

  /// Memory that is shared with the watchdog.
  struct Report {
    std::atomic<BootClock::time_point> terminate_at;
    std::atomic<BootClock::time_point> kill_at;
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
  using Variables = std::map<std::string, std::string>;

  explicit Job(const Interrupts& interrupts) : interrupts_(interrupts) {}

  /// Starts the command with `variables` added to its environment.
  Status start(std::vector<std::string> words, const Variables& variables,
               const Deadlines& deadlines);
  /// Waits until all processes of the job have exited.
  const Report& wait();
  void set(const Deadlines& deadlines) const;
  /// Returns true if the time for SIGTERM has come, or if the watchdog has died.
  bool has_fired() const;

 private:
  const Interrupts& interrupts_;
  Report* report_ = nullptr;
  pid_t watchdog_ = 0;
  /// Children that this process had before the job, such as the `tee` of `> >(tee log)`.
  std::vector<pid_t> other_children_;
};

}  // namespace ticketd::cli
