// Shrinks a failing run: turns off unnecessary faults, reduces the numbers of nodes, clients and
// operations, and ends the run as soon as the failure has occurred.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "tests/sim/plan.h"

namespace ticketd::sim {

struct Failure {
  /// The error message with all numbers removed, so that failures of different runs can be
  /// compared.
  std::string kind;
  /// Virtual time of the failure, if known.
  std::optional<Micros> at;
};

/// Runs a plan. Returns nullopt if it succeeds.
using Attempt = std::function<std::optional<Failure>(const Plan&)>;

/// Shrinks `plan`, which fails with `failure`, and returns the smallest plan found that fails in
/// the same way. Tries up to `seeds` seeds for each smaller plan, because any change to the plan
/// also alters the course of the run. `on_progress` receives each smaller plan that still fails.
Plan shrink(Plan plan, const Failure& failure, const Attempt& attempt, unsigned seeds,
            const std::function<void(const Plan&)>& on_progress);

/// Runs the plan in a child process, so that aborts and endless runs are reported as failures.
std::optional<Failure> run_in_child(const Plan& plan, unsigned seconds);

/// Extracts the failure from the output of a run: its first line, or the assertion that failed.
Failure failure_in(const std::string& output);

}  // namespace ticketd::sim
