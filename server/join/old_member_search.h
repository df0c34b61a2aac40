// Searches for members of the old cluster that are still running after a recovery or restore.
#pragma once

#include "replica/replica.h"
#include "server/join/prober.h"

namespace ticketd::server {

/// Starts `prober` if the replica has an old cluster. Waiting for old members to connect is not
/// enough, because they may not know this node's address.
void look_for_old_members(Prober& prober, replica::Replica& replica);

}  // namespace ticketd::server
