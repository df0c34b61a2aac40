// The effect of the series service's log entries.
#pragma once

#include <cstdint>
#include <vector>

#include "services/series/encoding.h"
#include "services/state_store.h"

namespace ticketd::series {

struct Effects {
  /// One outcome for each request.
  std::vector<Outcome> outcomes;
  Totals totals;
  /// Number of takes that got a new number.
  std::uint64_t taken = 0;
};

/// Applies the requests in order.
Effects apply_batch(services::StateStore& state, const Batch& batch);

}  // namespace ticketd::series
