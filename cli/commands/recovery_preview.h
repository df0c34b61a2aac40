// What `recover` and `restore` will do. A user of series gets no details of unused services.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "cli/lists/number_list.h"
#include "cli/options/options.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Returns false if the data has series, and neither the data nor --floor has sequences.
bool concerns_sequences(const replica::RecoveryPlan& plan);

/// Returns the lines that say how sequences move. `risk` is the advice for --forward N.
std::string forward_preview(const replica::RecoveryPlan& plan, const std::string& risk);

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

/// Fails if the plan raises to a clock that is behind the last write, or below a sequence without a
/// floor. Also fails if it would leave no numbers for new sequences.
Status check_forward(const replica::RecoveryPlan& plan);

/// Prints the preview that `describe` returns, and asks unless `yes` is true. Reads the clock into
/// the plan and calls check_forward() both before and after that, because the answer may take long.
Status confirm(replica::RecoveryPlan& plan, const std::function<std::string()>& describe, bool yes,
               const SuggestedCommands& commands);

}  // namespace ticketd::cli
