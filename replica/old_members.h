// After `ticketd recover` or `ticketd restore`, members of the old cluster may still run and issue
// the same numbers as the new cluster. So the new cluster issues no numbers as long as a member of
// the old one answers.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "raft/types.h"
#include "store/disk.h"

namespace ticketd::replica {

/// Returns an id for a cluster that continues with the data of cluster `before`. Handshakes contain
/// the cluster's id, so members can recognize an old cluster by its id alone:
///
///   bits 0 to 31    origin: copied from `before`, random in a new cluster
///   bits 32 to 39   generation: incremented by each recovery or restore, modulo 256
///   bits 40 to 63   random
std::uint64_t successor_of(std::uint64_t before);

/// Returns true if cluster `own` must not issue numbers while a member of `other` is running. This
/// is the case if `own` was recovered or restored from the data of `other`, or if both were
/// recovered or restored from the same data.
bool yields_to(std::uint64_t own, std::uint64_t other);

/// Returns the peer addresses of the old cluster's members if this disk was recovered or restored.
/// A non-empty result does not prove a recovery: the first members of a cluster that was
/// bootstrapped with --cluster may also have such addresses.
std::vector<std::string> old_addresses(const store::Identity& identity);

/// Members of the old cluster that have recently contacted this node, or answered it.
class OldMembers {
 public:
  /// Forgets an old member after `timeout` without contact.
  OldMembers(std::uint64_t cluster_id, raft::Micros timeout)
      : cluster_id_(cluster_id), timeout_(timeout) {}

  /// Call this after any contact with a member of a different cluster. `address` is that member's
  /// peer address. Returns true if the member belongs to the old cluster.
  bool heard(std::uint64_t cluster_id, raft::NodeId node, const std::string& address,
             raft::Time now);
  /// Returns a message that says which nodes to stop, and why. Returns an empty string if no old
  /// member has been heard from recently.
  std::string present(raft::Time now);

 private:
  /// Maximum number of old members to remember.
  static constexpr std::size_t kMax = 16;

  struct Heard {
    raft::NodeId node;
    raft::Time at;
  };
  const std::uint64_t cluster_id_;
  const raft::Micros timeout_;
  /// Keyed by the old member's peer address.
  std::map<std::string, Heard> heard_;
};

}  // namespace ticketd::replica
