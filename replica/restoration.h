// Starts a new cluster from a backup. As in recovery.h, sequences move forward past the numbers
// that were issued after the backup.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "raft/configuration.h"
#include "replica/recovery.h"
#include "store/offline/restoration.h"
#include "store/snapshot/snapshot_format.h"

namespace ticketd::replica {

/// Returns how many numbers each sequence must skip if the backup is `age_s` seconds old, and the
/// peak rate was `busiest_minute` numbers per minute. Includes a margin for clock skew and for
/// higher traffic.
std::uint64_t forward_after(std::uint64_t age_s, std::uint64_t busiest_minute);

/// Reads the backup's snapshot. Requires that only its header has been read. Check `forward` with
/// check_forward() first. The snapshot does not name its cluster, so the caller must set
/// RecoveryPlan::before.cluster_id. Fails if the snapshot is damaged.
Result<RecoveryPlan> plan_restoration(store::SnapshotReader& snapshot, std::uint64_t forward);

/// Creates a node from the backup. See store::restore() for the requirements. `self` must have a
/// node id and addresses.
Status restore(store::DirectoryLock lock, const store::DiskOptions& options,
               store::SnapshotReader& snapshot, const RecoveryPlan& plan, raft::Member self);

}  // namespace ticketd::replica
