// The program's entry point.
#pragma once

namespace ticketd::cli {

/// Parses the command line and runs the command. Returns the exit code. Does not throw.
int run_command_line(int argument_count, const char* const* arguments);

}  // namespace ticketd::cli
