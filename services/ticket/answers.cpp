#include "services/ticket/answers.h"

#include <cstdint>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "services/verdict.h"

namespace ticketd::ticket {

std::string behind_text(std::uint64_t next) {
  return formatted(
      "the sequence is behind your application: its next number, {}, is not above your highest. "
      "Check that this is the right cluster, and that it has not lost its data. Then move the "
      "sequence to the largest number that any client holds: PUT that number to the sequence's "
      "URL, or run `ticketd import FILE`",
      next);
}

std::string empty_table_advice(std::uint64_t highest) {
  return highest == 0 ? ". If your table is empty, send an empty highest instead of 0" : "";
}

Answer to_answer(const Outcome& outcome) {
  using Result = Outcome::Result;
  const auto refused = [&](Reason why, std::string message) {
    return Refusal{why, std::move(message), outcome.replayed};
  };
  switch (outcome.result) {
    case Result::kDone:
      return Done{outcome.first, outcome.count, outcome.replayed};
    case Result::kOverflow:
      return refused(Reason::kOverflow, std::string(kUsedUp));
    case Result::kBehind:
      // If the sequence was lost in a recovery, its last number is unknown. In that case `first` is
      // the highest number that the sequence may have issued.
      return refused(Reason::kBehind,
                     formatted("the sequence is already at {}, and cannot go back", outcome.first));
    case Result::kSequenceBehind:
      return refused(Reason::kSequenceBehind, behind_text(outcome.first));
    case Result::kKeyReused:
      return refused(
          Reason::kKeyReused,
          "this idempotency key was already used for a different request; nothing was done");
    case Result::kKeysFull:
      return refused(Reason::kKeysFull,
                     "the table of idempotency keys is full; nothing was done. Try again later, "
                     "or raise --idempotency-keys. Send keys only where gaps matter");
  }
  UNREACHABLE("unknown result");
}

Answer to_answer(std::span<const Outcome> run) {
  ENSURE(!run.empty());
  const Outcome& first = run.front();
  if (first.result != Outcome::Result::kDone) return to_answer(first);
  std::uint32_t times = 1;
  while (times < run.size() && run[times].result == Outcome::Result::kDone) ++times;
  return Done{first.first, first.count, first.replayed, times};
}

Answer answer_at(const GroupAnswer& group, std::size_t index) {
  if (const auto* each = std::get_if<std::vector<Answer>>(&group)) return each->at(index);
  if (const auto* not_done = std::get_if<Refusal>(&group)) return *not_done;
  return std::get<Unknown>(group);
}

// --- For metrics ---------------------------------------------------------------------------------

metrics::Outcome outcome_of(const Refusal& answer) {
  if (answer.leader) return metrics::Outcome::kRedirected;
  const bool is_temporary = row_of(verdict_of(answer)).may_retry;
  return is_temporary ? metrics::Outcome::kNotDone : metrics::Outcome::kRefused;
}

metrics::Outcome outcome_of(const Answer& answer) {
  if (const auto* done = std::get_if<Done>(&answer)) {
    return done->replayed ? metrics::Outcome::kReplayed : metrics::Outcome::kDone;
  }
  const auto* not_done = std::get_if<Refusal>(&answer);
  return not_done == nullptr ? metrics::Outcome::kUnknown : outcome_of(*not_done);
}

metrics::Outcome outcome_of(const QueryAnswer& answer) {
  const auto* not_done = std::get_if<Refusal>(&answer);
  return not_done == nullptr ? metrics::Outcome::kDone : outcome_of(*not_done);
}

}  // namespace ticketd::ticket
