// Reads the records of series: for clients, and for the changes that depend on them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "services/series/open_series.h"
#include "services/state_store.h"

namespace ticketd::series {

/// Adds to `keys` the records that the requests need, and that are not cached. Call it again after
/// loading them: a series leads to a link, and the link to a line. Returns the periods that
/// the requests go through in an entry of this version.
std::vector<services::Range> add_missing(const services::StateStore& state,
                                         std::span<const Request> requests,
                                         std::vector<std::string>& keys,
                                         std::uint8_t version = LogEntry{}.version);
/// Returns the records that a read goes through in order. Requires that no record is missing.
std::optional<services::Range> range_of(const services::StateStore& state, const Request& read);
services::Range all_periods(std::uint64_t id);
Outcome answer_read(const services::StateStore& state, const Request& read);
/// Returns the outcome of a Declare, a take, a batch or a void if an earlier request has decided
/// it.
std::optional<Outcome> answer_repetition(const services::StateStore& state, const Request& change);

/// Returns the totals, or their initial value if no series command has been applied yet.
Totals totals_of(const services::StateStore& state);

}  // namespace ticketd::series
