// Checks that series survive a recovery or a restore without a gap and without a repeat.
#pragma once

#include "raft/entry.h"
#include "services/state_store.h"
#include "tests/sim/series/series_audit.h"

namespace ticketd::sim {

/// `state` is an earlier state of the cluster that `audit` describes, so the later entries are
/// lost. Applies the `entries` of a recovery to it, and then acts as the administrator: repeats
/// the lost formats and closings, adds the numbers that clients were told, and resumes each series.
/// Throws a Violation if a check fails.
void check_series_recovery(services::StateStore& state, const raft::Entries& entries,
                           const SeriesAudit& audit);

}  // namespace ticketd::sim
