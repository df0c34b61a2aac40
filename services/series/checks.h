// Checks what clients send, before it reaches the log. The messages are for users.
#pragma once

#include <string_view>

#include "base/result.h"
#include "services/series/request.h"

namespace ticketd::series {

Status check_reference(std::string_view reference);
/// An empty label fails, although requests use it to say that they have no period.
Status check_period(std::string_view label);
/// Checks all that does not depend on the state.
Status check(const Request& request);

}  // namespace ticketd::series
