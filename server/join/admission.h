// Gives a node its identity: from its data directory, or by founding or joining a cluster.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/transport.h"
#include "raft/configuration.h"
#include "server/run.h"
#include "server/security/peer_security.h"
#include "store/lmdb_disk.h"

namespace ticketd::server {

/// Locks the data directory. Fails if it is in use, or if `begin` says to rejoin but the directory
/// has no data. Error messages are written for the operator.
Result<store::DirectoryLock> take_directory(const std::string& path, const Begin& begin);

/// Destroys the data in the directory, and locks it again.
Result<store::DirectoryLock> start_over(store::DirectoryLock lock);

/// Returns the error for a directory that has no node to start.
Error no_database(const Begin& begin);

/// Returns the message for a node that has learned of its removal, with the steps to join again.
std::string describe_removal(const std::string& path);

/// Fails if `start` or `join` asks for a different node than the one in the directory.
Status check_identity(const store::Opened& opened, const std::string& path, const Begin& begin);

/// Makes an empty disk the first member of a new cluster. If `founders` is not empty, the cluster
/// stays closed until these addresses have joined.
Status found_cluster(store::LmdbDisk& disk, raft::NodeId node, const raft::Addresses& addresses,
                     const NodeOptions& options, const std::vector<std::string>& founders);

/// Returns the members that have admitted the node.
std::vector<net::Peer> others_in(const net::JoinReply& reply);

/// Runs a blocking job on another thread, and returns when it is done.
using RunBlocking = std::function<void(const std::function<void()>&)>;

/// Returns the time limit for one attempt to join: --request-timeout, but at least 5 s.
std::chrono::milliseconds time_to_join(const NodeOptions& options);

/// Blocks until a member admits this node, and logs what the node is waiting for. Fails if a member
/// refuses it permanently.
Result<net::JoinReply> wait_for_decision(const std::vector<std::string>& contacts,
                                         const net::JoinCall& call, const PeerSecurity& security,
                                         std::chrono::milliseconds time);

/// Stores and returns the request with which a node that may have lost acknowledged data rejoins.
Result<store::Identity> apply_to_rejoin(store::LmdbDisk& disk);

/// Asks the cluster whether the node is still a member, and updates `asking.learner`. Assumes yes
/// if there is no answer, as when the cluster has no leader or was replaced by `ticketd recover`.
bool confirm_membership(const store::Identity& before, store::Identity& asking,
                        const PeerSecurity& security, std::chrono::milliseconds time);

}  // namespace ticketd::server
