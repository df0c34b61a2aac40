// Checks of keys and certificates, for --check-config and the log.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "net/tls/context.h"
#include "raft/configuration.h"
#include "server/security/security_options.h"

namespace ticketd::server {

/// Returns a warning if the certificate for client ports is not valid for any host that this node
/// advertises to clients. Otherwise returns an empty string.
std::string certificate_host_warning(const tls::Context& clients, const SecurityOptions& options);

/// Returns true if the certificate is valid for the hosts of all client addresses in `addresses`.
bool covers_all_hosts(const tls::Context& clients, const raft::Addresses& addresses);

/// Checks that a node could start with the files in these options. Returns a list of warnings, or
/// an error that names the file.
Result<std::vector<std::string>> check_security_files(const SecurityOptions& options);

}  // namespace ticketd::server
