// Checks what clients saw when a replaced site returned.
#pragma once

#include <cstdint>
#include <vector>

#include "jepsen/history/verdict.h"
#include "jepsen/series/history.h"

namespace ticketd::jepsen::series {

struct SiteVerdict {
  /// Finding::operations are indices in StepHistory::steps.
  std::vector<Finding> findings;
  std::uint64_t returns = 0, ids = 0, fencing_numbers = 0;
  /// Number of requests that a fence has refused.
  std::uint64_t fenced = 0;
};

/// Checks that ids and fencing numbers grow, that the old site issues nothing, and that the new
/// cluster stops only its series, and only if it needs `keep`. The checks of the series find an
/// invoice number that repeats.
SiteVerdict check_sites(const StepHistory& history);

}  // namespace ticketd::jepsen::series
