#include "tests/sim/counter/counter_audit.h"

#include <variant>

#include "tests/sim/violation.h"

namespace ticketd::sim {

void CounterAudit::committed(std::uint64_t amount) {
  const auto found = additions_.find(amount);
  require(found != additions_.end(), "the log adds ", amount, ", but no client asked for that");
  Addition& addition = found->second;
  require(!addition.is_refused, "the log adds ", amount, ", but that addition was refused");
  require(!addition.count, "the log adds ", amount, " a second time");
  addition.count = count() + amount;
  counts_.insert(*addition.count);
}

void CounterAudit::addition_answered(std::uint64_t amount,
                                     const services::Answer<std::uint64_t>& answer) {
  Addition& addition = additions_.at(amount);
  if (const auto* seen = std::get_if<std::uint64_t>(&answer)) {
    require(addition.count.has_value(), "adding ", amount, " succeeded, but is not committed");
    require(*seen == *addition.count, "adding ", amount, " returned ", *seen, ", expected ",
            *addition.count);
  } else if (std::holds_alternative<services::Refusal>(answer)) {
    require(!addition.count, "adding ", amount, " was refused, but is committed");
    addition.is_refused = true;
  }
}

void CounterAudit::read_answered(std::uint64_t earliest, std::uint64_t seen) const {
  require(counts_.contains(seen), "a client reads ", seen,
          ", but the counter never had that value");
  require(seen >= earliest, "a client reads ", seen, ", but the counter had reached ", earliest,
          " before the request");
}

}  // namespace ticketd::sim
