// The rules that keep a node from being unsafe by accident. An access file needs TLS on the peer
// port. A node beyond loopback needs both, or --open-access, and its data must be on a disk.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/options/options.h"
#include "server/join/host_advice.h"
#include "server/run.h"

namespace ticketd::cli {

/// Fails if a node must not start with these options. The first line of the error makes sense
/// alone, and the other lines have the steps to take.
Status check_protection(const server::NodeOptions& node, const Surroundings& surroundings);

/// Returns true if `host` stands for loopback addresses only. Returns false for a name that does
/// not resolve, because it may lead anywhere later.
bool stays_on_loopback(const std::string& host, const server::LookUp& addresses_of);

/// Returns true if these options allow a node to listen beyond loopback.
bool may_face_network(const server::SecurityOptions& security);

/// Returns the error for a node that listens beyond loopback on `host`, although its options do not
/// allow that. The first line makes sense alone. The other lines have the commands to type.
Error unprotected(const std::string& host, const server::SecurityOptions& security);

}  // namespace ticketd::cli
