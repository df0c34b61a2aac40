// The systemd service that is installed with the program, and the user who runs a node.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/options/options.h"

namespace ticketd::cli {

/// Returns the path of the installed service's configuration file. Returns an empty string if this
/// program was installed without the service, or if the file does not exist.
std::string service_configuration();

/// Returns true if the directory contains a node, or if this user lacks the permission to check. A
/// folder of another program does not count, even if it has the same file names.
bool holds_node(const std::string& directory);

/// Checks that the user who will run the node can read `files` and use the data directory. Does
/// nothing unless this process runs as root. The installed service has its own user. Any other node
/// runs as the owner of its directory. Errors contain a command that fixes the problem.
Status check_as_node_user(const Directory& directory, const std::vector<std::string>& files);

}  // namespace ticketd::cli
