#include "redis/refusals.h"

#include <cstddef>

namespace ticketd::redis {

std::string error_text(Verdict verdict, std::string_view message) {
  return std::string(row_of(verdict).redis_prefix) + " " + std::string(message) + " [" +
         std::string(name_of(verdict)) + "]";
}

namespace {

/// Follows the rule of docs/errors.md.
Verdict verdict_in(std::string_view reply) {
  if (const std::size_t bracket = reply.rfind(" ["); bracket != std::string_view::npos) {
    const std::string_view ending = reply.substr(bracket + 2);
    for (const services::VerdictRow& row : services::refusal_rows()) {
      // Brackets in the middle of a message come from the client.
      const std::string_view rest = row.verdict == Verdict::kDateOutOfOrder ? "] " : "]\r";
      if (ending.starts_with(row.name) && ending.substr(row.name.size()).starts_with(rest)) {
        return row.verdict;
      }
    }
  }
  if (reply.starts_with("-WRONGPASS ")) return Verdict::kWrongToken;
  if (reply.starts_with("-ERR max number of clients")) return Verdict::kTooManyConnections;
  for (const Verdict verdict : {Verdict::kNoLeader, Verdict::kBusy, Verdict::kOutcomeUnknown}) {
    if (reply.substr(1).starts_with(row_of(verdict).redis_prefix)) return verdict;
  }
  return Verdict::kInvalidRequest;
}

}  // namespace

void count_if_refusal(std::string_view reply, metrics::Requests& requests, std::uint32_t times) {
  if (!reply.starts_with('-')) return;
  // Clients follow a redirect or send the script, and then their request succeeds.
  for (const std::string_view code : {"-MOVED ", "-READONLY ", "-NOSCRIPT "}) {
    if (reply.starts_with(code)) return;
  }
  requests.refused(name_of(verdict_in(reply)), times);
}

}  // namespace ticketd::redis
