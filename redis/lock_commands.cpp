#include "redis/lock_commands.h"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <string_view>

#include "base/check.h"
#include "base/text/format.h"
#include "redis/counters/counter_commands.h"
#include "redis/refusals.h"
#include "redis/replies/replies.h"
#include "services/lock/draft.h"
#include "services/lock/encoding.h"

namespace ticketd::redis {

namespace {

constexpr std::int64_t kMillisecond = 1;
constexpr std::int64_t kSecond = 1'000;

constexpr std::string_view kNotAnInteger = "ERR value is not an integer or out of range";
constexpr std::string_view kNotPositive = "ERR invalid expire time: it must be greater than 0";

Value integer_reply(std::int64_t value) { return value; }

/// Parses a time in units of `unit_ms`, and returns the milliseconds from `now_ms` until then, or 0
/// if that time has come. `now_ms` is 0 for a duration, and the wall clock for a date.
Result<std::uint64_t> parse_ttl_ms(std::string_view text, std::int64_t unit_ms,
                                   std::int64_t now_ms) {
  const std::optional<std::int64_t> time = parse_integer(text);
  if (!time) return Error{std::string(kNotAnInteger)};
  if (*time > (now_ms + static_cast<std::int64_t>(lock::kTtlMsMax)) / unit_ms ||
      *time < std::numeric_limits<std::int64_t>::min() / unit_ms) {
    return Error{formatted("ERR invalid expire time: the limit is {}{}", lock::kTtlMsMax,
                           now_ms == 0 ? " ms" : " ms from now")};
  }
  return static_cast<std::uint64_t>(std::max(*time * unit_ms, now_ms) - now_ms);
}

Result<std::uint64_t> parse_positive_ttl_ms(std::string_view text, std::int64_t unit_ms) {
  Result<std::uint64_t> ttl_ms = parse_ttl_ms(text, unit_ms, 0);
  if (ttl_ms && *ttl_ms == 0) return Error{std::string(kNotPositive)};
  return ttl_ms;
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
      const auto ttl_ms = parse_positive_ttl_ms(given[i + 1], is("PX") ? kMillisecond : kSecond);
      if (!ttl_ms) return ttl_ms.error();
      options.ttl_ms = *ttl_ms;
      ++i;
    } else {
      return Error{"ERR syntax error: use SET name token [NX|XX] [PX ms|EX s]"};
    }
  }
  return options;
}

Status check_token(std::string_view token) {
  if (!token.empty() && token.size() <= lock::kTextBytesMax) return {};
  return Error{formatted("ERR the token of a lock must be 1 to {} bytes long, not {}",
                         lock::kTextBytesMax, token.size())};
}

/// Sets all locks or none. `pairs` has a name and a token for each. Returns false if the NX or XX
/// condition does not hold.
Result<bool> put_locks(Arguments pairs, const SetOptions& options, lock::Draft& draft) {
  for (const std::string_view token : every(2, pairs.subspan(1))) {
    if (auto checked = check_token(token); !checked) return checked.error();
  }
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    const std::string* owner = draft.owner(pairs[i]);
    if (options.only == (owner ? SetOptions::Only::kIfFree : SetOptions::Only::kIfHeld)) {
      return false;
    }
    if (owner == nullptr && options.only == SetOptions::Only::kAlways) {
      if (auto meant = check_meant_as_lock(pairs[i], pairs[i + 1]); !meant) return meant.error();
    }
    if (owner != nullptr && *owner != pairs[i + 1]) {
      return Error{
          error_text(Verdict::kLockHeld, formatted("the lock {} is held with a different token: "
                                                   "use SET with NX, or break the lock with DEL",
                                                   pairs[i]))};
    }
  }
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    draft.put(pairs[i], std::string(pairs[i + 1]), options.ttl_ms);
  }
  return true;
}

Result<Value> set_locks(Arguments pairs, const Result<SetOptions>& options, lock::Draft& draft) {
  if (!options) return options.error();
  const auto is_put = put_locks(pairs, *options, draft);
  if (!is_put) return is_put.error();
  return *is_put ? Value(Okay{}) : Value();
}

Result<Value> set_expiring_lock(Arguments arguments, std::int64_t unit_ms, lock::Draft& draft) {
  const auto ttl_ms = parse_positive_ttl_ms(arguments[2], unit_ms);
  if (!ttl_ms) return ttl_ms.error();
  return set_locks(std::array{arguments[1], arguments[3]}, SetOptions{.ttl_ms = *ttl_ms}, draft);
}

Result<Value> set_free_locks(Arguments pairs, lock::Draft& draft) {
  const auto is_put = put_locks(pairs, {SetOptions::Only::kIfFree}, draft);
  if (!is_put) return is_put.error();
  return integer_reply(*is_put ? 1 : 0);
}

Value token_of(std::string_view name, lock::Draft& draft) {
  const std::string* owner = draft.owner(name);
  return owner != nullptr ? Value(*owner) : Value();
}

Value tokens_of(Arguments names, lock::Draft& draft) {
  Strings tokens;
  for (const std::string_view name : names) {
    const std::string* owner = draft.owner(name);
    tokens.push_back(owner != nullptr ? std::optional(*owner) : std::nullopt);
  }
  return tokens;
}

/// GETRANGE. Both positions are included, and negative ones count from the end.
Result<Value> part_of_token(Arguments arguments, lock::Draft& draft) {
  const std::optional<std::int64_t> first = parse_integer(arguments[2]);
  const std::optional<std::int64_t> last = parse_integer(arguments[3]);
  if (!first || !last) return Error{std::string(kNotAnInteger)};
  const std::string* owner = draft.owner(arguments[1]);
  if (owner == nullptr || (*last < *first && *first < 0)) return Value(std::string());
  const auto offset = [size = std::ssize(*owner)](std::int64_t position) {
    return static_cast<std::size_t>(
        std::clamp<std::int64_t>(position < 0 ? size + position : position, 0, size));
  };
  const std::size_t begin = offset(*first);
  return Value(owner->substr(begin, std::max(begin, offset(*last) + 1) - begin));
}

/// GETSET, the only command that replaces the token of a holder. Any number may take a free lock:
/// cronlock and others take over with a timestamp, and the old lock may have just expired.
Result<Value> take_over_lock(std::string_view name, std::string_view token, lock::Draft& draft) {
  if (auto checked = check_token(token); !checked) return checked.error();
  Value before = token_of(name, draft);
  draft.put(name, std::string(token), 0);
  return before;
}

Value persist_lock(std::string_view name, lock::Draft& draft) {
  if (!draft.remaining_ms(name)) return integer_reply(0);
  draft.put(name, *draft.owner(name), 0);
  return integer_reply(1);
}

Value remove_locks(Arguments names, lock::Draft& draft) {
  std::int64_t removed = 0;
  for (const std::string_view name : names) {
    if (draft.owner(name) != nullptr) ++removed;
    draft.remove(name);
  }
  return removed;
}

Result<Value> expire_lock(Arguments arguments, std::int64_t unit_ms, std::int64_t now_ms,
                          lock::Draft& draft) {
  if (arguments.size() > 3) return Error{"ERR wrong number of arguments: locks take no options"};
  const auto ttl_ms = parse_ttl_ms(arguments[2], unit_ms, now_ms);
  if (!ttl_ms) return ttl_ms.error();
  if (*ttl_ms == 0) return remove_locks(arguments.subspan(1, 1), draft);
  const std::string* owner = draft.owner(arguments[1]);
  if (owner == nullptr) return integer_reply(0);
  draft.put(arguments[1], *owner, *ttl_ms);
  return integer_reply(1);
}

Value time_to_live(std::string_view name, std::int64_t unit_ms, lock::Draft& draft) {
  if (draft.owner(name) == nullptr) return integer_reply(-2);
  const std::optional<std::uint64_t> left_ms = draft.remaining_ms(name);
  return integer_reply(left_ms ? (static_cast<std::int64_t>(*left_ms) + unit_ms / 2) / unit_ms
                               : -1);
}

Result<Value> fencing_number(std::string_view name, std::string_view token, lock::Draft& draft) {
  const std::string* owner = draft.owner(name);
  if (owner == nullptr || *owner != token) return Value();
  if (draft.number(name) == 0) {
    return Error{"ERR the lock gets its number when the script ends: call LOCK.NUMBER after that"};
  }
  return integer_reply(static_cast<std::int64_t>(draft.number(name)));
}

Status check_lock_keys(const KeyList& keys, lock::Draft& draft, access::Principal& principal) {
  for (const std::string_view key : keys) {
    if (auto checked = lock::check_name(key); !checked) {
      return Error{"ERR " + checked.error().message};
    }
    if (const auto refused = principal.authorize(access::Permission::kLock, {key})) {
      return Error{denied(*refused)};
    }
    if (!draft.has_room_for(key)) {
      return Error{formatted(
          "ERR a script may use at most {} locks, and so may a transaction with its WATCH",
          lock::kStepsMax)};
    }
    // Read the lock to add it to the draft, so that has_room_for() counts it when the next key is
    // checked.
    if (keys.size() > 1) draft.owner(key);
  }
  return {};
}

/// Returns true for an integer that parse_integer() accepts, but Redis does not, such as 007.
bool is_padded(std::string_view text) {
  const std::optional<std::int64_t> value = parse_integer(text);
  return value && std::to_string(*value) != text;
}

/// Returns the arguments of a command for locks or counters that may be times or positions.
Arguments integers_of(const Command& command, Arguments arguments) {
  switch (command.id) {
    case CommandId::kSet:
      return arguments.subspan(3);
    case CommandId::kSetEx:
    case CommandId::kPsetEx:
      return arguments.subspan(2, 1);
    case CommandId::kOfCounters:
    case CommandId::kExpire:
    case CommandId::kPexpire:
    case CommandId::kExpireAt:
    case CommandId::kPexpireAt:
    case CommandId::kGetRange:
      return arguments.subspan(2);
    default:
      return {};
  }
}

}  // namespace

Result<const Command*> command_of_script(Arguments arguments, const CounterKeys& counters) {
  const Command* command = find_command(arguments[0]);
  if (command == nullptr && !advice_for_unknown(arguments[0]).empty()) {
    return Error{unknown_command(arguments[0])};
  }
  if (command == nullptr || command->id == CommandId::kWatch ||
      !(is_lock_command(*command) || command->id == CommandId::kOfCounters)) {
    return Error{unknown_command(arguments[0]) +
                 ": scripts can only call the commands for locks and counters"};
  }
  if (!accepts_count(*command, arguments)) return Error{std::string(kWrongArguments)};
  if (std::ranges::any_of(integers_of(*command, arguments), is_padded)) {
    return Error{std::string(kNotAnInteger)};
  }
  return command_for_keys(*command, arguments, counters);
}

bool fails_in_redis_too(const Error& error) {
  const std::string& text = error.message;
  return text == kWrongArguments || text == kNotAnInteger || text == kNotPositive ||
         text.starts_with("WRONGTYPE ") || text.starts_with("NOPERM ");
}

Result<Value> run_lock_command(const Command& command, Arguments arguments, lock::Draft& draft,
                               access::Principal& principal, std::int64_t wall_clock_ms) {
  const KeyList keys = keys_of(command, arguments);
  if (auto checked = check_lock_keys(keys, draft, principal); !checked) return checked.error();
  const auto is_held = [&draft](std::string_view name) { return draft.owner(name) != nullptr; };
  const Arguments rest = arguments.subspan(1);
  switch (command.id) {
    case CommandId::kGet:
      return token_of(keys[0], draft);
    case CommandId::kMget:
      return tokens_of(rest, draft);
    case CommandId::kGetRange:
      return part_of_token(arguments, draft);
    case CommandId::kSet:
      return set_locks(rest.first(2), parse_set_options(rest.subspan(2)), draft);
    case CommandId::kMset:
      return set_locks(rest, SetOptions(), draft);
    case CommandId::kSetNx:
    case CommandId::kMsetNx:
      return set_free_locks(rest, draft);
    case CommandId::kPsetEx:
      return set_expiring_lock(arguments, kMillisecond, draft);
    case CommandId::kSetEx:
      return set_expiring_lock(arguments, kSecond, draft);
    case CommandId::kGetSet:
      return take_over_lock(keys[0], arguments[2], draft);
    case CommandId::kDel:
    case CommandId::kUnlink:
      return remove_locks(rest, draft);
    case CommandId::kPersist:
      return persist_lock(keys[0], draft);
    case CommandId::kWatch:  // only reads the locks
      draft.owner(keys[0]);
      return Value(Okay{});
    case CommandId::kExists:
      return integer_reply(std::ranges::count_if(keys, is_held));
    case CommandId::kPexpire:
      return expire_lock(arguments, kMillisecond, 0, draft);
    case CommandId::kExpire:
      return expire_lock(arguments, kSecond, 0, draft);
    case CommandId::kPexpireAt:
    case CommandId::kExpireAt:
      if (wall_clock_ms == 0)
        return Error{error_text(Verdict::kBusy, "this node is still checking its clock")};
      return expire_lock(arguments, command.id == CommandId::kExpireAt ? kSecond : kMillisecond,
                         wall_clock_ms, draft);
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

}  // namespace ticketd::redis
