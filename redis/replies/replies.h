// Replies that do not need the service, and replies about the cluster.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/address.h"
#include "net/access/principal.h"
#include "redis/commands.h"
#include "redis/parser.h"
#include "redis/refusals.h"
#include "redis/reply.h"
#include "redis/requests.h"
#include "redis/session.h"
#include "services/ticket/api.h"

namespace ticketd::redis {

class Server;

inline constexpr std::string_view kWrongArguments = "ERR wrong number of arguments";
inline constexpr std::string_view kNoLeader = "CLUSTERDOWN No Raft leader";
inline constexpr std::string_view kNoScript = "NOSCRIPT No matching script. Please use EVAL.";
inline constexpr std::string_view kExecAborted =
    "EXECABORT Transaction discarded because of previous errors.";
inline constexpr std::uint16_t kSlots = 16'384;

/// Returns "ERR unknown command 'x'", and what to use instead if that is known. Truncates a long
/// name.
std::string unknown_command(std::string_view name);
/// Returns what to use instead of a command of Redis that ticketd lacks, or an empty string.
std::string_view advice_for_unknown(std::string_view name);
std::string unknown_subcommand(std::string_view name);
/// Returns the error reply for denied access. It starts with NOAUTH or NOPERM, as clients expect.
std::string denied(const access::Refusal& refusal);

// --- replies_client.cpp: the connection ----------------------------------------------------------
void reply_ping(Arguments arguments, ReplyWriter& reply);
void reply_auth(Arguments arguments, access::Principal& principal, ReplyWriter& reply);
/// Appends the reply to `out`. May change the protocol version, starting with this reply.
void reply_hello(Arguments arguments, const Server& server, access::Principal& principal,
                 Session& session, std::string& out);
void reply_client(Arguments arguments, const Clients& clients, Session& session,
                  ReplyWriter& reply);
void reply_select(Arguments arguments, ReplyWriter& reply);
void reply_time(std::uint64_t wall_clock_ms, ReplyWriter& reply);

// --- replies_server.cpp: the server and its commands ---------------------------------------------
void reply_info(Arguments arguments, const Server& server, ReplyWriter& reply);
void reply_config(Arguments arguments, const Server& server, ReplyWriter& reply);
void reply_command(Arguments arguments, ReplyWriter& reply);

// --- replies_monitoring.cpp: commands of monitoring programs -------------------------------------
/// A follower that has a Redis port.
struct Replica {
  Address address;
  std::uint64_t applied_index = 0;
};
std::vector<Replica> live_replicas(const NodeView& view);
void reply_role(const NodeView& view, ReplyWriter& reply);
void reply_dbsize(const NodeView& view, ReplyWriter& reply);
void reply_latency(Arguments arguments, ReplyWriter& reply);
void reply_slowlog(Arguments arguments, ReplyWriter& reply);

// --- replies_cluster.cpp -------------------------------------------------------------------------
/// Returns the name of a member for CLUSTER commands: 40 hexadecimal digits that contain its node
/// id, its incarnation, and the first half of the cluster's id.
std::string node_name(std::uint64_t cluster_id, MemberId member);
/// Returns HOST:PORT as Redis clients expect it: they split at the last colon, so an IPv6 address
/// has no brackets.
std::string redirect_address(const Address& address);
/// Returns the error that redirects a client.
std::string moved_text(std::uint16_t slot, const Address& address);
/// Returns the Redis Cluster slot of a key, which is based on the key's CRC16. If the key has a
/// non-empty hash tag ("{...}"), only the tag is hashed.
std::uint16_t key_slot(std::string_view key);
/// Handles the CLUSTER command. For SLOTS, SHARDS and NODES, writes nothing and returns the
/// requested view, which the caller sends later. Other subcommands are answered immediately.
std::variant<std::monostate, ClusterView> reply_cluster(Arguments arguments,
                                                        const Server& server,
                                                        ReplyWriter& reply);
/// Writes the requested view of the cluster. Call this as soon as a leader is known, or after the
/// wait for one has timed out.
void reply_cluster_view(ClusterView asked, const NodeView& view, ReplyWriter& reply);

// --- replies_raft.cpp ----------------------------------------------------------------------------
/// Replies to RAFT.LEADER, RAFT.STATS, RAFT.LASTCONTACT or RAFT.CONFIGURATION.
void reply_raft(CommandId id, const NodeView& view, ReplyWriter& reply);
void reply_outcome(const Outcome& outcome, ReplyWriter& reply);

// --- replies_ticket.cpp: answers of the service --------------------------------------------------
void reply_done(Shape shape, const ticket::Done& done, ReplyWriter& reply);
/// Writes one reply for each of `times` identical requests. The first `done.times` requests
/// succeeded, and the rest get an error.
void reply_run(Shape shape, ticket::Done done, std::uint32_t times, ReplyWriter& reply);
std::string error_text(const services::Refusal& refusal);
/// The advice in the reply depends on whether the request was for counters.
std::string error_text(const services::Unknown& unknown, bool for_counters);
/// Writes the error for an answer that is not ticket::Done. A redirect names the slot of `key`.
void reply_failure(const ticket::Answer& failure, Shape shape, std::string_view key,
                   ReplyWriter& reply);
/// Writes the reply to a command with one answer for each key. All of them must be ticket::Done.
void reply_answers(Shape shape, std::span<const ticket::Answer> answers, ReplyWriter& reply);
/// Redirects the client to the leader. Tells the client to retry instead if there is no leader, or
/// if this node has become the leader in the meantime.
void reply_elsewhere(const services::Leader& leader, std::uint16_t slot, ReplyWriter& reply);

}  // namespace ticketd::redis
