// Converts the outcomes of a log entry to answers for clients.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "base/metrics/requests.h"
#include "services/ticket/records.h"
#include "services/ticket/request.h"

namespace ticketd::ticket {

/// Returns the message for a take whose first number, `next`, is not above its highest.
std::string behind_text(std::uint64_t next);
/// Returns the text to append to behind_text(). It is empty unless `highest` is 0: a caller with
/// any other number has rows, and would repeat their ids if it sent no highest.
std::string empty_table_advice(std::uint64_t highest);

Answer to_answer(const Outcome& outcome);
/// Combines the outcomes of several identical requests (Request::times) into one answer.
Answer to_answer(std::span<const Outcome> run);
/// Returns the answer to one request of a group.
Answer answer_at(const GroupAnswer& group, std::size_t index);

/// Returns the metrics category of an answer, which is the same for all protocols.
metrics::Outcome outcome_of(const Refusal& answer);
metrics::Outcome outcome_of(const Answer& answer);
metrics::Outcome outcome_of(const QueryAnswer& answer);

}  // namespace ticketd::ticket
