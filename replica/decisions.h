// Puts the decisions of the Raft core into words, for the debug log.
#pragma once

#include <string>

#include "raft/decision.h"

namespace ticketd::replica {

/// Returns one line that says what the node does, and why.
std::string explain(const raft::Decision& decision);

}  // namespace ticketd::replica
