// Finds the node (running or stopped) that owns a data directory, and the addresses of its
// cluster's members.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/options/options.h"
#include "cli/rpc/membership.h"
#include "store/directory.h"
#include "store/disk.h"

namespace ticketd::cli {

/// Returns the node that is running in the directory `path`, if there is one. If the node is still
/// starting, waits up to `timeout` for its address. The address is empty if the node has not
/// published it by then.
std::optional<store::Holder> running_node(const std::string& path,
                                          std::chrono::milliseconds timeout);

/// Reads the identity of the node in the directory `path`, even if the node is running. Errors
/// contain the path.
Result<store::Identity> read_identity(const std::string& path);

/// The identity and the addresses that are stored in the directory of a stopped node.
struct StoredNode {
  std::optional<store::Identity> identity;
  /// Peer addresses of the other members. Members of the newest configuration come first.
  Addresses others;
  /// The node's own address. Empty if it was never a member.
  std::string own;
};

/// Opens the database as a starting node would, and reads the identity and the addresses. Returns
/// nullopt if the directory is in use. A node that starts meanwhile waits.
Result<std::optional<StoredNode>> read_stored_node(const Directory& directory);

/// Extracts the identity and the addresses from an open database.
StoredNode stored_node(const store::Opened& opened);

/// Returns 127.0.0.1 with the port from --raft-port. Use this as a last resort, if nothing else is
/// known about the node's address.
Result<std::string> address_by_port(const Target& target);

/// Returns the addresses that a client command should contact. Uses the first source that has any:
/// --peer, the running node, the members stored in the data directory, --cluster, and finally this
/// machine at --raft-port.
Result<Addresses> contacts_of(const Target& target);

}  // namespace ticketd::cli
