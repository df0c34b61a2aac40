// How a service brings along its own commands. Each has a row in the table of commands, with the id
// kOfService, and a ServiceCommand.
#pragma once

#include <any>
#include <cstddef>
#include <functional>
#include <map>
#include <span>
#include <string_view>

#include "base/metrics/requests.h"
#include "base/result.h"
#include "net/access/principal.h"
#include "redis/parser.h"
#include "redis/reply.h"

namespace ticketd::redis {

/// The implementation of a command. It runs after all earlier commands of its connection, and
/// before later ones.
struct ServiceCommand {
  /// Answers the request at `index`. `write` writes the reply, and is called before this function
  /// returns.
  using Done = std::function<void(std::size_t index, metrics::Outcome,
                                  const std::function<void(ReplyWriter&)>& write)>;

  /// Returns a request for `run`. The number of arguments and the permission of the row have been
  /// checked. The message of an error is the complete reply, such as "ERR syntax error".
  std::function<Result<std::any>(Arguments, access::Principal&)> parse;
  /// Carries out consecutive requests of a connection in order, and may move from them. Must call
  /// `done` exactly once for each, in order, and may do so before it returns.
  std::function<void(std::span<std::any> requests, Done done)> run;
  /// Upper bound for the memory of a request and its reply.
  std::size_t bytes = 0;
  /// Maximum number of requests in one call of `run`.
  std::size_t together_max = 1;
};

/// The commands by their names.
using ServiceCommands = std::map<std::string_view, ServiceCommand>;

/// A parsed request.
struct ServiceCall {
  const ServiceCommand* command = nullptr;
  std::any request;
  const metrics::Operation* operation = nullptr;
};

}  // namespace ticketd::redis
