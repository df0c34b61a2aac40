// Creates a data directory from a snapshot.
#pragma once

#include "base/result.h"
#include "raft/entry.h"
#include "store/directory.h"
#include "store/disk.h"
#include "store/lmdb_disk.h"
#include "store/snapshot/snapshot_format.h"

namespace ticketd::store {

/// The identity of the new node, and its log entries after the snapshot.
struct Founding {
  Identity identity;
  raft::HardState hard_state;
  raft::Entries entries;
};

/// Returns true if a restore may replace the contents of the directory: there is no node, the node
/// never joined a cluster, or an earlier restore is unfinished.
bool may_restore(const std::string& path);

/// Creates a node from the snapshot, and blocks until its data is durable. may_restore() must be
/// true, and only the snapshot's header may have been read so far. is_half_restored() returns true
/// until the restore has finished. After an error, the directory is empty.
Status restore(DirectoryLock lock, const DiskOptions& options, SnapshotReader& snapshot,
               const Founding& founding);

}  // namespace ticketd::store
