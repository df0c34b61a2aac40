// Gives new numbers to single takes and to batches.
#pragma once

#include <cstdint>
#include <variant>

#include "services/series/changes/edits.h"

namespace ticketd::series {

struct NewNumber {
  std::uint64_t number = 0;
  /// See Imprint::format.
  std::uint64_t format = 0;
};

/// The new number of a take, or the outcome of any other request. Only the member with the client
/// needs the document of a new number, so outcome_of() builds it on demand.
using Decision = std::variant<NewNumber, Outcome>;

Decision apply_take(Edits& edits, OpenSeries& series, const Take& take);
Outcome apply_takes(Edits& edits, OpenSeries& series, const TakeMany& request);

}  // namespace ticketd::series
