#include "redis/transaction.h"

#include <iterator>
#include <span>
#include <utility>
#include <variant>

#include "base/check.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

namespace {

static_assert(TransactionLimits{}.commands <= ticket::kMaxGroup);

bool repeats(const ticket::Request& request, const ticket::Request& last) {
  return request.key.empty() && last.key.empty() && request.sequence == last.sequence &&
         request.value == last.value && last.times < ticket::kMaxTimes;
}

std::size_t bytes_of(const ticket::Lookup& lookup) {
  std::size_t bytes = 0;
  for (const std::string& sequence : lookup.sequences) {
    bytes += sequence.size();
  }
  return bytes;
}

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
        "ERR too many commands in a transaction (limit: " + std::to_string(limits_.commands) + ")");
  }
  if (bytes_ > limits_.bytes) {
    return refuse("ERR the arguments of the transaction are too long (limit: " +
                  std::to_string(limits_.bytes) + " bytes)");
  }
  if (command.id == CommandId::kTicket || command.id == CommandId::kTicketGet ||
      command.id == CommandId::kTicketMget) {
    auto asked = command.parse(arguments);
    if (!asked) return refuse(asked.error().message);
    if (failed_) return {};
    auto added = add_parsed(std::move(*asked));
    if (!added) mark_failed();
    return added;
  }
  Part::Reply* const answer = reply_of(command.id);
  if (answer == nullptr) {
    return refuse("ERR " + std::string(command.name) + " is not allowed in a transaction");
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
      return [](const Part& part, ReplyWriter& writer) {
        part.text ? writer.bulk(*part.text) : writer.simple("PONG");
      };
    case CommandId::kEcho:
      return [](const Part& part, ReplyWriter& writer) { writer.bulk(*part.text); };
    case CommandId::kTime:
      return [](const Part&, ReplyWriter& writer) { reply_time(writer); };
    case CommandId::kUnwatch:
      return [](const Part&, ReplyWriter& writer) { writer.ok(); };
    default:
      return nullptr;
  }
}

Status Transaction::add_parsed(ParsedCommand asked) {
  const bool takes_now = std::holds_alternative<ticket::Request>(asked.what);
  if (takes_now ? reads() : takes()) {
    return Error{"ERR a transaction cannot mix TICKET with reads; send the reads separately"};
  }
  if (!takes() && !reads()) key_slot_ = slot_of(asked);
  reply_bytes_ += bytes_at_most(asked);
  if (takes_now) {
    add_request(std::move(std::get<ticket::Request>(asked.what)), asked.shape);
    return {};
  }
  auto& sequences = std::get<ticket::Lookup>(std::get<ticket::Query>(asked.what)).sequences;
  parts_.push_back({nullptr, asked.shape, static_cast<std::uint32_t>(sequences.size()), {}});
  std::move(sequences.begin(), sequences.end(), std::back_inserter(lookup_.sequences));
  if (lookup_.sequences.size() > ticket::kMaxLookupNames ||
      bytes_of(lookup_) > ticket::kMaxLookupBytes) {
    return Error{"ERR the keys in the transaction are too long (limit: " +
                 std::to_string(ticket::kMaxLookupBytes) + " bytes)"};
  }
  return {};
}

/// Adds a request. Combines it with the previous one if they are equal, because most transactions
/// repeat the same command.
void Transaction::add_request(ticket::Request request, Shape shape) {
  const bool behind_a_take = !parts_.empty() && parts_.back().reply == nullptr;
  if (behind_a_take && parts_.back().shape == shape && repeats(request, requests_.back())) {
    ++parts_.back().size;
    ++requests_.back().times;
    return;
  }
  parts_.push_back({nullptr, shape, 1, {}});
  requests_.push_back(std::move(request));
}

void Transaction::mark_failed() {
  failed_ = true;
  parts_ = {};
  requests_ = {};
  lookup_ = {};
}

std::vector<ticket::Request> Transaction::take_requests() {
  ENSURE(takes() && !failed_);
  return std::exchange(requests_, {});
}

ticket::Lookup Transaction::take_lookup() {
  ENSURE(reads() && !failed_);
  return std::exchange(lookup_, {});
}

void Transaction::reply(const std::vector<ticket::Answer>& answers, ReplyWriter& writer) const {
  writer.array(commands_);
  auto answer = answers.begin();
  for (const Part& part : parts_) {
    if (part.reply != nullptr) {
      part.reply(part, writer);
      continue;
    }
    ENSURE(answer != answers.end());
    if (const auto* done = std::get_if<ticket::Done>(&*answer)) {
      reply_run(part.shape, *done, part.size, writer);
    } else {
      for (std::uint32_t i = 0; i < part.size; ++i) {
        reply_not_done(std::get<services::Refusal>(*answer), writer);
      }
    }
    ++answer;
  }
  ENSURE(answer == answers.end());
}

void Transaction::reply(const ticket::QueryResult& result, ReplyWriter& writer) const {
  writer.array(commands_);
  std::span<const ticket::Found> rest = result.found;
  for (const Part& part : parts_) {
    if (part.reply != nullptr) {
      part.reply(part, writer);
      continue;
    }
    reply_found(part.shape, rest.first(part.size), writer);
    rest = rest.subspan(part.size);
  }
  ENSURE(rest.empty());
}

void Transaction::reply(ReplyWriter& writer) const {
  writer.array(commands_);
  for (const Part& part : parts_) {
    part.reply(part, writer);
  }
}

}  // namespace ticketd::redis
