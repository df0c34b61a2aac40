// Requests for timestamps, and their answers, over HTTP and the Redis protocol.
#pragma once

#include <string>

#include "base/result.h"
#include "jepsen/blocking_client.h"
#include "jepsen/timestamp/history.h"

namespace ticketd::jepsen::timestamp {

HttpCall http_request(const Step& step);
std::string redis_request(const Step& step);

/// Sets the type, error and number of `step` from the answer. Returns an error if a correct ticketd
/// would never give this answer. That includes an unknown outcome, and a range of the wrong size.
Status interpret(const client::HttpAnswer& answer, Step& step);
Status interpret(const client::RedisReply& reply, Step& step);

}  // namespace ticketd::jepsen::timestamp
