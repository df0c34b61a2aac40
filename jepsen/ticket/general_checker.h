// Searches for a linearization of the requests of one sequence: Wing and Gong's algorithm (1993) as
// a depth-first search, with Lowe's cache of visited states (2017). Handles requests of any size,
// but needs exponential time in the worst case. It shares no logic with the fast checker, so that
// tests can compare the two.
//
// A state consists of the next number to issue and the set of requests that have been placed. A
// request can be placed next if it was invoked before any of the remaining requests returned. An
// answered request must also begin with the next number. Requests of unknown outcome and equal size
// are interchangeable except for their invocation time, so only the earliest one is tried. A read
// that fits is placed right away, because it changes nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "jepsen/history/verdict.h"
#include "jepsen/ticket/requests.h"

namespace ticketd::jepsen {

/// Limits of a search. If one is exceeded, the result is kUndecided.
struct SearchBudget {
  std::uint64_t states = 50'000'000;
  std::size_t memory_bytes = std::size_t{2} << 30;
};

/// Unless the result is kValid, adds a finding that says how many requests the best attempt could
/// place, and which ones did not fit next.
Decision general_check(const SequenceRequests& sequence, const SearchBudget& budget,
                       std::vector<Finding>& findings);

}  // namespace ticketd::jepsen
