// Reads and changes the members of a cluster.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/rpc/rpc_client.h"

namespace ticketd::cli {

using Addresses = std::vector<std::string>;

/// Interval at which commands check whether a change has taken effect.
inline constexpr std::chrono::milliseconds kBetweenPolls{250};

/// Reads the committed configuration from the leader (linearizable).
Result<raft::Configuration> read_members(RpcClient& rpc, const Addresses& contacts);

/// Appends advice for a cluster without a leader to `reason`, an error from read_members().
Error without_leader(const RpcClient& rpc, const Error& reason);

/// Removes this incarnation of a node, and no other. Succeeds if a linearizable read confirms that
/// it is no longer a member, even if the reply to the request was lost.
Status remove_member(RpcClient& rpc, const Addresses& contacts, raft::MemberId member);

/// Transfers leadership to `target`. Returns a message for the user.
Result<std::string> transfer_leadership(RpcClient& rpc, const Addresses& contacts,
                                        const raft::Member& target);

/// Returns a list such as "1 (127.0.0.1:9000), 2 (127.0.0.1:9001, learner)".
std::string list_members(const raft::Configuration& configuration);

/// Returns the ids of all members except `node`.
std::vector<std::uint64_t> ids_besides(const raft::Configuration& configuration, raft::NodeId node);

std::string node_name(raft::NodeId node);

}  // namespace ticketd::cli
