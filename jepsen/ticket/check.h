// Checks a recorded history of ticket requests.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "jepsen/history/history.h"
#include "jepsen/history/verdict.h"
#include "jepsen/ticket/general_checker.h"

namespace ticketd::jepsen {

struct CheckOptions {
  SearchBudget budget;
  /// Runs the general checker on every sequence, in addition to the fast one. Any disagreement
  /// between them is a finding.
  bool both = false;
};

struct Verdict {
  Decision decision = Decision::kValid;
  std::vector<Finding> findings;
  /// Totals for the whole history: operations, unknown outcomes, failures and sequences.
  std::uint64_t operations = 0, unknown = 0, failed = 0, sequences = 0;
  /// Number of sequences that the fast checker could not decide, and left to the general checker.
  std::uint64_t searched = 0;
};

Verdict check(const History& history, const CheckOptions& options = {});

/// Returns text such as "valid: linearizable".
const char* name_of(Decision decision);

/// Returns several lines: the decision, then each finding with its operations.
std::string describe(const History& history, const Verdict& verdict);

}  // namespace ticketd::jepsen
