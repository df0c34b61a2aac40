#include <variant>

#include "redis/counters/counter_commands.h"
#include "redis/counters/counter_guard.h"
#include "redis/replies/replies.h"

namespace ticketd::redis {

void reply_done(Shape shape, const ticket::Done& done, ReplyWriter& reply) {
  switch (shape) {
    case Shape::kSimple:
      return reply.simple_number(done.first);
    case Shape::kNumber:
      return reply.number(done.first);
    case Shape::kRange:
      reply.array(2);
      reply.number(done.first);
      return reply.number(done.first + (done.count - 1));
    case Shape::kLastTaken:
      return reply.number(done.first + (done.count - 1));
    default:
      const ticket::Answer answer = done;
      return reply_answers(shape, {&answer, 1}, reply);
  }
}

void reply_run(Shape shape, ticket::Done done, std::uint32_t times, ReplyWriter& reply) {
  for (std::uint32_t i = 0; i < done.times; ++i) {
    reply_done(shape, done, reply);
    done.first += done.count;
  }
  for (std::uint32_t i = done.times; i < times; ++i) {
    reply.error(error_text({services::Reason::kOverflow, std::string(ticket::kUsedUp)}));
  }
}

std::string error_text(const services::Refusal& refusal) {
  const bool is_locked = refusal.message.starts_with(CounterGuard::kRefusal);
  const Verdict verdict = is_locked ? Verdict::kLockHeld : verdict_of(refusal);
  if (verdict == Verdict::kNoLeader) return std::string(kNoLeader);
  const bool is_set = verdict == Verdict::kSequenceAhead;
  return error_text(verdict,
                    (is_set ? "SET must move a counter forward, but " : "") + refusal.message);
}

std::string error_text(const services::Unknown& unknown, bool for_counters) {
  const char* advice = for_counters ? "A retry may leave a gap, but never repeats a number."
                                    : "A retry never repeats a number, but may leave a gap unless "
                                      "it has the same IDEMPOTENT token.";
  return error_text(Verdict::kOutcomeUnknown, text_of(unknown, advice));
}

/// A redirect must name the slot of the client's key, even though the leader owns all slots. A
/// client updates its routing table only for that slot. With the wrong slot, it would keep sending
/// the key to this node.
void reply_failure(const ticket::Answer& failure, Shape shape, std::string_view key,
                   ReplyWriter& reply) {
  if (const auto* unknown = std::get_if<services::Unknown>(&failure)) {
    return reply.error(error_text(*unknown, is_for_counters(shape)));
  }
  const auto& refusal = std::get<services::Refusal>(failure);
  if (!refusal.leader) return reply.error(error_text(refusal));
  reply_elsewhere(services::LeaderThere{*refusal.leader}, key_slot(key), reply);
}

void reply_answers(Shape shape, std::span<const ticket::Answer> answers, ReplyWriter& reply) {
  if (is_for_counters(shape)) {
    return reply.value(counter_value(shape, answers));
  }
  if (shape == Shape::kLastOfEach) {
    reply.array(answers.size());
  }
  for (const ticket::Answer& answer : answers) {
    const auto& last = std::get<ticket::Done>(answer);
    last.count > 0 ? reply.number(last.first) : reply.integer(-1);
  }
}

void reply_elsewhere(const services::Leader& leader, std::uint16_t slot, ReplyWriter& reply) {
  const auto* there = std::get_if<services::LeaderThere>(&leader);
  if (there == nullptr) {
    return reply.error(kNoLeader);
  }
  const auto address = parse_address(there->addresses.of("redis"));
  if (!address) {
    return reply.error("CLUSTERDOWN The Raft leader runs without --redis-port");
  }
  reply.error(moved_text(slot, *address));
}

}  // namespace ticketd::redis
