// The rule that keeps a node from being open by accident: beyond loopback it needs TLS on its peer
// port and an access file, or --open-access.
#pragma once

#include <string>

#include "base/result.h"
#include "server/join/host_advice.h"
#include "server/run.h"

namespace ticketd::cli {

/// Returns true if `host` stands for loopback addresses only. Returns false for a name that does
/// not resolve, because it may lead anywhere later.
bool stays_on_loopback(const std::string& host, const server::LookUp& addresses_of);

/// Returns true if these options allow a node to listen beyond loopback.
bool may_face_network(const server::SecurityOptions& security);

/// Returns the error for a node that listens beyond loopback on `host`, although its options do not
/// allow that. The first line makes sense alone. The other lines have the commands to type.
Error unprotected(const std::string& host, const server::NodeOptions& node);

}  // namespace ticketd::cli
