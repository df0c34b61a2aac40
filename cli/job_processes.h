// Finds the processes of the command that `ticketd lock` runs.
#pragma once

#include <sys/types.h>

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::cli {

/// The process name of the watchdog. It differs from "ticketd" to survive `killall -9 ticketd`.
inline constexpr const char* kWatchdogName = "lock-watchdog";

/// Returns a field of /proc/PID/status, such as "PPid", or an empty string.
std::string status_field(pid_t process, std::string_view name);
std::vector<pid_t> children_of(pid_t process);
/// Returns true if this process belongs to the job of the `ticketd lock` with the id `holder`, and
/// false if it is a daemon of that job. Returns nullopt if `holder` is not an ancestor.
std::optional<bool> is_in_job_of(pid_t holder);

/// The processes of a job: all descendants of this process, which must be a subreaper, except for
/// daemons. A daemon is an orphan in a session that the rest of the job does not use. So a script
/// under `su -c`, which also has its own session, belongs to the job while su waits for it.
struct JobProcesses {
  /// Returns the job's processes that are children of this process.
  std::vector<pid_t> roots() const;
  /// Returns the old and new daemons among the children of this process.
  std::set<pid_t> find_daemons() const;
  /// Returns all processes of the job, parents first, and adds their sessions to `sessions`. Call
  /// this when a signal may kill parents, so that their children are not mistaken for daemons.
  std::vector<pid_t> claim();

  /// The command's first process, or 0 after it has exited.
  pid_t command = 0;
  /// Sessions that cannot have daemons.
  std::set<pid_t> sessions{};
  /// Children that the job did not start.
  std::vector<pid_t> strangers{};
  std::set<pid_t> daemons{};
};

}  // namespace ticketd::cli
