// Lock commands and scripts, which run as transactions of the lock service. Any node can run these
// transactions, so clients are never redirected.
#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/text/format.h"
#include "redis/calls/calls.h"
#include "redis/connection.h"
#include "redis/counters/script_counter.h"
#include "redis/lock_commands.h"
#include "redis/replies/replies.h"
#include "redis/server.h"
#include "redis/transaction.h"
#include "redis/watches.h"
#include "services/ticket/answers.h"

namespace ticketd::redis {

namespace {

constexpr std::size_t kErrorBytes = 1'024;

std::vector<std::string_view> views_of(const std::vector<std::string>& words) {
  return {words.begin(), words.end()};
}

std::size_t bytes_to_keep(Arguments words) {
  std::size_t bytes = 0;
  for (const std::string_view word : words) bytes += sizeof(std::string) + word.size();
  return bytes;
}

/// Runs alone, because a later command could overtake a transaction that is being retried.
class LockCall : public Call {
 public:
  LockCall(LockUser user, const metrics::Operation* counted_as, std::size_t bytes)
      : Call(Order::kAlone, counted_as, bytes), user_(std::move(user)) {}

  void start(Connection& connection) override {
    const Options& options = connection.server().options();
    wall_clock_ms_ =
        options.is_clock_settled() ? static_cast<std::int64_t>(options.wall_clock_ms()) : 0;
    transact(connection);
  }

 protected:
  /// Returns the encoded reply, or an error if nothing must change. The lock service may call this
  /// several times. Only the last attempt takes effect.
  virtual Result<std::string> attempt(Connection& connection, lock::Draft& draft) = 0;

  /// Makes an attempt, and keeps its reply. Returns false if nothing must change.
  virtual bool run(Connection& connection, lock::Draft& draft) {
    reply_ = attempt(connection, draft);
    if (user_.watches != nullptr) used_ = draft.commit(!reply_);
    return reply_.ok();
  }

  void transact(Connection& connection) {
    connection.server().transact(
        [this, &connection](lock::Draft& draft) {
          return connection.serving() && run(connection, draft);
        },
        [this, &connection](const lock::Answer& answer) { on_answer(connection, answer); });
  }

  virtual void on_answer(Connection& connection, const lock::Answer& answer) {
    reply_for(*this, connection, answer);
  }

  /// Answers `call`, which is this call or the next of its successors.
  void reply_for(LockCall& call, Connection& connection, const lock::Answer& answer) {
    Result<std::string>& reply = call.reply_;
    metrics::Outcome counted = reply ? metrics::Outcome::kDone : metrics::Outcome::kRefused;
    const auto* unknown = std::get_if<services::Unknown>(&answer);
    if (unknown != nullptr && call.operation == &lock::kReadOperation) {
      counted = metrics::Outcome::kNotDone;
      reply = Error{error_text(refusal_of_read(*unknown))};
    } else if (unknown != nullptr) {
      counted = metrics::Outcome::kUnknown;
      reply = Error{error_text(Verdict::kOutcomeUnknown,
                               text_of(*unknown, "Use GET to see who holds the lock."))};
    } else if (const auto* refused = std::get_if<services::Refusal>(&answer)) {
      counted = metrics::Outcome::kNotDone;
      reply = Error{error_text(*refused)};
    } else if (user_.watches != nullptr) {
      user_.watches->saw(used_);
    }
    if (is_watch_) reply ? user_.watches->add(used_) : user_.watches->give_up();
    if (reply) return connection.answer_encoded(*this, counted, *std::move(reply));
    answer_error(connection, counted, reply.error().message);
  }

  void answer_error(Connection& connection, metrics::Outcome counted, std::string_view text) {
    connection.answer(*this, counted, [text](ReplyWriter& reply) { reply.error(text); });
  }

  Result<Value> run_command(const Command& command, Arguments arguments, lock::Draft& draft) {
    return run_lock_command(command, arguments, draft, user_.principal, wall_clock_ms_);
  }

  LockUser user_;
  bool is_watch_ = false;
  /// This node's clock when the call began to run. All attempts use it, to get equal results.
  std::int64_t wall_clock_ms_ = 0;

 private:
  /// The result of the last attempt.
  Result<std::string> reply_ = std::string();
  /// The locks of the last attempt. Only set if there are watches.
  lock::Commit used_;
};

/// The commands that follow in a pipeline join the transaction, so that they share a log entry. If
/// that transaction is refused, the command runs again alone, so that the others cannot block it.
class LockCommandCall final : public LockCall {
 public:
  LockCommandCall(LockUser user, const Command& command, Arguments arguments)
      : LockCall(std::move(user), operation_of(command),
                 kErrorBytes + (arguments.size() - 1) * kLockReplyBytes + bytes_to_keep(arguments)),
        command_(command),
        words_(arguments.begin(), arguments.end()),
        arguments_(views_of(words_)),
        keys_(keys_of(command, arguments_)) {
    is_watch_ = command.id == CommandId::kWatch;
  }

  void start(Connection& connection) override {
    for (std::size_t keys = keys_.size(); user_.watches == nullptr;) {
      auto* next = dynamic_cast<LockCommandCall*>(connection.waiting_after(*this, joined_.size()));
      if (next == nullptr || next->user_.watches != nullptr) break;
      keys += next->keys_.size();
      if (keys > lock::kStepsMax) break;
      joined_.push_back(next);
    }
    LockCall::start(connection);
  }

 private:
  /// A command that fails has changed nothing in the draft, so the others can still be committed.
  bool run(Connection& connection, lock::Draft& draft) override {
    LockCall::run(connection, draft);
    std::size_t count = 0;
    for (; !draft.follows_conflict() && count < joined_.size(); ++count) {
      LockCommandCall& next = *joined_[count];
      // A Commit has one step for each lock, so a release and a take would bypass the lock's queue.
      if (std::ranges::any_of(next.keys_, std::bind_front(&lock::Draft::has_changed, &draft)))
        break;
      next.wall_clock_ms_ = wall_clock_ms_;
      next.LockCall::run(connection, draft);
    }
    joined_.resize(count);
    return true;
  }

  void on_answer(Connection& connection, const lock::Answer& answer) override {
    const auto* refusal = std::get_if<services::Refusal>(&answer);
    const bool may_work_alone = refusal != nullptr && refusal->why != services::Reason::kNoLeader;
    if (may_work_alone && !joined_.empty() && connection.serving()) {
      joined_.clear();
      return transact(connection);
    }
    const auto successors = connection.take_successors(*this, joined_.size());
    reply_for(*this, connection, answer);
    for (const auto& each : successors) {
      reply_for(static_cast<LockCall&>(*each), connection, answer);
    }
  }

  Result<std::string> attempt(Connection& connection, lock::Draft& draft) override {
    // The locks that are watched already count toward the draft's limit, as they will for EXEC.
    if (is_watch_) user_.watches->are_unchanged(draft);
    const auto value = run_command(command_, arguments_, draft);
    if (!value) return value.error();
    std::string bytes;
    ReplyWriter(bytes, connection.protocol_of(*this)).value(*value);
    return bytes;
  }

  const Command& command_;
  const std::vector<std::string> words_;
  const std::vector<std::string_view> arguments_;
  const KeyList keys_;
  /// The successors that are part of the last attempt. They wait in the pipeline, which owns them.
  std::vector<LockCommandCall*> joined_;
};

class LockExecCall final : public LockCall {
 public:
  LockExecCall(LockUser user, std::shared_ptr<Transaction> transaction)
      : LockCall(std::move(user), &lock::kChangeOperation,
                 kErrorBytes + transaction->reply_bytes_at_most()),
        transaction_(std::move(transaction)) {}

 private:
  /// Unlike Redis, carries out no command if one fails, because Redis might not have refused it.
  Result<std::string> attempt(Connection& connection, lock::Draft& draft) override {
    std::string bytes;
    ReplyWriter writer(bytes, connection.protocol_of(*this));
    if (user_.watches != nullptr && !user_.watches->are_unchanged(draft)) {
      writer.null_array();
      return bytes;
    }
    std::vector<Value> results;
    for (const Transaction::Words& words : transaction_->lock_commands()) {
      auto value = run_command(*find_command(words[0]), views_of(words), draft);
      if (!value)
        return Error{"EXECABORT Transaction discarded because of: " + value.error().message};
      results.push_back(*std::move(value));
    }
    transaction_->reply({}, results, writer);
    return bytes;
  }

  const std::shared_ptr<Transaction> transaction_;
};

class ScriptCall final : public LockCall {
 public:
  /// `words` has the script's KEYS, followed by its ARGV.
  ScriptCall(LockUser user, Scripts::Bytecode script, Arguments words, std::size_t keys)
      : LockCall(std::move(user), &lock::kChangeOperation,
                 script->size() + kScriptReplyBytesMax + bytes_to_keep(words)),
        script_(std::move(script)),
        words_(words.begin(), words.end()),
        keys_(keys) {}

 private:
  Result<std::string> attempt(Connection& connection, lock::Draft& draft) override {
    Server& server = connection.server();
    bool uses_locks = false;
    counter_.rewind();
    const auto run = [&](Arguments arguments) -> Result<Value> {
      const auto command = command_of_script(arguments, server.options().counters);
      if (!command) return command.error();
      const bool is_for_locks = is_lock_command(**command);
      if (is_for_locks ? counter_.is_used() : uses_locks) {
        return Error{"ERR a script cannot use both locks and counters"};
      }
      uses_locks = is_for_locks;
      if (!is_for_locks) return counter_.call(**command, arguments, user_.principal);
      return run_command(**command, arguments, draft);
    };
    const std::vector<std::string_view> views = views_of(words_);
    const Arguments all(views);
    Result<std::string> reply = server.scripts().interpreter().run(
        *script_, all.first(keys_), all.subspan(keys_), run, connection.protocol_of(*this));
    if (!reply && counter_.has_result() && reply.error().message.starts_with("TRYAGAIN ")) {
      // The name of the refusal would say that nothing was done.
      const std::string& why = reply.error().message;
      return Error{"ERR the script has run its command, but then failed: " +
                   why.substr(0, why.rfind(" ["))};
    }
    return reply;
  }

  /// If the script has stopped at a command for a counter, carries it out and runs the script
  /// again.
  void on_answer(Connection& connection, const lock::Answer& answer) override {
    Requests requests = counter_.take_requests();
    if (requests.empty() || !connection.serving()) return LockCall::on_answer(connection, answer);
    ask_together(connection.server().tickets(), std::move(requests), ticket::IfFollower::kForward,
                 [this, &connection](const ticket::GroupAnswer& group) {
                   on_counter(connection, ticket::answer_at(group, 0));
                 });
  }

  void on_counter(Connection& connection, const ticket::Answer& answer) {
    std::string error;
    if (const auto* refused = std::get_if<services::Refusal>(&answer)) {
      error = error_text(*refused);
    } else if (const auto* unknown = std::get_if<services::Unknown>(&answer)) {
      error = error_text(*unknown, true);
    } else if (connection.serving()) {
      counter_.answered(answer);
      return transact(connection);
    }
    answer_error(connection, ticket::outcome_of(answer), error);
  }

  const Scripts::Bytecode script_;
  const std::vector<std::string> words_;
  const std::size_t keys_;
  ScriptCounter counter_;
};

}  // namespace

std::unique_ptr<Call> lock_call(LockUser user, const Command& command, Arguments arguments) {
  return std::make_unique<LockCommandCall>(std::move(user), command, arguments);
}

std::unique_ptr<Call> lock_exec_call(LockUser user, std::shared_ptr<Transaction> transaction) {
  return std::make_unique<LockExecCall>(std::move(user), std::move(transaction));
}

ParsedCall script_call(LockUser user, const Command& command, Arguments arguments,
                       Scripts& scripts) {
  const std::size_t keys = keys_of(command, arguments).size();
  if (parse_integer(arguments[2]) != static_cast<std::int64_t>(keys)) {
    return Error{formatted("ERR the number of keys must be a whole number from 0 to {}",
                           arguments.size() - 3)};
  }
  auto script =
      command.id == CommandId::kEval ? scripts.load(arguments[1]) : scripts.find(arguments[1]);
  if (!script) return script.error();
  return {std::make_unique<ScriptCall>(std::move(user), *std::move(script), arguments.subspan(3),
                                       keys)};
}

}  // namespace ticketd::redis
