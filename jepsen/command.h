// The command line of ticketd-jepsen.
#pragma once

namespace ticketd::jepsen {

/// Exit codes: success; a check failed or could not be decided; wrong options or files.
inline constexpr int kExitPassed = 0, kExitFailed = 1, kExitUsage = 2;

/// Returns the exit code.
int run_command(int argc, char** argv);

}  // namespace ticketd::jepsen
