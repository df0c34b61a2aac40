// Converts the options of a node into options for its replica, its services and its peer port.
#pragma once

#include "net/tcp_transport.h"
#include "replica/replica.h"
#include "replica/services.h"
#include "server/run.h"
#include "store/disk.h"

namespace ticketd::server {

/// Does not set addresses and contacts, which are only known after joining. Requires that `opened`
/// has an identity.
replica::ReplicaOptions replica_options_of(const NodeOptions& options, const store::Opened& opened,
                                           std::uint64_t verified_s);
replica::ServiceOptions service_options_of(const NodeOptions& options,
                                           const std::function<std::uint64_t()>& wall_clock_ms);
/// Does not set security and permissions.
net::TcpOptions peer_options_of(const NodeOptions& options);
ticket::KeyLimits key_limits_of(const NodeOptions& options);

}  // namespace ticketd::server
