// A batch is checked as its single takes. Every number needs a take that can have caused it, and a
// take of a batch qualifies only if the whole batch can have taken effect at that moment.
#pragma once

#include <map>

#include "jepsen/series/evidence.h"

namespace ticketd::jepsen::series {

/// Maps each take to the finding to report if no other take explains its number.
using RuledOutTakes = std::map<StepIndex, const char*>;

/// Returns the takes of batches that cannot have caused the numbers of their references.
RuledOutTakes rule_out_takes(const SplitHistory& all, const Evidence& evidence);

}  // namespace ticketd::jepsen::series
