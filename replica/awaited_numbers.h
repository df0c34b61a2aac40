// Finds the numbers of series that another cluster has issued, and this one has not.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "replica/recovery.h"

namespace ticketd::replica {

/// Returns the commands that make the series of `own` await the higher numbers of `other`
/// (series::AwaitNumbers). They create such a series if `own` lacks it. Both plans must come from
/// plan_restoration(), and the series must be paused first.
std::vector<std::string> commands_to_await(const RecoveryPlan& own, const RecoveryPlan& other,
                                           std::uint64_t clock_ms);

}  // namespace ticketd::replica
