// Starts a new cluster from a backup. As in recovery.h, sequences move forward past the numbers
// that were issued after the backup.
#pragma once

#include "base/result.h"
#include "raft/configuration.h"
#include "replica/recovery.h"
#include "store/offline/restoration.h"
#include "store/snapshot/backup_format.h"
#include "store/snapshot/snapshot_format.h"

namespace ticketd::replica {

/// Reads the backup's snapshot, and returns a plan with a `forward` of 0. Requires that only the
/// header has been read. Fails if the snapshot is damaged.
Result<RecoveryPlan> plan_restoration(const store::BackupPreface& preface,
                                      store::SnapshotReader& snapshot);

/// Creates a node from the backup. See store::restore() for the requirements. `self` must have a
/// node id and addresses.
Status restore(store::DirectoryLock lock, const store::DiskOptions& options,
               store::SnapshotReader& snapshot, const RecoveryPlan& plan, raft::Member self);

}  // namespace ticketd::replica
