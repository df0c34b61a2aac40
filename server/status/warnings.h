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

/// Commands for a running cluster need a leader. So if no leader has answered, this cuts the step
/// from a note of the form "PROBLEM: ... `ticketd ...`". Returns any other note unchanged.
std::string without_impossible_step(const StatusView& view, std::string note);

}  // namespace ticketd::status
