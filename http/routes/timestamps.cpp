#include "http/routes/timestamps.h"

#include <cstddef>
#include <variant>

#include "http/exchange.h"
#include "http/routes/ticket_answers.h"
#include "http/routes/tickets.h"
#include "services/ticket/answers.h"

namespace ticketd::http {

namespace {

constexpr Signature kOfTimestamps{.names = ticket_parameters::kOfTake, .is_strict = true};

/// Each pending timestamp reserves this much of io::Limits::output_bytes. So a connection has at
/// most about 5,000 pending, which delay other clients by 5 ms.
constexpr std::size_t kBytesPerTimestamp = 64;

[[gnu::noinline]] void send_timestamps(const Reply& reply, Shape shape,
                                       const timestamp::Answer& answer) {
  if (const auto* taken = std::get_if<timestamp::Taken>(&answer)) {
    return reply.send(done(shape, {taken->first, taken->count}));
  }
  const auto& refusal = std::get<services::Refusal>(answer);
  reply.send(not_done(refusal), ticket::outcome_of(refusal));
}

void take_timestamps(timestamp::Api& service, const Exchange& exchange) {
  if (const auto refusal =
          exchange.refuse(access::Permission::kTake, {.name = "", .is_prefix = true})) {
    return exchange.answer(*refusal, &metrics::kTimestamp);
  }
  Parameters given(exchange.request(), kOfTimestamps);
  timestamp::Request take;
  const Shape shape =
      read_take(exchange.request(), given, timestamp::kCountMax, take.count, take.highest);
  if (exchange.request().idempotency_keys != 0) {
    given.fail(
        "remove the header Idempotency-Key: a retry gets a new timestamp, and is always safe");
  }
  if (given.refusal()) return exchange.answer(*given.refusal(), &metrics::kTimestamp);

  const Reply reply = exchange.later(&metrics::kTimestamp, take.count * kBytesPerTimestamp);
  if (shape != Shape::kNumber) {
    return service.take(take, [reply, shape](const timestamp::Answer& answer) {
      send_timestamps(reply, shape, answer);
    });
  }
  // The most frequent request. std::function stores a callback of this size without an allocation.
  const auto answered = [reply](const timestamp::Answer& answer) {
    const auto* taken = std::get_if<timestamp::Taken>(&answer);
    if (taken != nullptr) return reply.send_number(taken->first);
    send_timestamps(reply, Shape::kNumber, answer);
  };
  static_assert(sizeof answered <= 16);
  service.take(take, answered);
}

}  // namespace

Route timestamp_route(timestamp::Api& service) {
  return {.path = "/timestamp",
          .method = Method::kPost,
          .answer = [&service](const Exchange& exchange) { take_timestamps(service, exchange); },
          .needs = access::Permission::kTake,
          .has_names_in_parameters = true,  // the handler asks for all names
          .counted = &metrics::kTimestamp,
          .operations = {&metrics::kTimestamp}};
}

}  // namespace ticketd::http
