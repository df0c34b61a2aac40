// Checks a recorded history of tree clients.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "jepsen/history/verdict.h"
#include "jepsen/tree/history.h"

namespace ticketd::jepsen::tree {

struct Verdict {
  /// Finding::operations are indices in StepHistory::steps.
  std::vector<Finding> findings;
  /// Totals for the whole history: requests, failures, unknown outcomes and sessions.
  std::uint64_t requests = 0, failed = 0, unknown = 0, sessions = 0;
};

Verdict check(const StepHistory& history);

/// Returns several lines: the decision, then each finding with its steps.
std::string describe(const StepHistory& history, const Verdict& verdict);

// --- Individual checks, each in its own file. They add to `findings` -----------------------------

/// Checks that writes and syncs are linearizable, and that no client sees a state older than one it
/// has already seen. Compares zxids, in O(n log n).
void check_order(const StepHistory& history, std::vector<Finding>& findings);

/// Checks that reads return the last write, and that each write takes effect at most once. An
/// unanswered write must either take effect before its client has reconnected, or not at all.
void check_data(const StepHistory& history, std::vector<Finding>& findings);

/// Checks that znodes exist from their creation to their deletion, and that an ephemeral znode
/// exists for as long as its session does.
void check_presence(const StepHistory& history, std::vector<Finding>& findings);

/// Checks that sessions survive reconnects and do not expire while their client is active. Also
/// checks that a silent client's session expires in time, and that its ephemeral znodes disappear.
void check_sessions(const StepHistory& history, std::vector<Finding>& findings);

/// Checks that clients are notified of a watched change before they can see it, and that clients
/// can keep a correct copy of a subtree by relying on watches alone.
void check_watches(const StepHistory& history, std::vector<Finding>& findings);

/// Checks that each holder of a lock has a higher fencing token than the previous holder, and that
/// no two clients hold the lock at the same time.
void check_locks(const StepHistory& history, std::vector<Finding>& findings);

}  // namespace ticketd::jepsen::tree
