// Lock commands and scripts. Each runs as one transaction of the lock service. Any node can run
// these transactions, so clients are never redirected.
#include <chrono>
#include <utility>
#include <variant>

#include "redis/connection.h"
#include "redis/lock_call.h"
#include "redis/replies/replies.h"
#include "services/ticket/answers.h"

namespace ticketd::redis {

namespace {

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
  if (command.id == CommandId::kWatch && !watches_) watches_ = std::make_shared<Watches>();
  ask_locks(operation_of(command),
            LockCall{principal_, watches_, {arguments.begin(), arguments.end()}, &command});
}

void Connection::ask_locks(std::shared_ptr<Transaction> transaction,
                           std::shared_ptr<Watches> watches) {
  ask_locks(&lock::kChangeOperation, LockCall{.principal = principal_,
                                              .watches = std::move(watches),
                                              .transaction = std::move(transaction)});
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
  ask_locks(operation_of(command), LockCall{.principal = principal_,
                                            .watches = watches_,
                                            .words = {arguments.begin() + 3, arguments.end()},
                                            .script = *std::move(script),
                                            .script_keys = static_cast<std::size_t>(keys)});
}

void Connection::ask_locks(const metrics::Operation* operation, LockCall call) {
  const std::size_t bytes = call.bytes_at_most();
  ask(ParsedCommand{Locking{std::make_shared<LockCall>(std::move(call)), bytes, operation}});
}

/// Runs a lock transaction. It is counted as both a pending read and a pending change, which blocks
/// all later requests. Otherwise a later request could overtake a transaction that is being
/// retried.
void Connection::transact(std::uint64_t place, const std::shared_ptr<LockCall>& call) {
  call_begun();
  ++reads_;
  ++changes_;
  call->wall_clock_ms =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  run_lock_call(place, call);
}

void Connection::run_lock_call(std::uint64_t place, const std::shared_ptr<LockCall>& call) {
  auto attempt = [this, place, call](lock::Draft& draft) {
    if (!serving()) return false;  // the server and its interpreter may be gone
    return call->attempt(draft, owner_.scripts().interpreter(), owner_.options().counters,
                         pipeline_.protocol(place));
  };
  owner_.transact(std::move(attempt), [this, place, call](const lock::Answer& outcome) {
    if (Requests requests = call->counter.take_requests(); !requests.empty() && serving()) {
      return ask_counter(place, call, std::move(requests));
    }
    const metrics::Outcome counted = counted_as(outcome, *call);
    const bool is_confirmed = std::holds_alternative<lock::Outcome>(outcome);
    if (!is_confirmed) call->reply = Error{lock_failure(outcome)};
    call->update_watches(is_confirmed);
    end_lock_call(place, *call, counted);
  });
}

/// Carries out the command for which a script has stopped, and then runs the script again.
void Connection::ask_counter(std::uint64_t place, const std::shared_ptr<LockCall>& call,
                             Requests requests) {
  auto answered = [this, place, call](const ticket::GroupAnswer& all) {
    const ticket::Answer outcome = ticket::answer_at(all, 0);
    if (const auto* refused = std::get_if<services::Refusal>(&outcome)) {
      call->reply = Error{error_text(*refused)};
    } else if (const auto* unknown = std::get_if<services::Unknown>(&outcome)) {
      call->reply = Error{error_text(*unknown, true)};
    } else if (serving()) {
      call->counter.answered(outcome);
      return run_lock_call(place, call);
    }
    end_lock_call(place, *call, ticket::outcome_of(outcome));
  };
  ask_together(owner_.service(), std::move(requests), ticket::IfFollower::kForward,
               std::move(answered));
}

void Connection::end_lock_call(std::uint64_t place, LockCall& call, metrics::Outcome outcome) {
  --reads_;
  --changes_;
  if (serving()) {
    tell_if_slow(place);
    pipeline_.end_as(place, outcome);
    if (call.reply) {
      pipeline_.answer_written(place, *std::move(call.reply));
    } else {
      answer(place, [&](ReplyWriter& writer) { writer.error(call.reply.error().message); });
    }
    ask_next();
  }
  call_ended();
}

}  // namespace ticketd::redis
