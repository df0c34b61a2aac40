// Starts and controls child processes.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "jepsen/cluster/descriptor.h"

namespace ticketd::jepsen {

struct Launch {
  /// The program's path, then its arguments.
  std::vector<std::string> command;
  /// Variables as NAME=VALUE. They are added to the inherited ones, or replace them.
  std::vector<std::string> environment;
  /// Standard output and standard error are appended to this file.
  std::filesystem::path log;
  /// Descriptor of the network namespace in which the process runs. If negative, the process runs
  /// in the namespace of the calling thread.
  int network_namespace = -1;
};

/// How a process ended: with an exit code, or by a signal.
struct Ending {
  int code = 0;
  int signal = 0;  // 0 if it exited

  bool operator==(const Ending&) const = default;
};

/// Returns text such as "with code 1" or "by signal 9".
std::string describe(const Ending& ending);

/// A child process in its own process group. The destructor kills the child. The kernel also kills
/// the child when the thread that started it ends, so start processes from a long-lived thread. Not
/// thread-safe.
class Process {
 public:
  /// Returns an error if the program cannot be executed.
  static Result<Process> start(const Launch& launch);
  Process(Process&&) noexcept = default;
  Process& operator=(Process&& other) noexcept;
  ~Process();

  pid_t pid() const { return pid_; }

  /// Returns a descriptor for poll() that becomes readable when the process ends.
  int descriptor() const { return ended_.get(); }

  /// Does nothing if the process has ended.
  void signal(int number);

  /// Waits until the process ends. Returns nullopt on timeout.
  std::optional<Ending> wait(std::chrono::milliseconds timeout);
  bool running() { return !wait(std::chrono::milliseconds(0)); }

  /// Sends SIGKILL, and waits until the process has ended.
  Ending kill();

 private:
  Process(pid_t pid, Descriptor ended) : pid_(pid), ended_(std::move(ended)) {}

  pid_t pid_;
  Descriptor ended_;
  std::optional<Ending> ending_;
};

}  // namespace ticketd::jepsen
