#include "redis/lock_call.h"

#include <string_view>
#include <utility>

#include "redis/lock_commands.h"

namespace ticketd::redis {

namespace {

std::vector<std::string_view> views_of(const std::vector<std::string>& words) {
  return {words.begin(), words.end()};
}

bool is_watch(const LockCall& call) {
  return call.command != nullptr && call.command->id == CommandId::kWatch;
}

Result<std::string> attempt_command(LockCall& call, lock::Draft& draft, Protocol protocol) {
  // The locks that are watched already count toward the draft's limit, as they will for EXEC.
  if (is_watch(call)) call.watches->are_unchanged(draft);
  const auto value = run_lock_command(*call.command, views_of(call.words), draft, call.principal,
                                      call.wall_clock_ms);
  if (!value) return value.error();
  std::string bytes;
  ReplyWriter(bytes, protocol).value(*value);
  return bytes;
}

/// Unlike Redis, carries out no command if one fails, because Redis might not have refused it.
Result<std::string> attempt_transaction(LockCall& call, lock::Draft& draft, Protocol protocol) {
  std::string bytes;
  ReplyWriter writer(bytes, protocol);
  if (call.watches != nullptr && !call.watches->are_unchanged(draft)) {
    writer.null_array();
    return bytes;
  }
  std::vector<Value> results;
  for (const Transaction::Words& words : call.transaction->lock_commands()) {
    auto value = run_lock_command(*find_command(words[0]), views_of(words), draft, call.principal,
                                  call.wall_clock_ms);
    if (!value)
      return Error{"EXECABORT Transaction discarded because of: " + value.error().message};
    results.push_back(*std::move(value));
  }
  call.transaction->reply({}, results, writer);
  return bytes;
}

Result<std::string> attempt_script(LockCall& call, lock::Draft& draft, Interpreter& interpreter,
                                   const CounterKeys& counters, Protocol protocol) {
  bool uses_locks = false;
  call.counter.rewind();
  const auto run = [&](Arguments arguments) -> Result<Value> {
    const Result<const Command*> command = command_of_script(arguments, counters);
    if (!command) return command.error();
    const bool is_for_locks = is_lock_command(**command);
    if (is_for_locks ? call.counter.is_used() : uses_locks) {
      return Error{"ERR a script cannot use both locks and counters"};
    }
    uses_locks = is_for_locks;
    if (!is_for_locks) return call.counter.call(**command, arguments, call.principal);
    return run_lock_command(**command, arguments, draft, call.principal, call.wall_clock_ms);
  };
  const std::vector<std::string_view> views = views_of(call.words);
  const Arguments all(views);
  Result<std::string> reply = interpreter.run(*call.script, all.first(call.script_keys),
                                              all.subspan(call.script_keys), run, protocol);
  if (!reply && call.counter.has_result() && reply.error().message.starts_with("TRYAGAIN ")) {
    return Error{"ERR the script has run its command, but then failed: " + reply.error().message};
  }
  return reply;
}

}  // namespace

bool LockCall::attempt(lock::Draft& draft, Interpreter& interpreter, const CounterKeys& counters,
                       Protocol protocol) {
  reply = command != nullptr  ? attempt_command(*this, draft, protocol)
          : script != nullptr ? attempt_script(*this, draft, interpreter, counters, protocol)
                              : attempt_transaction(*this, draft, protocol);
  if (watches != nullptr) used = draft.commit(!reply);
  return reply.ok();
}

void LockCall::update_watches(bool is_confirmed) const {
  if (watches == nullptr) return;
  if (is_confirmed) watches->saw(used);
  if (is_watch(*this)) reply ? watches->add(used) : watches->give_up();
}

std::size_t LockCall::bytes_at_most() const {
  constexpr std::size_t kErrorBytes = 1'024;
  std::size_t bytes = command != nullptr  ? kErrorBytes + (words.size() - 1) * kLockReplyBytes
                      : script != nullptr ? script->size() + kScriptReplyBytesMax
                                          : kErrorBytes + transaction->reply_bytes_at_most();
  for (const std::string& word : words) bytes += sizeof(std::string) + word.size();
  return bytes;
}

}  // namespace ticketd::redis
