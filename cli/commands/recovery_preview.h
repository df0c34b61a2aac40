// How far `recover` and `restore` move each sequence forward.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/commands/number_list.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Returns one line for each sequence, up to a limit. Sequences that need the operator's attention
/// are listed last.
std::string recovery_preview(const replica::RecoveryPlan& plan);

/// Reads the --floor file. Returns no numbers if `path` is empty.
Result<Numbers> read_floor_file(const std::string& path);

/// Fails if a floor is outdated, that is, lower than the last number of its sequence.
Status set_floors(replica::RecoveryPlan& plan, const Numbers& floors);

}  // namespace ticketd::cli
