#include "redis/transaction.h"

#include <iterator>
#include <span>
#include <utility>
#include <variant>

#include "base/check.h"
#include "base/text/format.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

namespace {

static_assert(TransactionLimits{}.commands <= ticket::kMaxGroup);

constexpr std::string_view kMixed =
    "ERR a transaction cannot mix numbers with locks or WATCH; send them separately";

}  // namespace

Status Transaction::add(const Command& command, Arguments arguments) {
  const auto refuse = [&](std::string why) {
    mark_failed();
    return Error{std::move(why)};
  };
  for (const std::string_view argument : arguments) {
    bytes_ += argument.size();
  }
  if (++commands_ > limits_.commands) {
    return refuse(
        formatted("ERR too many commands in a transaction (limit: {})", limits_.commands));
  }
  if (bytes_ > limits_.bytes) {
    return refuse(formatted("ERR the arguments of the transaction are too long (limit: {} bytes)",
                            limits_.bytes));
  }
  if (command.parse != nullptr) {
    auto asked = command.parse(arguments);
    if (!asked) return refuse(asked.error().message);
    if (failed_) return {};
    auto added = add_parsed(std::move(*asked));
    if (!added) mark_failed();
    return added;
  }
  if (is_lock_command(command) && command.id != CommandId::kWatch) {
    if (failed_) return {};
    auto added = add_lock_command(command, arguments);
    if (!added) mark_failed();
    return added;
  }
  Part::Reply* const answer = reply_of(command.id);
  if (answer == nullptr) {
    return refuse(formatted("ERR {} is not allowed in a transaction", command.name));
  }
  if (failed_) return {};
  parts_.push_back({.reply = answer});
  if (arguments.size() > 1) parts_.back().text = arguments[1];
  reply_bytes_ += kReplyBytes + (arguments.size() > 1 ? arguments[1].size() : 0);
  return {};
}

Transaction::Part::Reply* Transaction::reply_of(CommandId id) {
  switch (id) {
    case CommandId::kPing:
      return [](const Part& part, const Clock&, ReplyWriter& writer) {
        part.text ? writer.bulk(*part.text) : writer.simple("PONG");
      };
    case CommandId::kEcho:
      return [](const Part& part, const Clock&, ReplyWriter& writer) { writer.bulk(*part.text); };
    case CommandId::kTime:
      return [](const Part&, const Clock& now, ReplyWriter& writer) { reply_time(now(), writer); };
    case CommandId::kUnwatch:
      return [](const Part&, const Clock&, ReplyWriter& writer) { writer.ok(); };
    case CommandId::kCounterExpiry:
      return [](const Part&, const Clock&, ReplyWriter& writer) { writer.integer(0); };
    default:
      return nullptr;
  }
}

Status Transaction::add_parsed(ParsedCommand asked) {
  if (uses_locks_) return Error{std::string(kMixed)};
  reply_bytes_ += bytes_at_most(asked);
  const Shape shape = asked.shape;
  const bool reads = only_reads(asked);
  changes_ = changes_ || !reads;
  uses_counters_ = uses_counters_ || is_for_counters(shape);
  Requests added = requests_of(std::move(asked));
  requested_ += added.size();
  for (const ticket::Request& request : added) read_bytes_ += reads ? request.sequence.size() : 0;
  if (requested_ > ticket::kMaxLookupNames || read_bytes_ > ticket::kMaxLookupBytes) {
    return Error{formatted("ERR the keys in the transaction are too long (limit: {} bytes)",
                           ticket::kMaxLookupBytes)};
  }
  if (changes_ && requested_ > ticket::kMaxGroup) {
    return Error{formatted("ERR too many keys in a transaction that changes sequences (limit: {})",
                           ticket::kMaxGroup)};
  }
  // Combine equal requests, because most transactions repeat the same command.
  if (!parts_.empty() && parts_.back().requests == 1 && parts_.back().shape == shape &&
      continues_run(requests_.back(), added.front())) {
    ++parts_.back().times;
    ++requests_.back().times;
    return {};
  }
  parts_.push_back({.shape = shape, .requests = static_cast<std::uint32_t>(added.size())});
  std::move(added.begin(), added.end(), std::back_inserter(requests_));
  return {};
}

Status Transaction::add_lock_command(const Command& command, Arguments arguments) {
  if (uses_sequences()) return Error{std::string(kMixed)};
  const std::size_t keys = keys_of(command, arguments).size();
  lock_keys_ += keys;
  if (lock_keys_ > kTransactionLockKeysMax) {
    return Error{formatted("ERR too many keys in the lock commands of a transaction (limit: {})",
                           kTransactionLockKeysMax)};
  }
  uses_locks_ = true;
  reply_bytes_ += keys * kLockReplyBytes;
  for (const std::string_view word : arguments) reply_bytes_ += sizeof(std::string) + word.size();
  lock_commands_.emplace_back(arguments.begin(), arguments.end());
  parts_.emplace_back();
  return {};
}

void Transaction::mark_failed() {
  failed_ = true;
  parts_ = {};
  requests_ = {};
  lock_commands_ = {};
}

void Transaction::reply(std::span<const ticket::Answer> answers,
                        std::span<const Value> lock_results, ReplyWriter& writer) const {
  ENSURE_EQ(lock_results.size(), lock_commands_.size());
  writer.array(commands_);
  for (const Part& part : parts_) {
    ENSURE_LE(part.requests, answers.size());
    if (part.reply != nullptr) {
      part.reply(part, wall_clock_ms_, writer);
    } else if (part.requests == 0) {
      writer.value(lock_results.front());
      lock_results = lock_results.subspan(1);
    } else if (part.requests > 1) {
      reply_answers(part.shape, answers.first(part.requests), writer);
    } else if (const auto* done = std::get_if<ticket::Done>(&answers.front())) {
      reply_run(part.shape, *done, part.times, writer);
    } else {
      for (std::uint32_t i = 0; i < part.times; ++i) {
        writer.error(error_text(std::get<services::Refusal>(answers.front())));
      }
    }
    answers = answers.subspan(part.requests);
  }
  ENSURE(answers.empty());
}

}  // namespace ticketd::redis
