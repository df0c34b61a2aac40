// What clients and operators read about a fence.
#pragma once

#include <cstdint>
#include <string>

#include "net/wire/status.h"
#include "services/marks.h"

namespace ticketd::replica {

/// Returns a message that says what the cluster has met and where, and gives the operator's two
/// choices. Requires that the report stops something.
std::string describe_fence(std::uint64_t cluster_id, const net::FenceReport& report);
/// Returns a phrase such as "another cluster with the same data at tickets-4:9000".
std::string describe_other(std::uint64_t cluster_id, const fence::OtherCluster& other);
/// Returns sentences that say which side has which changes. `own` is this cluster's mark.
std::string compare_changes(const fence::OtherCluster& other, const fence::Mark& own);
/// Returns the marks and the verdict, for the debug log.
std::string describe_marks(const fence::OtherCluster& other);

}  // namespace ticketd::replica
