// Runs seeds in several processes, so that a run that aborts ends only its own process.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "tests/sim/statistics.h"

namespace ticketd::sim {

/// Returns 0, 1, 2 and so on. No two processes get the same number.
using NextNumber = std::function<std::uint64_t()>;
/// Performs runs until no work is left, and gets the number of each run from `next`. Adds their
/// statistics to `total`. If a run fails, prints the failure and returns false.
using Work = std::function<bool(const NextNumber& next, Statistics& total)>;

/// Runs `work` in `processes` child processes at the same time, or in the current process if
/// `processes` is 1. Returns the total statistics. If one process fails, ends the others and
/// returns nullopt.
std::optional<Statistics> run_in_parallel(unsigned processes, const Work& work);

}  // namespace ticketd::sim
