// Permissions at the peer port for commands that use a token instead of the cluster key.
#pragma once

#include <memory>

#include "net/access/guard.h"
#include "net/caller_rights.h"

namespace ticketd::server {

/// Checks each call against the current rules of `guard`. docs/operating/security.md lists the
/// permission that each call requires.
net::CallerRightsOf peer_permissions(std::shared_ptr<access::Guard> guard);

}  // namespace ticketd::server
