#include "cli/load/reply.h"

#include <algorithm>
#include <optional>

#include "cli/load/request.h"
#include "cli/protocol_clients/http.h"
#include "cli/protocol_clients/redis.h"
#include "cli/protocol_clients/zookeeper.h"

namespace ticketd::load {
namespace {

using client::Parsed;

bool take_tickets(const Work& work, std::uint64_t first, std::uint64_t last, Reply& reply) {
  reply.has_tickets = true;
  reply.first = first;
  reply.last = last;
  return first <= last && last - first == std::max<std::uint64_t>(work.count, 1) - 1;
}

/// Call this for each number of a reply. The format of a series may put any text around a number.
/// Numbers with only digits must increase, but may skip, because the format may end in digits.
bool take_series_number(std::string_view text, Reply& reply) {
  const auto number = whole_number<std::uint64_t>(text);
  if (!number) return std::ranges::any_of(text, [](char c) { return c >= '0' && c <= '9'; });
  if (reply.has_tickets && *number <= reply.last) return false;
  if (!reply.has_tickets) reply.first = *number;
  reply.has_tickets = true;
  reply.last = *number;
  return true;
}

Outcome outcome_of(bool is_expected) { return is_expected ? Outcome::kDone : Outcome::kUnexpected; }

// --- HTTP ----------------------------------------------------------------------------------------

/// Removes white space and `token` from the front of `json`. Returns false if the token is missing.
bool skip_token(std::string_view& json, std::string_view token) {
  while (json.starts_with(' ') || json.starts_with('\n')) json.remove_prefix(1);
  if (!json.starts_with(token)) return false;
  json.remove_prefix(token.size());
  return true;
}

/// Reads {"numbers":[...]} in place. A general parser would slow down the benchmark.
bool read_json_batch(const Work& work, std::string_view json, Reply& reply) {
  if (!skip_token(json, "{") || !skip_token(json, R"("numbers":)")) return false;
  for (std::uint64_t i = 0; i < work.batch; ++i) {
    if (!skip_token(json, i == 0 ? "[" : ",") || !skip_token(json, "\"")) return false;
    std::size_t end = 0;
    while (end < json.size() && json[end] != '"') end += json[end] == '\\' ? 2U : 1U;
    if (end >= json.size() || !take_series_number(json.substr(0, end), reply)) return false;
    json.remove_prefix(end + 1);
  }
  return skip_token(json, "]");
}

Outcome outcome_of_http(const Work& work, const client::HttpAnswer& answer, Reply& reply) {
  if (answer.status >= 400) {
    if (answer.status == 504) return Outcome::kUnknown;
    const bool has_no_leader = answer.status == 503 && answer.reason == "Leader unavailable";
    return has_no_leader ? Outcome::kNoLeader : Outcome::kRefused;
  }
  if (answer.status >= 300) {
    constexpr std::array kRedirects{301U, 302U, 307U, 308U};
    reply.leader = answer.redirect;
    const bool redirects =
        std::ranges::contains(kRedirects, answer.status) && !reply.leader.empty();
    return redirects ? Outcome::kMoved : Outcome::kUnexpected;
  }
  if (!work.takes_tickets()) {
    return outcome_of(answer.body.contains(work.expect));
  }
  if (answer.is_replayed) return Outcome::kUnexpected;
  if (work.batch != 0) return outcome_of(read_json_batch(work, answer.body, reply));
  if (!work.series.empty()) return outcome_of(take_series_number(answer.body, reply));
  const auto tickets = client::parse_tickets(answer.body);
  return outcome_of(tickets && tickets->is_range == (work.count != 0) &&
                    take_tickets(work, tickets->first, tickets->last, reply));
}

/// Like take_http_answer(). Successive tickets usually have the same head, so it is parsed once.
Parsed take_repeated_answer(std::string_view& input, client::HttpAnswer& answer) {
  thread_local std::string head;
  thread_local std::size_t bytes = 0;  // of that head and its body
  if (!head.empty() && input.size() >= bytes && input.starts_with(head)) {
    answer.status = 200;
    answer.body = input.substr(head.size(), bytes - head.size());
    input.remove_prefix(bytes);
    return Parsed::kWhole;
  }
  const std::string_view all = input;
  const Parsed parsed = take_http_answer(input, answer);
  if (parsed == Parsed::kWhole && answer.status == 200 && !answer.is_chunked && !answer.close &&
      !answer.is_replayed) {
    bytes = all.size() - input.size();
    head = all.substr(0, bytes - answer.body.size());
  }
  return parsed;
}

Parsed take_http(const Work& work, std::string_view& input, Reply& reply) {
  client::HttpAnswer answer;
  const Parsed parsed = take_repeated_answer(input, answer);
  if (parsed == Parsed::kWhole) {
    reply.body = answer.body;
    reply.joined = answer.joined;
    reply.close = answer.close;
    reply.outcome = outcome_of_http(work, answer, reply);
  }
  return parsed;
}

// --- Redis protocol ------------------------------------------------------------------------------

/// Determines the outcome from the first word of a Redis error.
Outcome outcome_of_error(std::string_view text, Reply& reply) {
  const std::string_view code = text.substr(0, text.find(' '));
  if (code == "MOVED" || code == "ASK") {
    const std::string_view rest = text.substr(std::min(text.size(), code.size() + 1));
    reply.leader = rest.substr(rest.find(' ') + 1);
    return Outcome::kMoved;
  }
  if (code == "CLUSTERDOWN") return Outcome::kNoLeader;
  return code == "UNKNOWN" ? Outcome::kUnknown : Outcome::kRefused;
}

bool read_redis_batch(const Work& work, std::string_view elements, Reply& reply) {
  for (std::uint64_t i = 0; i < work.batch; ++i) {
    client::RedisReply number;
    if (take_redis_reply(elements, number) != Parsed::kWhole || number.type != '$' ||
        !take_series_number(number.text, reply)) {
      return false;
    }
  }
  return elements.empty();
}

/// Reads the tickets in a reply. The reply is a single number, or the array [first, last] if the
/// request had a COUNT.
bool read_tickets(const Work& work, const client::RedisReply& said, Reply& reply) {
  if (work.batch != 0) return said.type == '*' && read_redis_batch(work, said.text, reply);
  if (!work.series.empty()) return said.type == '$' && take_series_number(said.text, reply);
  if (work.count == 0) {
    const auto ticket = whole_number<std::uint64_t>(said.text);
    return ticket && take_tickets(work, *ticket, *ticket, reply);
  }
  std::string_view elements = said.text;
  client::RedisReply low, high;
  if (said.elements != 2 || take_redis_reply(elements, low) != Parsed::kWhole ||
      take_redis_reply(elements, high) != Parsed::kWhole) {
    return false;
  }
  const auto first = whole_number<std::uint64_t>(low.text);
  const auto last = whole_number<std::uint64_t>(high.text);
  return first && last && take_tickets(work, *first, *last, reply);
}

Parsed take_redis(const Work& work, std::string_view& input, Reply& reply) {
  const std::string_view begin = input;
  client::RedisReply said;
  const Parsed parsed = take_redis_reply(input, said);
  if (parsed != Parsed::kWhole) return parsed;
  reply.body = begin.substr(0, begin.size() - input.size());
  if (said.type == '-') {
    reply.outcome = outcome_of_error(said.text, reply);
  } else if (work.takes_tickets()) {
    reply.outcome = outcome_of(read_tickets(work, said, reply));
  } else {
    reply.outcome = outcome_of(reply.body.contains(work.expect));
  }
  return parsed;
}

// --- ZooKeeper's protocol ------------------------------------------------------------------------

/// All requests can have the same xid, because replies arrive in order.
Parsed take_zookeeper(std::string_view& input, Reply& reply) {
  std::string_view frame;
  const Parsed parsed = client::take_frame(input, frame);
  if (parsed != Parsed::kWhole) return parsed;
  const auto header = client::read_header(frame);
  if (!header) return Parsed::kMalformed;
  reply.body = frame;
  const bool is_answer = header->xid == kZookeeperXid;
  const auto response = is_answer ? std::nullopt : client::read_connect_response(frame);
  const bool is_done = is_answer ? header->code == client::kOk : response && !response->is_expired;
  reply.outcome = is_done ? Outcome::kDone : Outcome::kRefused;
  return parsed;
}

}  // namespace

Parsed parse_reply(const Work& work, std::string_view input, Reply& reply) {
  reply = {};
  std::string_view rest = input;
  Parsed parsed = Parsed::kMalformed;
  switch (work.protocol) {
    case Protocol::kHttp:
      parsed = take_http(work, rest, reply);
      break;
    case Protocol::kRedis:
      parsed = take_redis(work, rest, reply);
      break;
    case Protocol::kZookeeper:
      parsed = take_zookeeper(rest, reply);
      break;
  }
  reply.bytes = input.size() - rest.size();
  reply.text =
      work.protocol == Protocol::kZookeeper ? "a ZooKeeper error" : input.substr(0, reply.bytes);
  const bool is_too_long = parsed == Parsed::kNeedMore && input.size() >= kReplyBytesMax;
  return is_too_long ? Parsed::kMalformed : parsed;
}

}  // namespace ticketd::load
