// Fills a batch with takes as clients write them, for all protocols.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "services/series/request.h"

namespace ticketd::series {

/// A field is unset if the client has left it out. An empty one is an error, as in a single take.
struct WrittenTake {
  std::optional<std::string_view> reference, date, fingerprint, period;
};

/// Checks the take and appends it. Returns false if the list is full.
Result<bool> add_written(TakeList& takes, const WrittenTake& take);

/// Returns the refusal of a batch with a malformed take. Names the reference only if it is valid.
Outcome refuse_written(const WrittenTake& take, std::size_t index, const Error& why);

}  // namespace ticketd::series
