// The effect of the series service's log entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <variant>
#include <vector>

#include "services/series/encoding.h"
#include "services/series/format.h"
#include "services/state_store.h"

namespace ticketd::series {

/// The new number of a take, or the outcome of any other request. Only the member with the client
/// needs the document of a new number, so outcome_of() builds it on demand.
using Decision = std::variant<std::uint64_t, Outcome>;

struct Effects {
  /// One decision for each request.
  std::vector<Decision> decisions;
  /// The formats of the batch's series. The keys point into the batch.
  std::map<std::string_view, Format> formats;
  Totals totals;
  /// Number of takes that got a new number.
  std::uint64_t taken = 0;
};

/// Applies the requests in order.
Effects apply_batch(services::StateStore& state, const Batch& batch);
/// Returns the outcome of the request at `index`.
Outcome outcome_of(const Batch& batch, const Effects& effects, std::size_t index);

}  // namespace ticketd::series
