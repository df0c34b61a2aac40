// The command line of ticketd-sim.
#pragma once

namespace ticketd::sim {

/// Returns the exit code: 0, 1 if a run failed, or 2 if the options are wrong.
int run_command(int count, char** arguments);

}  // namespace ticketd::sim
