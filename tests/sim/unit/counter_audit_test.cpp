// Tests that the checks of the counter accept correct histories, and reject wrong ones.
#include "tests/sim/counter/counter_audit.h"

#include <doctest/doctest.h>

#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

/// Clients have sent the amounts 1, 2 and 5. The first two are committed.
struct CounterHistory {
  CounterHistory() {
    for (const std::uint64_t amount : {1U, 2U, 5U}) audit.sent(amount);
    audit.committed(1);
    audit.committed(2);
  }
  CounterAudit audit;
};

TEST_CASE_FIXTURE(CounterHistory, "an addition must be answered with the count after it") {
  CHECK_NOTHROW(audit.addition_answered(2, std::uint64_t{3}));
  CHECK_THROWS_AS(audit.addition_answered(1, std::uint64_t{3}), Violation);
  CHECK_THROWS_AS(audit.addition_answered(5, std::uint64_t{8}), Violation);
}

TEST_CASE_FIXTURE(CounterHistory, "a refused addition must not be in the log") {
  CHECK_THROWS_AS(audit.addition_answered(2, services::Refusal{}), Violation);
  audit.addition_answered(5, services::Refusal{});
  CHECK_THROWS_AS(audit.committed(5), Violation);
}

TEST_CASE_FIXTURE(CounterHistory,
                  "the log may hold an addition only once, and only if it was sent") {
  audit.addition_answered(5, services::Unknown{});
  CHECK_NOTHROW(audit.committed(5));
  CHECK_THROWS_AS(audit.committed(5), Violation);
  CHECK_THROWS_AS(audit.committed(6), Violation);
}

TEST_CASE_FIXTURE(CounterHistory, "a read of the counter must see a current, committed value") {
  CHECK_NOTHROW(audit.read_answered(1, 1));
  CHECK_NOTHROW(audit.read_answered(1, 3));
  CHECK_THROWS_AS(audit.read_answered(3, 1), Violation);
  CHECK_THROWS_AS(audit.read_answered(1, 8), Violation);
}

}  // namespace
}  // namespace ticketd::sim
