// Adds numbers to the register that were issued earlier: in a lost time, or by another system.
#pragma once

#include "services/series/changes/edits.h"

namespace ticketd::series {

Outcome apply_insertion(Edits& edits, OpenSeries& series, const LegacyInsert& add);
Outcome apply_insertion(Edits& edits, OpenSeries& series, const Insert& insert);

}  // namespace ticketd::series
