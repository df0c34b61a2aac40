// Requests of series clients, and their answers, over HTTP and the Redis protocol.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/protocol_clients/http.h"
#include "cli/protocol_clients/redis.h"
#include "jepsen/blocking_client.h"
#include "jepsen/series/history.h"

namespace ticketd::jepsen::series {

HttpCall http_request(const Step& step);
/// Requires that the step is not a kRegister, for which there is no command.
std::string redis_request(const Step& step);

/// Sets the type, error and documents of `step` from the answer. If a correct ticketd would never
/// give this answer, returns an error, and the outcome is unknown.
Status interpret(const client::HttpAnswer& answer, Step& step);
Status interpret(const client::RedisReply& reply, Step& step);

}  // namespace ticketd::jepsen::series
