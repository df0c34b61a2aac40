// The addresses that a node advertises. With port mappings, they differ from its listening
// addresses.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "raft/configuration.h"
#include "server/run.h"

namespace ticketd::server {

/// Returns the address to advertise for one protocol. `own` is the value of an option such as
/// --advertise-peer, and overrides --advertise. Uses `port` unless `own` includes a port.
std::string advertised(const NodeOptions& options, const std::optional<Address>& own,
                       std::uint16_t port);

/// Returns the address to advertise to clients. Removes the zone of a link-local address such as
/// fe80::1%eth0, because a zone is only valid on one machine, and not allowed in URLs.
std::string advertised_to_clients(const NodeOptions& options, const std::optional<Address>& own,
                                  std::uint16_t port);

/// Returns the addresses to advertise if `entry` is this node's address on the --cluster list.
/// Clients are given the same host, unless the options specify a different one.
raft::Addresses addresses_for_entry(const NodeOptions& options, raft::Addresses listening,
                                    const std::string& entry);

/// Returns all hosts that the node may advertise to clients. With a --cluster list, this may be any
/// host on the list, because the node does not know which entry is its own until it runs.
std::vector<std::string> client_hosts(const NodeOptions& options);

/// Returns true if the host of HOST:PORT is 0.0.0.0 or ::. A restored node has such an address if
/// `restore` knew only where the node will listen.
bool is_wildcard(const std::string& address);

/// Fails if the node would advertise 0.0.0.0 or ::, which nobody can reach.
Status check_advertised(const NodeOptions& options);

/// Returns the address at which commands on this machine can reach the peer port. With port
/// mappings, the advertised address may be reachable only from other machines.
std::string local_address(const NodeOptions& options, std::uint16_t port);

}  // namespace ticketd::server
