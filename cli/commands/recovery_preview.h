// What `recover` and `restore` will do. Each service is described only if the data uses it.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/commands/number_list.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Returns true if the data or --floor has sequences. Also returns true for data that uses no
/// service, because any of them may have been lost.
bool concerns_sequences(const replica::RecoveryPlan& plan);

/// Returns what happens to locks, the ZooKeeper tree and series, and one line about unused
/// services.
std::string services_preview(const replica::RecoveryPlan& plan);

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
