// The tree clients. Each is a coroutine that runs from the beginning of the run to its end.
// docs/internals/jepsen.md says what each workload tests.
#pragma once

#include <asio/awaitable.hpp>
#include <cstdint>
#include <string>

#include "jepsen/resources.h"
#include "jepsen/tree/session.h"

namespace ticketd::jepsen::tree {

/// Parent znodes of the workloads. They must exist before the clients start.
inline constexpr const char* kOrderParent = "/order";
inline constexpr const char* kLocksParent = "/locks";
inline constexpr const char* kCopiedParent = "/copied";
inline constexpr const char* kSessionsParent = "/sessions";

/// Creates a request. Each write request gets unique data.
Step request(ClientContext& context, StepFunction function, std::string path);

/// Creates the znode if it does not exist. Returns false if the session is over.
asio::awaitable<bool> ensure_exists(ClientContext& context, Session& session, std::string path);

// --- Order: nodes that all clients write, and one for each client --------------------------------
inline constexpr std::uint32_t kOrderClients = 6;
/// Returns the path of the znode that belongs to one client. Clients are numbered from 0.
std::string own_znode(std::uint32_t number);
/// Returns the path of a znode that all clients write. `number` must be below kSharedZnodes.
std::string shared_znode(std::uint64_t number);
inline constexpr std::uint64_t kSharedZnodes = 4;
asio::awaitable<void> run_order_client(ClientContext& context, std::uint32_t number);

// --- Locks ---------------------------------------------------------------------------------------
inline constexpr std::uint32_t kLockClients = 6;
inline constexpr std::uint32_t kLockCount = 2;
std::string lock_parent(std::uint32_t lock);
asio::awaitable<void> run_lock_client(ClientContext& context, Resources& resources,
                                      std::uint32_t number);

// --- Watches: one client writes, the others keep copies ------------------------------------------
inline constexpr std::uint32_t kCopyClients = 3;
/// Lets the copying clients see whether the writing client has finished.
struct WriterState {
  bool finished = false;
};
asio::awaitable<void> run_writer(ClientContext& context, WriterState& writer);
asio::awaitable<void> run_copy_client(ClientContext& context, const WriterState& writer);

// --- Sessions: clients that create ephemeral nodes, and then close their session or leave --------
inline constexpr std::uint32_t kSessionClients = 4;
asio::awaitable<void> run_session_client(ClientContext& context);
/// Repeatedly lists the ephemeral znodes that the session clients create. Stops once the run has
/// ended and all these znodes are gone.
asio::awaitable<void> run_session_observer(ClientContext& context);

}  // namespace ticketd::jepsen::tree
