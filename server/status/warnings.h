// The warnings of `ticketd status`, its JSON and the status page.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/status/view.h"

namespace ticketd::status {

/// Returns one sentence per problem, with its next step and without a final period. Leaves out only
/// the sentence of health_of(), which alone decides whether a check fails. `now_s` is Unix time.
std::vector<std::string> warnings_of(const StatusView& view, std::uint64_t now_s);

}  // namespace ticketd::status
