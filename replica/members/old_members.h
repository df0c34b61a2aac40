// After `ticketd recover` or `ticketd restore`, members of the old cluster may still run and issue
// the same numbers as the new cluster. So a cluster issues no numbers as long as it hears from
// another one with the same data, unless that one is fenced (fence.h).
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

/// Returns true if the clusters are the same, or if recoveries and restores have made both from the
/// same cluster. The generations do not tell which one is older, because a restore that finds no
/// newer data continues the count of its backup.
bool have_same_origin(std::uint64_t one, std::uint64_t other);

/// Returns true if cluster `one` has the origin of `other`, and at least its generation.
bool may_be_later(std::uint64_t one, std::uint64_t other);
/// Returns true if cluster `one` has the origin of `other`, and a higher generation.
bool is_later(std::uint64_t one, std::uint64_t other);

/// Returns the peer addresses of the old cluster's members if this disk was recovered or restored.
/// A non-empty result does not prove a recovery: the first members of a cluster that was
/// bootstrapped with --cluster may also have such addresses.
std::vector<std::string> old_addresses(const store::Identity& identity);

/// Members of other clusters with the same origin that have recently contacted this node, or
/// answered it.
class OldMembers {
 public:
  /// Forgets an old member after `timeout` without contact.
  OldMembers(std::uint64_t cluster_id, raft::Micros timeout)
      : cluster_id_(cluster_id), timeout_(timeout) {}

  /// Call this after any contact with a member of a different cluster. `address` is that member's
  /// peer address. Returns true if its cluster has the same origin.
  bool heard(std::uint64_t cluster_id, raft::NodeId node, const std::string& address,
             raft::Time now);
  /// Call this when the member at `address` can no longer issue numbers.
  void forget(const std::string& address) { heard_.erase(address); }
  /// Returns a message that says which nodes to stop, and why. Returns an empty string if no old
  /// member has been heard from recently.
  std::string present(raft::Time now);

 private:
  /// Maximum number of old members to remember.
  static constexpr std::size_t kMax = 16;

  struct Heard {
    raft::NodeId node;
    raft::Time at;
    /// True unless the member's generation is lower than ours. Its cluster may then have jumped
    /// further than ours.
    bool may_be_ahead = false;
  };
  const std::uint64_t cluster_id_;
  const raft::Micros timeout_;
  /// Keyed by the old member's peer address.
  std::map<std::string, Heard> heard_;
};

}  // namespace ticketd::replica
