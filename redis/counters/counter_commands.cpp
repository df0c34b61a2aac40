#include "redis/counters/counter_commands.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "redis/refusals.h"

namespace ticketd::redis {

namespace {

Result<ParsedCommand> change_counter(ticket::Kind kind, std::string_view key, std::int64_t value,
                                     Shape shape) {
  if (auto checked = ticket::check_name(key); !checked) {
    return Error{"ERR " + checked.error().message};
  }
  return ParsedCommand{ticket::Request{kind, std::string(key), static_cast<std::uint64_t>(value)},
                       shape};
}

Result<ParsedCommand> put_counter(std::string_view key, std::string_view text, Shape shape) {
  const std::int64_t last = parse_integer(text).value_or(-1);
  if (last < 0) {
    return Error{
        formatted("ERR the key is a counter, so its value must be a whole number from 0 to {}",
                  std::numeric_limits<std::int64_t>::max())};
  }
  const auto kind = shape == Shape::kOkay ? ticket::Kind::kExceed : ticket::Kind::kInitialize;
  return change_counter(kind, key, last, shape);
}

/// Counters ignore a time to live, because caches send their default one with every SET. Redis must
/// still accept the time, or a script would succeed here and fail there.
bool is_time_to_live(std::string_view text) {
  constexpr std::int64_t kMax = std::int64_t{1} << 52;
  const std::int64_t time = parse_integer(text).value_or(0);
  return time > 0 && time <= kMax;
}

Result<ParsedCommand> set_counter(Arguments arguments) {
  Shape shape = Shape::kOkay;
  bool has_time = false;
  for (std::size_t i = 3; i < arguments.size(); ++i) {
    const auto is = [&](std::string_view word) { return equals_ignoring_case(arguments[i], word); };
    if (is("NX")) {
      shape = Shape::kOkayIfNew;
    } else if ((is("EX") || is("PX")) && !has_time && i + 1 < arguments.size() &&
               is_time_to_live(arguments[i + 1])) {
      has_time = true;
      ++i;
    } else {
      return Error{"ERR syntax error: the key is a counter, so use SET key number [NX]"};
    }
  }
  return put_counter(arguments[1], arguments[2], shape);
}

Result<ParsedCommand> set_new_counter(Arguments arguments) {
  return put_counter(arguments[1], arguments[2], Shape::kCount);
}

Result<ParsedCommand> set_expiring_counter(Arguments arguments) {
  if (!is_time_to_live(arguments[2])) return Error{"ERR invalid expire time"};
  return put_counter(arguments[1], arguments[3], Shape::kOkay);
}

template <Shape kShape>
Result<ParsedCommand> read_counters(Arguments arguments) {
  return read_sequences(arguments.subspan(1), kShape);
}

Result<ParsedCommand> remove_counters(Arguments arguments) {
  Result<ParsedCommand> reading = read_counters<Shape::kCount>(arguments);
  if (!reading) return reading;
  Requests removals = requests_of(*std::move(reading));
  for (ticket::Request& each : removals) each.kind = ticket::Kind::kRemove;
  return ParsedCommand{std::move(removals), Shape::kCount};
}

/// Returns a row of kCounterCommands. The number of arguments is checked by the row for locks.
constexpr Command for_counters(std::string_view name, access::Permission needs, ParseCommand* parse,
                               Command::Keys keys = Command::Keys::kFirst) {
  constexpr CommandId kId = CommandId::kOfCounters;
  return {.id = kId, .name = name, .needs = needs, .flags = "", .parse = parse, .keys = keys};
}

constexpr Command for_expiry(std::string_view name) {
  Command row = for_counters(name, access::Permission::kTake, nullptr);
  row.id = CommandId::kCounterExpiry;
  return row;
}

/// The commands for locks that have a meaning for counters too.
constexpr auto kCounterCommands = [] {
  using enum access::Permission;
  constexpr Command::Keys kAll = Command::Keys::kAll;
  return std::array{
      for_counters("GET", kRead, read_counters<Shape::kValue>),
      for_counters("MGET", kRead, read_counters<Shape::kValueOfEach>, kAll),
      for_counters("EXISTS", kRead, read_counters<Shape::kCount>, kAll),
      for_counters("TTL", kRead, read_counters<Shape::kTimeToLive>),
      for_counters("PTTL", kRead, read_counters<Shape::kTimeToLive>),
      for_counters("SET", kAdvance, set_counter),
      for_counters("SETNX", kAdvance, set_new_counter),
      for_counters("SETEX", kAdvance, set_expiring_counter),
      for_counters("PSETEX", kAdvance, set_expiring_counter),
      for_expiry("EXPIRE"),
      for_expiry("PEXPIRE"),
      for_expiry("EXPIREAT"),
      for_expiry("PEXPIREAT"),
      for_expiry("PERSIST"),
      for_counters("DEL", kDelete, remove_counters, kAll),
      for_counters("UNLINK", kDelete, remove_counters, kAll),
  };
}();

std::string shown_key(std::string_view key) {
  return "'" + std::string(key.substr(0, ticket::kMaxNameBytes)) + "'";
}

}  // namespace

Result<ParsedCommand> increment(Arguments arguments) {
  const std::int64_t count = arguments.size() == 2 ? 1 : parse_integer(arguments[2]).value_or(0);
  if (count < 1 || std::cmp_greater(count, ticket::kMaxCount)) {
    return Error{
        formatted("ERR a counter only grows, by 1 to {} at a time: use GET to read it, and SET to "
                  "move it further",
                  ticket::kMaxCount)};
  }
  return change_counter(ticket::Kind::kIncrement, arguments[1], count, Shape::kLastTaken);
}

Result<const Command*> command_for_keys(const Command& command, Arguments arguments,
                                        const CounterKeys& counters) {
  if (command.id == CommandId::kOfCounters && !counters.contain(arguments[1])) {
    return Error{
        formatted("ERR {} is not a counter: add it to --redis-counters on all nodes, or use TICKET",
                  shown_key(arguments[1]))};
  }
  if (counters.empty() || !is_lock_command(command)) return &command;
  const KeyList keys = keys_of(command, arguments);
  const auto is_counter = [&counters](std::string_view key) { return counters.contain(key); };
  const auto counter = std::ranges::find_if(keys, is_counter);
  if (counter == keys.end()) return &command;
  const auto* row = std::ranges::find(kCounterCommands, command.name, &Command::name);
  if (row == kCounterCommands.end()) {
    return Error{
        formatted("ERR {} works only on locks, and {} is a counter: use INCR, GET, or SET, which "
                  "succeeds only if it moves forward",
                  command.name, shown_key(*counter))};
  }
  if (!std::ranges::all_of(keys, is_counter)) {
    return Error{
        formatted("ERR {} is a counter, but another key is a lock: send one command for each kind",
                  shown_key(*counter))};
  }
  if (row->needs == access::Permission::kDelete && !counters.allow_delete()) {
    return Error{error_text(
        Verdict::kDeleteDisabled,
        "deleting is disabled, because a deleted counter starts over and repeats its numbers; "
        "to allow it, start the nodes with --allow-delete")};
  }
  return row;
}

Status check_meant_as_lock(std::string_view name, std::string_view owner) {
  if (!parse_integer(owner)) return {};
  return Error{
      formatted("ERR {} is not a counter: add it to --redis-counters on all nodes. To take a lock "
                "whose owner is a number, use SET with NX",
                shown_key(name))};
}

Value counter_value(Shape shape, std::span<const ticket::Answer> answers) {
  Strings values;
  for (const ticket::Answer& answer : answers) {
    const auto& done = std::get<ticket::Done>(answer);
    values.push_back(done.count > 0 ? std::optional(std::to_string(done.first)) : std::nullopt);
  }
  switch (shape) {
    case Shape::kLastTaken: {
      const auto& taken = std::get<ticket::Done>(answers.front());
      const std::uint64_t last = taken.first + (taken.count - 1);
      if (!std::in_range<std::int64_t>(last)) return std::to_string(last);
      return static_cast<std::int64_t>(last);
    }
    case Shape::kOkay:
      return Okay{};
    case Shape::kOkayIfNew:
      return values.front() ? Value(Okay{}) : Value();
    case Shape::kCount:
      return std::ssize(values) - std::count(values.begin(), values.end(), std::nullopt);
    case Shape::kValue:
      return values.front() ? Value(*std::move(values.front())) : Value();
    case Shape::kValueOfEach:
      return values;
    case Shape::kTimeToLive:
      return std::int64_t{values.front() ? -1 : -2};
    default:
      UNREACHABLE("not a shape for counters");
  }
}

}  // namespace ticketd::redis
