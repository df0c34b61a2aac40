// Runs work in a child process, so that a crash caused by a damaged file does not end this process.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"

namespace ticketd::store {

struct Verdict {
  int exit_status = 0;
  /// Text that the child passes back to its parent, truncated to 4096 bytes.
  std::string report;
};

struct Ended {
  /// The status from wait().
  int status = 0;
  std::string report;
};

/// Runs `work` in a child process and waits until it ends. The child has only the standard files
/// open, and is killed if this process ends. Fails if the child cannot be started. `path` names the
/// file that the child reads, and is used only in the error message.
Result<Ended> run_in_child(const std::function<Verdict()>& work, const std::string& path);

/// Returns true if a child that ended with this signal has crashed. If another process sends it
/// such a signal, the child ends with SIGKILL instead.
bool is_crash(int signal);

}  // namespace ticketd::store
