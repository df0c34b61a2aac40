#include "jepsen/timestamp/protocols.h"

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::jepsen::timestamp {

namespace {

/// JavaScript would round larger numbers.
constexpr std::uint64_t kExactMax = (std::uint64_t{1} << 53) - 1;

/// `text` is "42", or "40-42" for a request with a count. Returns false if it is malformed.
bool read_timestamps(std::string_view text, Step& step) {
  const auto taken = client::parse_tickets(text);
  if (!taken || taken->last > kExactMax || taken->is_range != (step.count != 1) ||
      std::cmp_not_equal(taken->last - taken->first + 1, step.count)) {
    return false;
  }
  step.type = EventType::kOk;
  step.number = static_cast<std::int64_t>(taken->first);
  return true;
}

/// Returns the integer, or the two integers of an array, in the notation of HTTP. Otherwise "".
std::string timestamps_in(const client::RedisReply& reply) {
  if (reply.type == ':') return std::string(reply.text);
  if (reply.type != '*' || reply.elements != 2) return "";
  client::RedisReply first, last;
  std::string_view elements = reply.text;
  take_redis_reply(elements, first);
  take_redis_reply(elements, last);
  return first.type == ':' && last.type == ':' ? formatted("{}-{}", first.text, last.text) : "";
}

Status refused(Step& step, std::string_view error) {
  step.type = EventType::kFail;
  step.error = error.contains("needs a newer log format") ? kTooOld : error;
  return {};
}

bool says_behind(std::string_view message, const Step& step) {
  return step.highest != kMissing && message.contains("are behind your application");
}

}  // namespace

HttpCall http_request(const Step& step) {
  std::string query;
  if (step.count != 1) query += formatted("&count={}", step.count);
  if (step.highest != kMissing) query += formatted("&highest={}", step.highest);
  if (!query.empty()) query.front() = '?';
  return {.method = "POST", .target = "/timestamp" + query};
}

std::string redis_request(const Step& step) {
  std::vector<std::string> words = {"TICKET.TIMESTAMP"};
  if (step.count != 1) words.insert(words.end(), {"COUNT", std::to_string(step.count)});
  if (step.highest != kMissing)
    words.insert(words.end(), {"HIGHEST", std::to_string(step.highest)});
  return client::redis_command(words);
}

Status interpret(const client::HttpAnswer& answer, Step& step) {
  const unsigned status = answer.status;
  if (status == 200 && read_timestamps(answer.body, step)) return {};
  if (status == 404) return refused(step, kTooOld);
  if (status == 409 && says_behind(answer.body, step)) return refused(step, kBehind);
  if (status == 408 || status == 503) return refused(step, formatted("{} {}", status, answer.body));
  return Error{formatted("status {} with the body {}", status, check_detail::quoted(answer.body))};
}

Status interpret(const client::RedisReply& reply, Step& step) {
  const std::string_view error = reply.type == '-' ? reply.text : "";
  if (read_timestamps(timestamps_in(reply), step)) return {};
  if (error.starts_with("ERR unknown command ")) return refused(step, kTooOld);
  if (error.starts_with("CONFLICT ") && says_behind(error, step)) return refused(step, kBehind);
  if (error.starts_with("CLUSTERDOWN ") || error.starts_with("TRYAGAIN ") ||
      error.starts_with("ERR max number of clients reached")) {
    return refused(step, error);
  }
  return Error{"the reply " + check_detail::quoted(reply.type + std::string(reply.text))};
}

}  // namespace ticketd::jepsen::timestamp
