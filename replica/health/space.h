// Decides whether the voters have enough space to go on.
#pragma once

#include <string>

#include "replica/context.h"
#include "replica/members/peers.h"

namespace ticketd::replica {

/// Returns an error message if this node or another voter is low on space. Otherwise returns an
/// empty string.
std::string any_lack_of_space(const Context& context, const Peers& peers);

/// Returns true if the cluster can do without the voters that are low on space.
bool majority_has_space(const Context& context, const Peers& peers);

}  // namespace ticketd::replica
