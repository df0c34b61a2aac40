// How far `recover` and `restore` move each sequence forward.
#pragma once

#include <string>

#include "base/result.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Returns one line for each sequence, up to a limit. Sequences that need the operator's attention
/// are listed last.
std::string movements(const replica::RecoveryPlan& plan);

/// Reads the --floor file into the plan. Does nothing if `path` is empty. Fails if a number is
/// outdated, that is, lower than the last number of its sequence.
Status read_floors_into(replica::RecoveryPlan& plan, const std::string& path);

}  // namespace ticketd::cli
