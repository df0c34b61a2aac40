// Series cannot skip numbers. So if `recover`, `restore` or `keep` has seen higher ones in other
// data, the series await them, and `series resume` must account for them.
#pragma once

#include <string>
#include <vector>

#include "replica/recovery.h"

namespace ticketd::replica {

/// Adds the numbers that only `other` has to `plan.awaited`. Returns true if there are any. Call
/// this before the series of `other` are added to `plan.records`.
bool await_numbers_of(const RecoveryPlan& other, RecoveryPlan& plan);

/// Returns the commands that store `plan.awaited`, and create the missing series. They must follow
/// the command that pauses the series.
std::vector<std::string> commands_to_await(const RecoveryPlan& plan);

}  // namespace ticketd::replica
