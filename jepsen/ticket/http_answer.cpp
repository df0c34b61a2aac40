// Ticket requests over HTTP (docs/reference/http.md).
#include <algorithm>
#include <array>
#include <limits>

#include "base/check.h"
#include "base/text/format.h"
#include "base/text/percent.h"
#include "cli/protocol_clients/http.h"
#include "jepsen/ticket/protocol.h"

namespace ticketd::jepsen {

namespace {

/// HTTP needs no separate authentication step, because each request carries the token.
std::string authentication(const std::string& /*token*/) { return {}; }

std::string request_to(const TicketRequest& request, const Address& node,
                       const std::string& token) {
  const bool take = request.function == Function::kTake;
  ENSURE(take || !request.sequence.empty());
  std::string target = request.unsupported ? "/nowhere/" : "/";
  if (!request.sequence.empty()) target += "seq/" + component_encoded(request.sequence);
  if (take && request.count != 1) target += formatted("?count={}", request.count);
  const std::string host = to_string(node);
  const std::string key = request.key.empty() ? "" : "Idempotency-Key: " + request.key + "\r\n";
  return to_string(client::HttpRequest{.method = take ? "POST" : "GET",
                                       .target = target,
                                       .host = host,
                                       .token = token,
                                       .headers = key});
}

Reply malformed(const client::HttpAnswer& answer) {
  Reply reply;
  reply.malformed = true;
  reply.error =
      formatted("status {} with the body {}", answer.status, check_detail::quoted(answer.body));
  return reply;
}

Reply taken(const TicketRequest& request, const client::HttpAnswer& answer) {
  const auto tickets = client::parse_tickets(answer.body);
  if (!tickets || tickets->last > kNumberMax || tickets->is_range != (request.count != 1)) {
    return malformed(answer);
  }
  Reply reply;
  reply.type = EventType::kOk;
  reply.begin = tickets->first;
  reply.end = tickets->last + 1;
  return reply;
}

/// The body is a number such as "41", or "-1" if none has been issued.
Reply read(const client::HttpAnswer& answer) {
  Reply reply;
  reply.type = EventType::kOk;
  if (answer.body == "-1") return reply;
  const auto last = whole_number<std::uint64_t>(answer.body);
  if (!last || *last > kNumberMax) return malformed(answer);
  reply.end = *last + 1;
  return reply;
}

Reply meaning(const TicketRequest& request, const client::HttpAnswer& answer) {
  constexpr std::array kDefinite = {408U, 503U, 507U};
  const unsigned due = request.unsupported ? 404 : request.invalid() ? 400 : 200;
  if (answer.is_chunked) return malformed(answer);
  if (due == 200 && answer.status == due) {
    return request.function == Function::kTake ? taken(request, answer) : read(answer);
  }
  const bool definite =
      answer.status == due || std::ranges::find(kDefinite, answer.status) != kDefinite.end();
  if (!definite && (answer.status != 504 || due != 200)) return malformed(answer);
  Reply reply;
  reply.type = definite ? EventType::kFail : EventType::kInfo;
  reply.error = std::to_string(answer.status);
  if (!answer.body.empty()) reply.error.append(" ").append(answer.body);
  return reply;
}

client::Parsed take_answer(const TicketRequest& request, std::string_view& input, Answer& answer) {
  constexpr std::array kRedirects = {301U, 307U, 308U};
  client::HttpAnswer response;
  const client::Parsed parsed = client::take_http_answer(input, response);
  if (parsed != client::Parsed::kWhole) return parsed;
  answer.close = response.close;
  if (std::ranges::find(kRedirects, response.status) != kRedirects.end()) {
    answer.redirect = response.redirect;
  } else {
    answer.reply = meaning(request, response);
  }
  return parsed;
}

}  // namespace

// Pipelined requests may take effect in any order.
const Protocol kHttp = {authentication, request_to, take_answer, false};

}  // namespace ticketd::jepsen
