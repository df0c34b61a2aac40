// The rule that `recover` must not start a second cluster beside one that still issues numbers.
#pragma once

#include "base/result.h"
#include "cli/commands/newer_data.h"
#include "net/security.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Fails if the other members of the old cluster have a leader, or refuse to tell.
Status check_others_have_no_leader(const replica::RecoveryPlan& plan,
                                   const net::Security& security);

/// Fails if the node at `place` is in a cluster that has a leader and the same data: the old one,
/// or the result of an earlier recovery or restore. Call this for the node's own address too,
/// because its directory may be a copy.
Status check_no_cluster_at(const OldAddress& place, const replica::RecoveryPlan& plan,
                           const net::Security& security);

}  // namespace ticketd::cli
