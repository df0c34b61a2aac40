// Runs one seed and prints the result.
#pragma once

#include <string>

#include "tests/sim/plan.h"
#include "tests/sim/statistics.h"

namespace ticketd::sim {

struct Output {
  /// If true, a trace of the run is written to standard error.
  bool trace = false;
  /// If true, nothing is printed for successful runs.
  bool quiet = false;
};

/// Runs the plan, and adds its statistics to `total`. On failure, prints the reason and a command
/// that repeats the run, and returns false. If watch_for_aborts() was called, the command is also
/// printed when the program aborts, hangs in an event, or is stopped by a sanitizer.
bool run_one(const Plan& plan, const Output& output, Statistics& total);

/// Like run_one(), but runs the simulation in tests/sim/founding/founding.h.
bool run_founding(std::uint64_t seed, const Output& output);

void watch_for_aborts();
/// Sets the command that is printed if the program aborts. See watch_for_aborts().
void set_reproduction(const std::string& command);

}  // namespace ticketd::sim
