// The identity of a node, from its request to join until it is admitted.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "net/wire/call.h"
#include "raft/configuration.h"
#include "store/disk.h"

namespace ticketd::replica {

/// Returns the request with which a node asks to join under this identity.
net::JoinCall join_call(const store::Identity& asking, const raft::Addresses& addresses);
/// Returns the identity that the node must store once it has this reply.
store::Identity admitted_as(store::Identity asking, const net::JoinReply& reply);

/// Returns the peer addresses of all members except one.
std::vector<std::string> contacts_in(const raft::Configuration& configuration,
                                     raft::MemberId except);
/// Returns the node's own entry in the newest stored configuration that has one. Requires an
/// identity.
std::optional<raft::Member> stored_member(const store::Opened& opened);

}  // namespace ticketd::replica
