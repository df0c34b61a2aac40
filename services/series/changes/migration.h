// Keeps a series from issuing numbers that another system has issued.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "services/series/changes/edits.h"

namespace ticketd::series {

/// `instead_of` is set for a Correct.
Outcome apply_continuation(Edits& edits, OpenSeries& series, const Continue& request,
                           std::optional<std::uint64_t> instead_of);

/// Returns a refusal unless the series has reached the number with this text.
std::optional<Outcome> refuse_if_behind(Edits& edits, const OpenSeries& series,
                                        const std::string& highest);
/// Returns a refusal if the period is new, and its label is probably a mistake. A recovery brings
/// back any label.
std::optional<Outcome> refuse_new_label(Edits& edits, const OpenSeries& series,
                                        const std::string& label);

}  // namespace ticketd::series
