// How a service brings along its own commands. Each has a row in the table of commands, with the id
// kOfService, and a function that parses it.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string_view>

#include "base/metrics/requests.h"
#include "base/result.h"
#include "net/access/principal.h"
#include "redis/parser.h"
#include "redis/reply.h"

namespace ticketd::redis {

/// A parsed command. It runs after all earlier commands of its connection, and before later ones.
struct ServiceCall {
  /// `write` writes the reply, and is called before this function returns.
  using Done =
      std::function<void(metrics::Outcome, const std::function<void(ReplyWriter&)>& write)>;

  /// Must call `done` exactly once, and may do so before it returns.
  std::function<void(Done done)> run;
  /// Upper bound for the memory of this request and its reply.
  std::size_t bytes = 0;
  /// Set by the connection, from the command's row.
  const metrics::Operation* operation = nullptr;
};

/// Maps the name of a command to its parser. The number of arguments and the permission of the row
/// have been checked. The message of an error is the complete reply, such as "ERR syntax error".
using ServiceCommands =
    std::map<std::string_view, std::function<Result<ServiceCall>(Arguments, access::Principal&)>>;

}  // namespace ticketd::redis
