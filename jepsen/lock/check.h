// Checks a recorded history of lock clients against the promises in docs/locks.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "jepsen/lock/history.h"
#include "jepsen/verdict.h"

namespace ticketd::jepsen::lock {

struct Verdict {
  /// Finding::operations are indices in History::steps.
  std::vector<Finding> findings;
  /// Totals for the whole history. A refusal is an answer, so it does not count as failed.
  std::uint64_t requests = 0, failed = 0, unknown = 0;
  /// Number of times that a lock went to a different owner.
  std::uint64_t handovers = 0;
  /// Number of writes that the resources rejected.
  std::uint64_t rejected = 0;
  /// False if the cluster's release or log format has no locks. There are no findings then.
  bool is_supported = true;

  bool good() const { return findings.empty(); }
};

/// Takes O(n log n). No check depends on how fast the machine is, because a request is recorded
/// before it is sent, and an answer after it has arrived.
Verdict check(const History& history);

/// Returns several lines: the totals, the decision, then each finding with its steps.
std::string describe(const History& history, const Verdict& verdict);

}  // namespace ticketd::jepsen::lock
