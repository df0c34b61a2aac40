// The effect of the series service's log entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "services/series/changes/edits.h"
#include "services/series/encoding.h"
#include "services/state_store.h"

namespace ticketd::series {

struct NewNumber {
  std::uint64_t number = 0;
  /// See Imprint::format.
  std::uint64_t format = 0;
};

/// The new number of a take, or the outcome of any other request. Only the member with the client
/// needs the document of a new number, so outcome_of() builds it on demand.
using Decision = std::variant<NewNumber, Outcome>;

struct Effects {
  /// One decision for each request.
  std::vector<Decision> decisions;
  Edits::SeriesByName series;
  Totals totals;
  /// Number of takes that got a new number.
  std::uint64_t taken = 0;
};

/// Applies the requests in order.
Effects apply_batch(services::StateStore& state, const Batch& batch);
/// Returns the outcome of the request at `index`.
Outcome outcome_of(const Batch& batch, const Effects& effects, std::size_t index);

}  // namespace ticketd::series
