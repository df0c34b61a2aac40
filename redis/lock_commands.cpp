#include "redis/lock_commands.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "base/check.h"
#include "redis/commands.h"
#include "redis/replies/replies.h"
#include "services/lock/draft.h"
#include "services/lock/encoding.h"

namespace ticketd::redis {

namespace {

constexpr std::int64_t kMillisecond = 1;
constexpr std::int64_t kSecond = 1'000;

LockReply integer_reply(std::int64_t value) { return value; }

/// Parses a time to live and multiplies it by `unit_ms` to get milliseconds. Returns 0 if the time
/// is not positive.
Result<std::uint64_t> parse_ttl_ms(std::string_view text, std::int64_t unit_ms) {
  const std::optional<std::int64_t> ttl = parse_integer(text);
  if (!ttl) return Error{"ERR value is not an integer or out of range"};
  if (*ttl > static_cast<std::int64_t>(lock::kTtlMsMax) / unit_ms) {
    return Error{"ERR invalid expire time: the limit is " + std::to_string(lock::kTtlMsMax) +
                 " ms"};
  }
  return static_cast<std::uint64_t>(std::max<std::int64_t>(*ttl, 0) * unit_ms);
}

struct SetOptions {
  enum class Only { kAlways, kIfFree, kIfHeld };
  Only only = Only::kAlways;
  /// 0 if the lock never expires.
  std::uint64_t ttl_ms = 0;
};

Result<SetOptions> parse_set_options(Arguments given) {
  SetOptions options;
  for (std::size_t i = 0; i < given.size(); ++i) {
    const auto is = [&](std::string_view word) { return equals_ignoring_case(given[i], word); };
    if ((is("NX") || is("XX")) && options.only == SetOptions::Only::kAlways) {
      options.only = is("NX") ? SetOptions::Only::kIfFree : SetOptions::Only::kIfHeld;
    } else if ((is("PX") || is("EX")) && options.ttl_ms == 0 && i + 1 < given.size()) {
      const auto ttl_ms = parse_ttl_ms(given[i + 1], is("PX") ? kMillisecond : kSecond);
      if (!ttl_ms) return ttl_ms.error();
      if (*ttl_ms == 0) return Error{"ERR invalid expire time: it must be greater than 0"};
      options.ttl_ms = *ttl_ms;
      ++i;
    } else {
      return Error{"ERR syntax error: use SET name token [NX|XX] [PX ms|EX s]"};
    }
  }
  return options;
}

/// Sets the lock. Returns false, and changes nothing, if the NX or XX condition does not hold.
Result<bool> put_lock(std::string_view name, std::string_view token, const SetOptions& options,
                      lock::Draft& draft) {
  if (token.empty() || token.size() > lock::kTextBytesMax) {
    return Error{"ERR the token of a lock must be 1 to " + std::to_string(lock::kTextBytesMax) +
                 " bytes long, not " + std::to_string(token.size())};
  }
  const std::string* owner = draft.owner(name);
  if (options.only == (owner != nullptr ? SetOptions::Only::kIfFree : SetOptions::Only::kIfHeld)) {
    return false;
  }
  if (owner != nullptr && *owner != token) {
    return Error{"ERR the lock " + std::string(name) +
                 " is held with a different token: use SET with NX, or break the lock with DEL"};
  }
  draft.put(name, std::string(token), options.ttl_ms);
  return true;
}

Result<LockReply> set_lock(Arguments arguments, lock::Draft& draft) {
  const auto options = parse_set_options(arguments.subspan(3));
  if (!options) return options.error();
  const auto is_put = put_lock(arguments[1], arguments[2], *options, draft);
  if (!is_put) return is_put.error();
  return *is_put ? LockReply(Okay{}) : LockReply();
}

Result<LockReply> set_free_lock(Arguments arguments, lock::Draft& draft) {
  const auto is_put = put_lock(arguments[1], arguments[2], {SetOptions::Only::kIfFree}, draft);
  if (!is_put) return is_put.error();
  return integer_reply(*is_put ? 1 : 0);
}

LockReply remove_locks(Arguments names, lock::Draft& draft) {
  std::int64_t removed = 0;
  for (const std::string_view name : names) {
    if (draft.owner(name) != nullptr) ++removed;
    draft.remove(name);
  }
  return removed;
}

Result<LockReply> expire_lock(Arguments arguments, std::int64_t unit_ms, lock::Draft& draft) {
  const auto ttl_ms = parse_ttl_ms(arguments[2], unit_ms);
  if (!ttl_ms) return ttl_ms.error();
  if (*ttl_ms == 0) return remove_locks(arguments.subspan(1, 1), draft);
  const std::string* owner = draft.owner(arguments[1]);
  if (owner == nullptr) return integer_reply(0);
  draft.put(arguments[1], *owner, *ttl_ms);
  return integer_reply(1);
}

LockReply time_to_live(std::string_view name, std::int64_t unit_ms, lock::Draft& draft) {
  if (draft.owner(name) == nullptr) return integer_reply(-2);
  const std::optional<std::uint64_t> left_ms = draft.remaining_ms(name);
  return integer_reply(left_ms ? (static_cast<std::int64_t>(*left_ms) + unit_ms / 2) / unit_ms
                               : -1);
}

Result<LockReply> fencing_number(std::string_view name, std::string_view token,
                                 lock::Draft& draft) {
  const std::string* owner = draft.owner(name);
  if (owner == nullptr || *owner != token) return LockReply();
  if (draft.number(name) == 0) {
    return Error{"ERR the lock gets its number when the script ends: call LOCK.NUMBER after that"};
  }
  return integer_reply(static_cast<std::int64_t>(draft.number(name)));
}

Status check_lock_keys(Arguments keys, lock::Draft& draft, access::Principal& principal) {
  for (const std::string_view key : keys) {
    if (auto checked = lock::check_name(key); !checked) {
      return Error{"ERR " + checked.error().message};
    }
    if (const auto refused = principal.authorize(access::Permission::kLock, {key})) {
      return Error{denied(*refused)};
    }
    if (!draft.has_room_for(key)) {
      return Error{"ERR a script may use at most " + std::to_string(lock::kStepsMax) + " locks"};
    }
    // Read the lock to add it to the draft, so that has_room_for() counts it when the next key is
    // checked.
    if (keys.size() > 1) draft.owner(key);
  }
  return {};
}

}  // namespace

Result<LockReply> run_lock_command(Arguments arguments, lock::Draft& draft,
                                   access::Principal& principal) {
  const Command* command = find_command(arguments[0]);
  if (command == nullptr || !is_lock_command(*command)) {
    return Error{unknown_command(arguments[0]) + ": scripts can only call the commands for locks"};
  }
  if (arguments.size() < command->least || arguments.size() > command->most) {
    return Error{std::string(kWrongArguments)};
  }
  const Arguments keys = keys_of(*command, arguments);
  if (auto checked = check_lock_keys(keys, draft, principal); !checked) return checked.error();
  const auto is_held = [&draft](std::string_view name) { return draft.owner(name) != nullptr; };
  switch (command->id) {
    case CommandId::kGet:
      return is_held(keys[0]) ? LockReply(*draft.owner(keys[0])) : LockReply();
    case CommandId::kSet:
      return set_lock(arguments, draft);
    case CommandId::kSetNx:
      return set_free_lock(arguments, draft);
    case CommandId::kDel:
      return remove_locks(keys, draft);
    case CommandId::kExists:
      return integer_reply(std::ranges::count_if(keys, is_held));
    case CommandId::kPexpire:
      return expire_lock(arguments, kMillisecond, draft);
    case CommandId::kExpire:
      return expire_lock(arguments, kSecond, draft);
    case CommandId::kPttl:
      return time_to_live(keys[0], kMillisecond, draft);
    case CommandId::kTtl:
      return time_to_live(keys[0], kSecond, draft);
    case CommandId::kLockNumber:
      return fencing_number(keys[0], arguments[2], draft);
    case CommandId::kSrem:  // Bull calls this when it extends a lock. Every set is empty.
      if (is_held(keys[0])) return Error{"WRONGTYPE the key is a lock, not a set"};
      return integer_reply(0);
    default:
      UNREACHABLE("not a command for locks");
  }
}

void reply_lock(const LockReply& value, ReplyWriter& reply) {
  if (const auto* integer = std::get_if<std::int64_t>(&value)) return reply.integer(*integer);
  if (const auto* bytes = std::get_if<std::string>(&value)) return reply.bulk(*bytes);
  std::holds_alternative<Okay>(value) ? reply.ok() : reply.null();
}

}  // namespace ticketd::redis
