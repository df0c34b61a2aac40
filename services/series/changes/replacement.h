// Replaces the import of a series that ticketd has not used yet.
//
// The series gets a new id, so one small entry discards any number of documents. Their records
// stay in the database, where nothing refers to them.
#pragma once

#include <cstdint>
#include <optional>

#include "services/series/changes/edits.h"

namespace ticketd::series {

Outcome begin_replacement(Edits& edits, OpenSeries& series, const BeginReplacement& request);
Outcome end_replacement(Edits& edits, OpenSeries& series);

/// Returns a refusal if the change was meant for a discarded register, or if a replacement is
/// running and the change is not part of it.
std::optional<Outcome> refuse_generation(const OpenSeries& series, const Totals& totals,
                                         const Request& change);

/// Returns the links that begin_replacement() reads if the series has no Past::move.
services::Range examined_links(std::uint64_t id);

}  // namespace ticketd::series
