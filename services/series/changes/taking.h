// Gives new numbers to single takes and to batches.
#pragma once

#include "services/series/changes/changes.h"
#include "services/series/changes/edits.h"

namespace ticketd::series {

Decision apply_take(Edits& edits, OpenSeries& series, const Take& take);
Outcome apply_takes(Edits& edits, OpenSeries& series, const TakeMany& request);

}  // namespace ticketd::series
