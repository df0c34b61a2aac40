// Checks a recorded history of timestamps against the promises in docs/ids/timestamps.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "jepsen/history/verdict.h"
#include "jepsen/timestamp/history.h"

namespace ticketd::jepsen::timestamp {

struct Verdict {
  /// Finding::operations are indices in StepHistory::steps.
  std::vector<Finding> findings;
  /// Totals for the whole history. A refusal for `highest` counts as `behind`, not as failed.
  std::uint64_t requests = 0, failed = 0, unknown = 0, behind = 0, timestamps = 0;
  /// Number of answers that had to be neither before the time nor far ahead of it.
  std::uint64_t timed = 0;
};

/// Checks the history in O(n log n). Returns an error that begins with a line's number if a step is
/// not a take of timestamps.
Result<Verdict> check(const StepHistory& history);

/// Returns several lines: the totals, the decision, then each finding with its steps.
std::string describe(const StepHistory& history, const Verdict& verdict);

}  // namespace ticketd::jepsen::timestamp
