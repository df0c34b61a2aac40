// Lets a script use a counter.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "net/access/principal.h"
#include "redis/commands.h"
#include "redis/reply.h"
#include "redis/requests.h"

namespace ticketd::redis {

/// The counter of one script. A script cannot wait for the ticket service. So call() stops it at a
/// command whose result is not known yet. The connection carries out take_requests(), passes the
/// answers to answered(), and runs the script again from its beginning.
///
/// A script must be atomic, so it may run only one command, after any number of EXISTS of the same
/// counter. That is what the caches of Django and Laravel need. A counter that exists keeps
/// existing, unless it is deleted on purpose. A missing one may appear at any time, so a script
/// that has found none may only SET it. If the counter has appeared by then, the script starts
/// over.
class ScriptCounter {
 public:
  /// Call this before each run of the script.
  void rewind() { has_run_command_ = false; }
  /// Implements redis.call() for a command that command_for_keys() has assigned to counters.
  Result<Value> call(const Command& command, Arguments arguments, access::Principal& principal);

  bool is_used() const { return !name_.empty(); }
  /// Returns true if the script's command was carried out.
  bool has_result() const { return result_.has_value(); }
  /// Returns the requests for which call() has stopped the script. Empty if there are none.
  Requests take_requests() { return std::exchange(requests_, {}); }
  /// Requires that the answer is a ticket::Done.
  void answered(const ticket::Answer& answer);

 private:
  std::string name_;
  /// The results of EXISTS and of the command, once they are known.
  std::optional<bool> exists_;
  std::optional<Value> result_;
  bool has_run_command_ = false;
  Requests requests_;
  /// The shape of the command's result.
  Shape shape_ = Shape::kValue;
};

}  // namespace ticketd::redis
