// Runs a process in the background (--daemonize).
#pragma once

#include <functional>
#include <string>

#include "base/result.h"

namespace ticketd::cli {

/// The main function of the background process. Returns its exit code. Must call `serving` as soon
/// as the node serves requests. The parent process then prints `note` unless it is empty, and exits.
using DaemonBody = std::function<int(std::function<void(const std::string& note)> serving)>;

/// Opens a log file for appending, and creates it if necessary. On failure, returns -1 and sets
/// errno.
int open_log(const std::string& path);

/// Forks, and runs `body` in the child. Call this before starting any thread. The child has its own
/// session, keeps the working directory, uses /dev/null as standard input and output, and appends
/// standard error to the file `log_path`. It exits with the result of `body`.
///
/// In the parent, this function returns 0 once the child is serving requests. If the child exits
/// first, the function copies the child's log to standard error and returns the child's exit code
/// (1 if a signal killed the child). While waiting, the parent forwards SIGINT and SIGTERM to the
/// child. SIGHUP is forwarded as SIGTERM, because a daemon does not exit on SIGHUP. Fails if the
/// log cannot be opened or the process cannot be created.
Result<int> run_in_background(const std::string& log_path, const DaemonBody& body);

}  // namespace ticketd::cli
