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

/// Fails if `start` or `join` asks for a different node than the one in the directory.
Status check_identity(const store::Opened& opened, const std::string& path, const Begin& begin);

/// Stores the request of `join` on a disk whose node has not been admitted.
Status apply_to_join(store::LmdbDisk& disk, const Begin& begin);

/// Makes an empty disk the first member of a new cluster. If `founders` is not empty, the cluster
/// stays closed until these addresses have joined.
Status found_cluster(store::LmdbDisk& disk, raft::NodeId node, const raft::Addresses& addresses,
                     const std::vector<std::string>& founders);

/// The result of asking to join.
struct Admission {
  /// Why the cluster refused this node. Empty if it has joined.
  std::string refusal;
  /// True if the node was refused because it is not a member any more.
  bool removed = false;
  /// The other members, if the node has joined.
  std::vector<net::Peer> members{};
};

/// Returns the members that have admitted the node.
std::vector<net::Peer> others_in(const net::JoinReply& reply);

/// Runs a blocking job on another thread, and returns when it is done.
using RunBlocking = std::function<void(const std::function<void()>&)>;

/// Returns the time limit for one attempt to join: --request-timeout, but at least 5 s.
std::chrono::milliseconds time_to_join(const NodeOptions& options);

/// Asks the members until one admits or refuses this node, and stores the new incarnation. Logs
/// what the node is waiting for. Options in `begin` override the ones stored in the directory.
/// Fails only on disk errors.
Result<Admission> ask_for_admission(store::LmdbDisk& disk, const raft::Addresses& addresses,
                                    const Begin& begin, const RunBlocking& run_blocking,
                                    const PeerSecurity& security, std::chrono::milliseconds time);

/// Like ask_for_admission(), but for a node that may have lost acknowledged data. The node rejoins
/// as a new incarnation, which replaces the old one. This resets the disk, so the caller must open
/// the disk again. A node that was removed in the meantime does not ask to rejoin. Rejoining would
/// undo the removal, or displace another node that now has the same id.
Result<Admission> ask_for_readmission(store::LmdbDisk& disk, const raft::Addresses& addresses,
                                      const RunBlocking& run_blocking, const PeerSecurity& security,
                                      std::chrono::milliseconds time);

}  // namespace ticketd::server
