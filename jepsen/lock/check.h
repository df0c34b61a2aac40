// Checks a recorded history of lock clients against the promises in docs/locks/rules.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "jepsen/history/verdict.h"
#include "jepsen/lock/history.h"

namespace ticketd::jepsen::lock {

struct Verdict {
  /// Finding::operations are indices in StepHistory::steps.
  std::vector<Finding> findings;
  /// Totals for the whole history. A refusal is an answer, so it does not count as failed.
  std::uint64_t requests = 0, failed = 0, unknown = 0;
  /// Number of times that a lock went to a different owner.
  std::uint64_t handovers = 0;
  /// Number of writes that the resources rejected.
  std::uint64_t rejected = 0;
};

/// Checks the history in O(n log n). A slow machine cannot cause false findings, because clients
/// record each request before sending it, and each answer after receiving it.
Verdict check(const StepHistory& history);

/// Returns several lines: the totals, the decision, then each finding with its steps.
std::string describe(const StepHistory& history, const Verdict& verdict);

}  // namespace ticketd::jepsen::lock
