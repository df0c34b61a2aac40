// Finds the processes of the command that `ticketd lock` runs.
#pragma once

#include <sys/types.h>

#include <string>

namespace ticketd::cli {

/// The command's process group, and the processes that have left this group but are still in the
/// same session. For example, `timeout` moves itself and its child to a new group. Such processes
/// are recognized by a variable in their environment, even after their parents have died. Daemons
/// begin a new session, so they are not included.
struct JobProcesses {
  /// Sends the signal to all of the processes. Returns false if there are none. The signal 0 only
  /// checks that.
  bool signal(int number) const;

  /// The id of the command's first process, and of its group.
  pid_t group = 0;
  pid_t session = 0;
  /// A variable (NAME=VALUE) that only the processes of this job have.
  std::string mark;
};

}  // namespace ticketd::cli
