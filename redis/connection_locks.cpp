// Lock commands and scripts. Each runs as one transaction of the lock service. Any node can run
// these transactions, so clients are never redirected.
#include <utility>
#include <variant>

#include "redis/connection.h"
#include "redis/lock_commands.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

/// A command or a script, from its arrival until it is answered.
struct LockCall {
  /// For a command, its name and arguments. For a script, its KEYS followed by its ARGV.
  std::vector<std::string> words;
  /// The client's identity when the request arrived. A pipelined AUTH may change it later.
  access::Principal principal;
  /// The script to run, or null if this call is a plain command.
  Scripts::Bytecode script{};
  std::size_t script_keys = 0;
  /// The encoded reply of the last attempt.
  Result<std::string> reply = std::string();
};

namespace {

Result<std::string> attempt_call(LockCall& call, lock::Draft& draft, Interpreter& interpreter,
                                 Protocol protocol) {
  const std::vector<std::string_view> views(call.words.begin(), call.words.end());
  const Arguments all(views);
  const auto run = [&](Arguments command) {
    return run_lock_command(command, draft, call.principal);
  };
  if (call.script != nullptr) {
    return interpreter.run(*call.script, all.first(call.script_keys), all.subspan(call.script_keys),
                           run, protocol);
  }
  const Result<LockReply> value = run(all);
  if (!value) return value.error();
  std::string bytes;
  ReplyWriter writer(bytes, protocol);
  reply_lock(*value, writer);
  return bytes;
}

/// Returns the error reply for a lock transaction that was refused or whose outcome is unknown.
std::string lock_failure(const lock::Answer& answer) {
  if (const auto* unknown = std::get_if<services::Unknown>(&answer)) {
    return "UNKNOWN outcome unknown: " + unknown->message +
           ". The request may still take effect. Use GET to see who holds the lock.";
  }
  return error_text(std::get<services::Refusal>(answer));
}

metrics::Outcome counted_as(const lock::Answer& answer, const LockCall& call) {
  if (std::holds_alternative<services::Unknown>(answer)) return metrics::Outcome::kUnknown;
  if (std::holds_alternative<services::Refusal>(answer)) return metrics::Outcome::kNotDone;
  return call.reply ? metrics::Outcome::kDone : metrics::Outcome::kRefused;
}

}  // namespace

void Connection::ask_locks(const Command& command, Arguments arguments) {
  ask_locks(command, LockCall{{arguments.begin(), arguments.end()}, principal_});
}

void Connection::ask_script(const Command& command, Arguments arguments) {
  const auto keys = static_cast<std::int64_t>(keys_of(command, arguments).size());
  if (parse_integer(arguments[2]) != keys) {
    return refuse_asked(command, "ERR the number of keys must be a whole number from 0 to " +
                                     std::to_string(arguments.size() - 3));
  }
  Scripts& scripts = owner_.scripts();
  auto script =
      command.id == CommandId::kEval ? scripts.load(arguments[1]) : scripts.find(arguments[1]);
  if (!script) return refuse_asked(command, script.error().message);
  ask_locks(command, LockCall{{arguments.begin() + 3, arguments.end()},
                              principal_,
                              *std::move(script),
                              static_cast<std::size_t>(keys)});
}

void Connection::ask_locks(const Command& command, LockCall call) {
  constexpr std::size_t kCommandReplyBytes = 1024;
  std::size_t bytes =
      call.script != nullptr ? call.script->size() + kScriptReplyBytesMax : kCommandReplyBytes;
  for (const std::string& word : call.words) bytes += sizeof(std::string) + word.size();
  ask(ParsedCommand{
      Locking{std::make_shared<LockCall>(std::move(call)), bytes, operation_of(command)}});
}

/// Runs a lock transaction. It is counted as both a pending read and a pending change, which blocks
/// all later requests. Otherwise a later request could overtake a transaction that is being
/// retried.
void Connection::transact(std::uint64_t place, const std::shared_ptr<LockCall>& call) {
  call_begun();
  ++reads_;
  ++changes_;
  auto attempt = [this, place, call](lock::Draft& draft) {
    if (!serving()) return false;  // the server and its interpreter may be gone
    call->reply =
        attempt_call(*call, draft, owner_.scripts().interpreter(), pipeline_.protocol(place));
    return call->reply.ok();
  };
  owner_.transact(std::move(attempt), [this, place, call](const lock::Answer& outcome) {
    --reads_;
    --changes_;
    if (serving()) {
      tell_if_slow(place);
      pipeline_.end_as(place, counted_as(outcome, *call));
      if (!std::holds_alternative<lock::Outcome>(outcome))
        call->reply = Error{lock_failure(outcome)};
      if (call->reply) {
        pipeline_.answer_written(place, *std::move(call->reply));
      } else {
        answer(place, [&](ReplyWriter& writer) { writer.error(call->reply.error().message); });
      }
      ask_next();
    }
    call_ended();
  });
}

}  // namespace ticketd::redis
