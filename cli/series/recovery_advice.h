// What `recover` and `restore` say about series.
#pragma once

#include <string>

#include "cli/options/suggested_commands.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Returns a line that counts the series and their numbers, if there are any. Call this before the
/// plan includes other data.
std::string series_totals(const replica::RecoveryPlan& plan);
/// Returns the commands that end the pause, for the last message of `recover` and `restore`.
std::string how_to_resume(const replica::RecoveryPlan& plan, const SuggestedCommands& commands);

/// Names the numbers of other data that `resume` will ask for. Empty if there are none.
std::string awaited_numbers(const replica::RecoveryPlan& plan);

}  // namespace ticketd::cli
