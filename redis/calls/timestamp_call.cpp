// TICKET.TIMESTAMP. Every node serves it, so it never gets a redirect.
#include <memory>
#include <variant>

#include "redis/calls/calls.h"
#include "redis/connection.h"
#include "redis/replies/replies.h"
#include "redis/server.h"
#include "services/ticket/answers.h"
#include "services/timestamp/request.h"

namespace ticketd::redis {

namespace {

/// Is ordered like a read, so that the calls of a pipeline wait together. The service keeps their
/// order.
///
/// Reserves the bytes of one reply for each timestamp. So io::Limits::output_bytes lets a
/// connection have at most about 5,000 pending, which delay other clients by 5 ms.
class TimestampCall final : public Call {
 public:
  TimestampCall(const timestamp::Request& request, Shape shape)
      : Call(Order::kRead, &metrics::kTimestamp, request.count * kReplyBytes),
        request_(request),
        shape_(shape) {}

  void start(Connection& connection) override {
    connection.server().timestamps().take(
        request_,
        [this, &connection](const timestamp::Answer& answer) { on_answer(connection, answer); });
  }

 private:
  void on_answer(Connection& connection, const timestamp::Answer& answer) {
    if (const auto* taken = std::get_if<timestamp::Taken>(&answer)) {
      return connection.answer(*this, metrics::Outcome::kDone, [&](ReplyWriter& reply) {
        reply_done(shape_, {taken->first, taken->count}, reply);
      });
    }
    const auto& refusal = std::get<services::Refusal>(answer);
    connection.answer(*this, ticket::outcome_of(refusal),
                      [&](ReplyWriter& reply) { reply.error(error_text(refusal)); });
  }

  const timestamp::Request request_;
  const Shape shape_;
};

}  // namespace

ParsedCall take_timestamp(Arguments arguments, access::Principal& /*principal*/) {
  ticket::Request take;
  Shape shape = Shape::kNumber;
  if (auto valid = read_take_options(arguments.subspan(1), timestamp::kCountMax, take, shape);
      !valid) {
    return valid.error();
  }
  if (!take.key.empty()) {
    return Error{"ERR remove IDEMPOTENT: a retry gets a new timestamp, and is always safe"};
  }
  return std::unique_ptr<Call>(
      std::make_unique<TimestampCall>(timestamp::Request{take.value, take.highest}, shape));
}

}  // namespace ticketd::redis
