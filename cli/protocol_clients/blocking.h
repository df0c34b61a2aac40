// Waits for a Connection on the calling thread, for clients that have no event loop.
#pragma once

#include <chrono>
#include <memory>
#include <span>

#include "base/result.h"
#include "cli/protocol_clients/connection.h"

namespace ticketd::client {

/// Connects to the first endpoint that accepts. Returns the last error if none does.
Status connect_to_any(Connection& connection, std::span<const Endpoint> endpoints,
                      const std::shared_ptr<const tls::Context>& tls,
                      std::chrono::steady_clock::time_point until);

/// Waits until the socket is ready, then sends and receives. Returns false if a signal arrives, or
/// if nothing has happened by the time `until`.
Result<bool> transfer(Connection& connection, std::chrono::steady_clock::time_point until);

}  // namespace ticketd::client
