// Searches for members of the old cluster that are still running after a recovery or restore, and
// stores what the search of an old member has found.
#pragma once

#include <string>

#include "replica/replica.h"
#include "server/join/prober.h"
#include "store/files/fence_file.h"
#include "store/lmdb_disk.h"

namespace ticketd::server {

/// Starts `prober` if the replica has an old cluster. Waiting for old members to connect is not
/// enough, because they may not know this node's address.
void look_for_old_members(Prober& prober, replica::Replica& replica);

/// Returns an empty value if the file in this data directory is missing or damaged.
store::FenceFile stored_fence(const std::string& path);
/// Writes the file in the background.
void store_fence(store::LmdbDisk& disk, const std::string& path, const store::FenceFile& file);

}  // namespace ticketd::server
