// Finds the processes of the command that `ticketd lock` runs.
//
// All ids are valid in this process's PID namespace, even if /proc belongs to an outer one. A
// process group or session whose leader is outside the namespace has the id 0.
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

/// Returns a field of /proc/PID/status, such as "State", or an empty string. Ids in the text may
/// belong to another PID namespace.
std::string status_field(pid_t process, std::string_view name);
std::vector<pid_t> children_of(pid_t process);
/// Returns false if children_of() finds nothing, because /proc does not show this process.
bool can_list_children();
/// Returns true if this process belongs to the job of the `ticketd lock` with the id `holder`.
bool is_in_job_of(pid_t holder);

/// The processes of a job: all descendants of this process, which must be a subreaper, except for
/// daemons. A daemon is an orphan in a session that the rest of the job does not use. So a script
/// under `su -c`, which also has its own session, belongs to the job while su waits for it.
struct JobProcesses {
  /// Returns the job's processes that are children of this process.
  std::vector<pid_t> roots() const;
  /// Returns the old and new daemons among the children of this process.
  std::set<pid_t> find_daemons() const;
  /// Claims the job's sessions. Call this when a signal may kill parents, so that their children
  /// are not mistaken for daemons.
  void claim();
  /// Claims the sessions, and signals the job's processes outside the process group `skipped`.
  void signal(int number, std::optional<pid_t> skipped = std::nullopt);
  /// Updates `surveyed` and `lasting`. Call this at regular intervals.
  void survey();

  /// The command's first process, or 0 after it has exited.
  pid_t command = 0;
  /// Sessions that cannot have daemons.
  std::set<pid_t> claimed{};
  /// The job's sessions at the last survey, and at both of the last two. If the leader of a lasting
  /// session exits, like a shell that su has killed, its orphans stay in the job.
  std::set<pid_t> surveyed{};
  std::set<pid_t> lasting{};
  /// Children that the job did not start.
  std::vector<pid_t> other_children{};
  std::set<pid_t> daemons{};
};

}  // namespace ticketd::cli
