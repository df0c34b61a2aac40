// A node's standing in its cluster, and what a starting node does about it.
// docs/internals/reading.md has a diagram.
#pragma once

#include <cstdint>

namespace ticketd::store {
struct Opened;
}  // namespace ticketd::store

namespace ticketd::replica {

/// Follows from the data directory alone.
enum class Standing : std::uint8_t {
  /// The directory has no identity.
  kEmpty,
  /// `ticketd join` has stored its request, and has no reply yet.
  kApplying,
  /// The node was admitted to a cluster that may never open, and has no log yet.
  kFounding,
  /// The node was admitted to an open cluster, and has no log yet.
  kAdmitted,
  kMember,
  /// The node may have lost what it has acknowledged, so this incarnation must never vote again.
  kInDoubt,
  /// The data cannot be opened.
  kDamaged,
  /// The data is intact, but contradicts the cluster's. Only an operator can resolve that.
  kExcluded,
};

/// Never returns kDamaged.
Standing standing_of(const store::Opened& opened);

/// How the operator has started the node.
enum class StartMode : std::uint8_t {
  kRejoin,
  kStart,
  kJoin,
  /// The node founds or joins a cluster with the other nodes on its --cluster list.
  kByList,
};

enum class StartStep : std::uint8_t {
  /// Exit with an error.
  kRefuse,
  /// Become the only member of a new cluster.
  kFound,
  /// Store a request to join, and ask for admission.
  kApply,
  /// Found or join a cluster, as decide_by_list() says.
  kFollowList,
  /// Send the stored request to join.
  kAskForAdmission,
  /// Ask for a new incarnation, and then delete the data. This leads to Standing::kAdmitted.
  kAskForReadmission,
  /// Set the files aside, if a majority serves without the node. This leads to Standing::kInDoubt,
  /// or to kEmpty if even the identity is lost.
  kRepair,
  kServe,
};

StartStep decide_start(Standing standing, StartMode mode);

}  // namespace ticketd::replica
