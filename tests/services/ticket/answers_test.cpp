#include "services/ticket/answers.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

namespace ticketd::ticket {
namespace {

using Verdict = Outcome::Result;

TEST_CASE("each outcome of a request is converted to the matching answer") {
  const auto done = to_answer(Outcome{Verdict::kDone, 5, 3, true});
  REQUIRE(std::holds_alternative<Done>(done));
  CHECK(std::get<Done>(done).first == 5);
  CHECK(std::get<Done>(done).count == 3);
  CHECK(std::get<Done>(done).replayed);
  const std::vector<std::pair<Verdict, Reason>> refusals{{Verdict::kOverflow, Reason::kOverflow},
                                                         {Verdict::kBehind, Reason::kBehind},
                                                         {Verdict::kKeyReused, Reason::kKeyReused},
                                                         {Verdict::kKeysFull, Reason::kKeysFull}};
  for (const auto& [result, why] : refusals) {
    const auto answer = to_answer(Outcome{result, 41, 0, true});
    REQUIRE(std::holds_alternative<Refusal>(answer));
    CHECK(std::get<Refusal>(answer).why == why);
    CHECK(std::get<Refusal>(answer).replayed);
    CHECK_FALSE(std::get<Refusal>(answer).message.empty());
  }
  const auto behind = to_answer(Outcome{Verdict::kBehind, 41, 0, false});
  CHECK(std::get<Refusal>(behind).message.contains("41"));
}

}  // namespace
}  // namespace ticketd::ticket
