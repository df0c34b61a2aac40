// What `recover` and `restore` will do. A user of series gets no details of unused services.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/lists/number_list.h"
#include "cli/options/options.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Returns false if the data has series, and neither the data nor --floor has sequences.
bool concerns_sequences(const replica::RecoveryPlan& plan);

/// Returns what happens to locks, the ZooKeeper tree and series, and a short note about unused
/// services.
std::string services_preview(const replica::RecoveryPlan& plan);

/// Returns `own` for use in a suggested `ticketd join`, with HOST in place of a wildcard address.
std::string address_to_join(const std::string& own);

/// Returns one line for each sequence, up to a limit. Sequences that need the operator's attention
/// are listed last.
std::string recovery_preview(const replica::RecoveryPlan& plan);

/// Names the sequences that the plan moves past 2^31, 2^53 or 2^63, up to a limit, and says how to
/// avoid that. Includes future sequences. Returns an empty string if there are none.
std::string crossed_limits(const replica::RecoveryPlan& plan);

/// Reads the --floor file. Returns no numbers if its path is empty.
Result<Numbers> read_floor_file(const FloorFile& file);

/// Fails if a floor is outdated, that is, lower than the last number of its sequence.
Status set_floors(replica::RecoveryPlan& plan, const Numbers& floors);

}  // namespace ticketd::cli
