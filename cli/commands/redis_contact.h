// Finds the cluster for a start line of tidwall's ticketd, whose --join names a Redis port.
#pragma once

#include <string>

#include "base/result.h"

namespace ticketd::cli {

/// Asks the Redis port at `contact` for the leader's peer address. Blocks until there is one, and
/// fails only if the port needs a token. `advice` ends each message.
Result<std::string> wait_for_leader_at(const std::string& contact, const std::string& advice);

}  // namespace ticketd::cli
