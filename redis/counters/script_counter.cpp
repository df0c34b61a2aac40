#include "redis/counters/script_counter.h"

#include <cstdint>
#include <variant>

#include "redis/counters/counter_commands.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

Result<Value> ScriptCounter::call(const Command& command, Arguments arguments,
                                  access::Principal& principal) {
  const bool is_same =
      keys_of(command, arguments).size() == 1 && (!is_used() || name_ == arguments[1]);
  if (command.parse == nullptr || !is_same || has_run_command_) {
    return Error{
        "ERR a script may run only one command on one counter, after EXISTS, and counters never "
        "expire: use MULTI instead"};
  }
  Result<ParsedCommand> asked = command.parse(arguments);
  if (!asked) return asked.error();
  name_ = arguments[1];
  has_run_command_ = command.name != "EXISTS";
  if (has_run_command_ && result_) {
    const bool overflows =
        shape_ == Shape::kLastTaken && !std::holds_alternative<std::int64_t>(*result_);
    if (overflows) return Error{"ERR the counter has passed the largest integer of Redis"};
    return *result_;
  }
  if (!has_run_command_ && exists_) return Value(std::int64_t{*exists_ ? 1 : 0});

  shape_ = asked->shape;
  ticket::Request request = requests_of(*std::move(asked)).front();
  if (exists_ == false) {
    if (request.kind != ticket::Kind::kExceed && request.kind != ticket::Kind::kInitialize) {
      return Error{"ERR after EXISTS has found no counter, a script may only SET it"};
    }
    request.kind = ticket::Kind::kInitialize;
  }
  if (const auto refused = principal.authorize(permission_of(request), {name_})) {
    has_run_command_ = false;
    return Error{denied(*refused)};
  }
  requests_ = {std::move(request)};
  return Error{"ERR the script waits for its counter"};
}

void ScriptCounter::answered(const ticket::Answer& answer) {
  const std::uint64_t count = std::get<ticket::Done>(answer).count;
  if (!has_run_command_) {
    exists_ = count > 0;
  } else if (exists_ == false && count == 0) {
    exists_ = true;
  } else {
    result_ = counter_value(shape_, {&answer, 1});
  }
}

}  // namespace ticketd::redis
