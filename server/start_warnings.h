// Logs what is risky about the options of a starting node.
#pragma once

#include <string>

#include "server/run.h"

namespace ticketd::server {

void warn_of_addresses_and_access(const NodeOptions& options, const Begin& begin);
/// `address` is the advertised address of the peer port.
void warn_of_open_peer_port(const NodeOptions& options, const std::string& address);

}  // namespace ticketd::server
