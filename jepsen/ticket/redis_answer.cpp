// Ticket requests over the Redis protocol (docs/reference/redis.md).
#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <vector>

#include "base/check.h"
#include "cli/protocol_clients/redis.h"
#include "jepsen/ticket/protocol.h"

namespace ticketd::jepsen {

namespace {

using client::RedisReply;

constexpr std::uint64_t kSignedMax = std::numeric_limits<std::int64_t>::max();

/// Parses a number. Returns nullopt if the text is not a number or has leading zeros.
std::optional<std::uint64_t> number(std::string_view text) {
  if (text.size() > 1 && text.front() == '0') return std::nullopt;
  return whole_number<std::uint64_t>(text);
}

/// Parses a ticket. The unnamed sequence returns simple strings. Named sequences return integers,
/// or bulk strings for numbers that do not fit into a signed integer.
std::optional<std::uint64_t> number_given(const RedisReply& reply, bool named) {
  const auto value = number(reply.text);
  if (!value || *value > kNumberMax) return std::nullopt;
  const char due = !named ? '+' : *value > kSignedMax ? '$' : ':';
  return reply.type == due ? value : std::nullopt;
}

Reply malformed(const RedisReply& received) {
  Reply reply;
  reply.malformed = true;
  reply.error = "the reply " + check_detail::quoted(received.type + std::string(received.text));
  return reply;
}

Reply taken(const TicketRequest& request, const RedisReply& received) {
  const bool named = !request.sequence.empty(), range = request.count != 1;
  if (range && received.elements != 2) return malformed(received);
  RedisReply low = received, high = received;
  if (std::string_view elements = received.text; range) {
    take_redis_reply(elements, low);
    take_redis_reply(elements, high);
  }
  const auto first = number_given(low, named), last = number_given(high, named);
  if (!first || !last || *last < *first) return malformed(received);
  Reply reply;
  reply.type = EventType::kOk;
  reply.begin = *first;
  reply.end = *last + 1;
  return reply;
}

Reply read(const RedisReply& received) {
  Reply reply;
  reply.type = EventType::kOk;
  if (received.type == ':' && received.text == "-1") return reply;
  const auto last = number_given(received, true);
  if (!last) return malformed(received);
  reply.end = *last + 1;
  return reply;
}

/// Returns HOST:PORT if the error is "MOVED SLOT HOST:PORT".
std::optional<std::string> moved_to(std::string_view error) {
  constexpr std::string_view kWord = "MOVED ";
  constexpr std::uint64_t kSlots = 16'384;
  if (!error.starts_with(kWord)) return std::nullopt;
  error.remove_prefix(kWord.size());
  const std::size_t space = error.find(' ');
  const auto slot = number(error.substr(0, space));
  if (!slot || *slot >= kSlots || space == std::string_view::npos) return std::nullopt;
  return std::string(error.substr(space + 1));
}

/// Returns true if the request is invalid and `error` is the error that it should get.
bool is_due(const TicketRequest& request, std::string_view error) {
  return request.invalid() && error.starts_with("ERR ") &&
         error.starts_with("ERR unknown command ") == request.unsupported;
}

Answer refusal(const TicketRequest& request, const RedisReply& received) {
  constexpr std::array<std::string_view, 4> kDefinite = {"CLUSTERDOWN ", "TRYAGAIN ", "NOSPACE ",
                                                         "ERR max number of clients reached"};
  Answer answer;
  answer.redirect = moved_to(received.text);
  if (answer.redirect) return answer;
  const bool definite =
      is_due(request, received.text) || std::ranges::any_of(kDefinite, [&](std::string_view begin) {
        return received.text.starts_with(begin);
      });
  if (!definite && (request.invalid() || !received.text.starts_with("UNKNOWN "))) {
    answer.reply = malformed(received);
  } else {
    answer.reply.type = definite ? EventType::kFail : EventType::kInfo;
    answer.reply.error = received.text;
  }
  return answer;
}

std::string auth_command(const std::string& token) {
  return client::redis_command({"AUTH", token});
}

std::string command_for(const TicketRequest& request, const Address& /*node*/,
                       const std::string& /*token*/) {
  if (request.unsupported) return client::redis_command({"NOWHERE"});
  std::vector<std::string> words = {request.function == Function::kTake ? "TICKET" : "TICKET.GET"};
  ENSURE(!request.sequence.empty() ||
         (words.front() == "TICKET" && request.count == 1 && request.key.empty()));
  if (!request.sequence.empty()) words.push_back(request.sequence);
  if (request.count != 1) words.insert(words.end(), {"COUNT", std::to_string(request.count)});
  if (!request.key.empty()) words.insert(words.end(), {"IDEMPOTENT", request.key});
  return client::redis_command(words);
}

client::Parsed take_reply(const TicketRequest& request, std::string_view& input, Answer& answer) {
  RedisReply received;
  const client::Parsed parsed = client::take_redis_reply(input, received);
  if (parsed != client::Parsed::kWhole) return parsed;
  if (received.type == '-') {
    answer = refusal(request, received);
  } else {
    answer.reply = request.invalid()                     ? malformed(received)
                   : request.function == Function::kTake ? taken(request, received)
                                                         : read(received);
  }
  return parsed;
}

}  // namespace

const Protocol kRedis = {auth_command, command_for, take_reply, true};

}  // namespace ticketd::jepsen
