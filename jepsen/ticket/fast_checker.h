// Decides in O(n log n) whether the requests of one sequence are linearizable.
//
// Each request covers a closed interval of time. The numbers in the answers determine the order of
// the answered requests, so there is no need to search for it. The requests are linearizable if and
// only if
//
//  - ranges do not overlap, and no read falls inside a range or below the first number,
//  - if a request A returned before a request B was invoked, A does not have the higher number, and
//  - each gap below the highest number can be filled by unknown requests (those with an unknown
//    outcome) that were invoked in time.
//
// If all unknown requests have the same size s, each gap must split into units of s numbers. The
// k-th lowest unit goes to the k-th unknown request, in order of invocation. That request must have
// been invoked no later than the earliest return of a request with higher numbers. (No other
// assignment is better, because unknown requests differ only in their invocation time.) If there
// are gaps and the unknown requests have several sizes, the problem is strongly NP-complete
// (3-PARTITION), and is left to the general checker.
#pragma once

#include <cstdint>
#include <vector>

#include "jepsen/history/verdict.h"
#include "jepsen/ticket/requests.h"

namespace ticketd::jepsen {

/// Returns kUndecided only if it finds no violation, but there are gaps and the unknown requests
/// differ in size. Adds at most kFindingsMax findings. If there are more violations, the last
/// finding says how many are not listed.
Decision fast_check(const SequenceRequests& sequence, std::vector<Finding>& findings);

/// Like fast_check(), for numbers that may have gaps. So it checks only the first two conditions.
void check_order(const SequenceRequests& sequence, std::vector<Finding>& findings);

inline constexpr unsigned kFindingsMax = 10;

}  // namespace ticketd::jepsen
