// Requests of lock clients, and their answers, over HTTP (docs/locks/rules.md).
#pragma once

#include <chrono>

#include "base/result.h"
#include "cli/protocol_clients/http.h"
#include "jepsen/blocking_client.h"
#include "jepsen/lock/history.h"

namespace ticketd::jepsen::lock {

/// A request to take a lock waits in the lock's queue for up to `wait`.
HttpCall http_request(const Step& step, std::chrono::milliseconds wait);

/// Sets the type, error and number of `step` from `answer`. Returns an error if a correct ticketd
/// would never give this answer.
Status interpret(const client::HttpAnswer& answer, Step& step);

}  // namespace ticketd::jepsen::lock
