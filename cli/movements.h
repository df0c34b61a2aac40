// Describes how far `recover` and `restore` move each sequence forward.
#pragma once

#include <string>

#include "base/result.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Returns one line for each sequence, up to a limit. Sequences that would have no numbers left
/// after the move are listed last.
std::string movements(const replica::RecoveryPlan& plan);

/// Fails if a number from --floor is below the last known number of its sequence. Such a floor is
/// outdated, and says nothing about numbers issued later. The error names the first such sequence.
Status check_floors(const replica::RecoveryPlan& plan);

}  // namespace ticketd::cli
