// How far `recover` and `restore` move each sequence forward.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/commands/number_list.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// What happens to locks and to the ZooKeeper tree, even if the data has none.
inline constexpr const char* kLocksAndTree =
    "Locks, even those first used after this data, continue with higher fencing numbers if this\n"
    "machine's clock is right. A holder that this data does not know may still be running.\n"
    "ZooKeeper sessions end. Sequential names continue from this data, and may repeat.\n";

/// Returns `own` for use in a suggested `ticketd join`, with HOST in place of a wildcard address.
std::string address_to_join(const std::string& own);

/// Returns one line for each sequence, up to a limit. Sequences that need the operator's attention
/// are listed last.
std::string recovery_preview(const replica::RecoveryPlan& plan);

/// Reads the --floor file. Returns no numbers if `path` is empty.
Result<Numbers> read_floor_file(const std::string& path);

/// Fails if a floor is outdated, that is, lower than the last number of its sequence.
Status set_floors(replica::RecoveryPlan& plan, const Numbers& floors);

}  // namespace ticketd::cli
