// Describes how far `recover` and `restore` move each sequence forward.
#pragma once

#include <string>

#include "base/result.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Returns one line for each sequence, up to a limit. Sequences that would have no numbers left
/// after the move are listed last.
std::string movements(const replica::RecoveryPlan& plan);

/// Fails if a number from --floor is outdated, that is, lower than the last number that its
/// sequence is known to have issued. The error names the first such sequence.
Status check_floors(const replica::RecoveryPlan& plan);

}  // namespace ticketd::cli
