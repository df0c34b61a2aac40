// Finds out whether a new format could print the text of a number that is already issued.
#pragma once

#include <optional>
#include <span>

#include "services/series/numbering/numbering.h"

namespace ticketd::series {

/// Returns a number in one of the formats of `numbering` whose text `wanted` could print for
/// another place. `lasts` has the last number of each period. A label counts only if the formats
/// have {period}, and an empty one then stands for all labels.
///
/// Never misses a collision, but assumes that each format has printed all these numbers with all
/// dates. Log entries depend on this function.
std::optional<PrintedNumber> find_collision(const Numbering& numbering,
                                            std::span<const Place> lasts, const Format& wanted);

}  // namespace ticketd::series
