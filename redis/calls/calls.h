// The commands that wait for the cluster.
#pragma once

#include <memory>
#include <string_view>

#include "net/access/principal.h"
#include "redis/call.h"
#include "redis/commands.h"

namespace ticketd::redis {

class Scripts;
class Transaction;
class Watches;

// --- ticket_calls.cpp ----------------------------------------------------------------------------
/// Reads sequences, or deletes counters.
std::unique_ptr<Call> sequences_call(ParsedCommand&& asked);
/// Answers a ticket command inside MULTI.
std::unique_ptr<Call> queued_call(std::shared_ptr<Transaction> transaction, std::string_view key);
/// The EXEC of a transaction that takes or reads numbers.
std::unique_ptr<Call> exec_call(std::shared_ptr<Transaction> transaction);

// --- timestamp_call.cpp --------------------------------------------------------------------------
ParseCall take_timestamp;  // TICKET.TIMESTAMP [COUNT n] [HIGHEST n]

// --- lock_calls.cpp ------------------------------------------------------------------------------
struct LockUser {
  /// The client's identity when the command arrived. A pipelined AUTH may change it later.
  access::Principal principal;
  /// Null unless the client watches locks.
  std::shared_ptr<Watches> watches;
};
/// Requires is_lock_command().
std::unique_ptr<Call> lock_call(LockUser user, const Command& command, Arguments arguments);
std::unique_ptr<Call> lock_exec_call(LockUser user, std::shared_ptr<Transaction> transaction);
ParsedCall script_call(LockUser user, const Command& command, Arguments arguments,
                       Scripts& scripts);

// --- series_calls.cpp ----------------------------------------------------------------------------
// docs/reference/redis.md has their arguments.
ParseCall series_create, series_reformat, series_take, series_take_many, series_get,
    series_get_number, series_void, series_void_number, series_close, series_pause, series_resume;

// --- cluster_calls.cpp ---------------------------------------------------------------------------
std::unique_ptr<Call> cluster_view_call(ClusterView view);
/// Answers TIME once Server::awaits_clocks() is over.
std::unique_ptr<Call> time_call();
ParseCall add_voter;      // RAFT.ADDVOTER ID ADDRESS [PREVINDEX]
ParseCall remove_server;  // RAFT.REMOVESERVER ID [ADDRESS [PREVINDEX]]
ParseCall make_snapshot;  // RAFT.SNAPSHOT

}  // namespace ticketd::redis
