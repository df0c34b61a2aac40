// The effect of the series service's log entries. Other libraries see only this header of the
// folder, so it must not include the others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "services/series/encoding.h"
#include "services/series/open_series.h"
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

/// The keys point into the entry. A value is unset if the series does not exist.
using SeriesByName = std::map<std::string_view, std::optional<OpenSeries>>;

struct Effects {
  /// One decision for each request.
  std::vector<Decision> decisions;
  SeriesByName series;
  Totals totals;
  /// Number of takes that got a new number.
  std::uint64_t taken = 0;
};

/// Applies the requests in order.
Effects apply_entry(services::StateStore& state, const LogEntry& entry);
/// Returns the outcome of the request at `index`.
Outcome outcome_of(const LogEntry& entry, const Effects& effects, std::size_t index);

}  // namespace ticketd::series
