// Keeps a node that has lost its data from founding a second cluster, which would repeat numbers.
#pragma once

#include <string>

#include "base/result.h"
#include "replica/members/callers.h"
#include "server/run.h"

namespace ticketd::server {

/// Returns true if a member of a cluster has used the directory, even if its database is gone.
bool had_member(const std::string& path);

/// Returns how long an empty node listens for the members of an old cluster before it founds one.
raft::Micros time_to_listen(const NodeOptions& options, const Begin& begin);

/// Fails if the node must not found a cluster although no member has greeted it.
Status check_may_found(const NodeOptions& options, const Begin& begin,
                       const replica::Callers& callers);

}  // namespace ticketd::server
