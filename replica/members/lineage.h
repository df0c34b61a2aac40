// Tells from the ids of clusters which of them have the same data.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "services/marks.h"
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

/// Returns the known addresses of those `others` that have the origin of that cluster.
std::vector<std::string> related_addresses(std::uint64_t cluster_id,
                                           const std::vector<fence::OtherCluster>& others);

/// Returns the peer addresses of the old cluster's members if this disk was recovered or restored.
/// A non-empty result does not prove a recovery: the first members of a cluster that was
/// bootstrapped with --cluster may also have such addresses.
std::vector<std::string> old_addresses(const store::Identity& identity);

}  // namespace ticketd::replica
