// Finds the processes of the command that `ticketd lock` runs.
#pragma once

#include <sys/types.h>

#include <string>

namespace ticketd::cli {

/// The processes of a job: the command's process group, plus processes that left the group but
/// stayed in the same session. For example, `timeout` moves itself and its child to a new group.
/// Such processes are recognized by a variable in their environment, even after their parents have
/// died. Daemons begin a new session, so they are not included.
struct JobProcesses {
  /// Sends the signal to all processes of the job. Returns false if there are none. Pass 0 to only
  /// check whether any process is left.
  bool signal(int number) const;

  /// The id of the command's first process, and of its group.
  pid_t group = 0;
  pid_t session = 0;
  /// A variable (NAME=VALUE) that only the processes of this job have.
  std::string mark;
};

}  // namespace ticketd::cli
