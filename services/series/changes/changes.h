// The effect of the series service's log entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "services/series/changes/edits.h"
#include "services/series/changes/taking.h"
#include "services/series/encoding.h"
#include "services/state_store.h"

namespace ticketd::series {

struct Effects {
  /// One decision for each request.
  std::vector<Decision> decisions;
  Edits::SeriesByName series;
  Totals totals;
  /// Number of takes that got a new number.
  std::uint64_t taken = 0;
};

/// Applies the requests in order.
Effects apply_entry(services::StateStore& state, const LogEntry& entry);
/// Returns the outcome of the request at `index`.
Outcome outcome_of(const LogEntry& entry, const Effects& effects, std::size_t index);

}  // namespace ticketd::series
