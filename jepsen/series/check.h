// Checks a recorded history of series clients against the promises of a series.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "jepsen/history/tally.h"
#include "jepsen/history/verdict.h"
#include "jepsen/series/history.h"
#include "jepsen/series/site_check.h"

namespace ticketd::jepsen::series {

struct BatchTotals {
  Tally outcomes;
  /// Number of takes in the successful batches.
  std::uint64_t takes = 0;
};

struct Verdict {
  /// Finding::operations are indices in StepHistory::steps.
  std::vector<Finding> findings;
  /// Totals for the whole history. A refusal with a document does not count as failed.
  std::uint64_t requests = 0, failed = 0, unknown = 0;
  /// `numbers` includes void and lost numbers. `voids` includes references without a number.
  std::uint64_t numbers = 0, voids = 0, lost = 0;
  /// Numbers with a date, numbers in the new format, and closed periods.
  std::uint64_t dated = 0, reformatted = 0, closed = 0;
  /// Successful takes with `highest`, takes that it has stopped, and days that closings ended with.
  std::uint64_t with_highest = 0, behind = 0, closed_days = 0;
  BatchTotals batches;
  /// Number of recoveries, restores and calls of `ticketd keep`.
  std::uint64_t disasters = 0;
  /// `findings` includes the findings about sites.
  SiteVerdict sites;
};

/// Checks the history in O(n log n). Returns an error if a document in it is malformed.
Result<Verdict> check(const StepHistory& history);

std::string describe(const BatchTotals& batches);
/// Returns several lines: the totals, the decision, then each finding with its steps.
std::string describe(const StepHistory& history, const Verdict& verdict);

}  // namespace ticketd::jepsen::series
