// Runs the command of `ticketd lock` with shell-like job control.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/boot_clock.h"
#include "cli/watchdog.h"

namespace ticketd::cli {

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

/// Runs a command in its own process group, guarded by a Watchdog. Forwards signals to the group,
/// and lets the group use the terminal. Use only on the main thread.
///
///   Job job(interrupts);
///   if (job.start(words, variables, deadlines)) code = job.wait().code;
class Job {
 public:
  struct Ending {
    /// The exit code as a shell reports it: 128 + N after signal N.
    int code = 0;
    bool died_of_sigint = false;
    /// True if SIGINT probably came from Ctrl-C, which reaches the command but not this process.
    bool by_keyboard = false;
  };

  explicit Job(const Interrupts& interrupts) : interrupts_(interrupts) {}
  /// Kills the processes if they still run, and takes the terminal back.
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  /// Starts the command with `variables` (NAME=VALUE) added to its environment. The first variable
  /// must be unique to this job. If the program cannot be executed, start() succeeds, exec_error()
  /// is set, and the job ends with 126 or 127.
  Status start(std::vector<std::string> words, std::vector<std::string> variables,
               const Watchdog::Deadlines& deadlines);
  /// Waits until all processes of the job have exited. Returns how the command's first process
  /// ended.
  Ending wait();

  /// Returns false if the command was never executed.
  bool has_run() const { return has_run_; }
  /// The errno of execvp(), or 0.
  int exec_error() const { return exec_error_; }
  const Watchdog& watchdog() const { return watchdog_; }

 private:
  [[noreturn]] void execute(char* const* words, char* const* environment, int socket) const;
  void reap();
  void on_stop(int signal);
  void resume();
  bool is_foreground(pid_t group) const;
  void take_terminal_back() const;

  const Interrupts& interrupts_;
  Watchdog watchdog_;
  /// The command's process id, which is also its process group id. 0 if the group does not exist.
  pid_t group_ = 0;
  JobProcesses processes_;
  bool has_run_ = false;
  int exec_error_ = 0;
  /// Set when the command's first process has ended.
  std::optional<Ending> ending_;
  bool has_forwarded_sigint_ = false;
  /// The controlling terminal, or -1.
  int terminal_ = -1;
  /// If true, hand the terminal to the command whenever this process is in the foreground.
  bool wants_terminal_ = false;
};

}  // namespace ticketd::cli
