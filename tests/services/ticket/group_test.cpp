#include <doctest/doctest.h>

#include <optional>
#include <utility>
#include <vector>

#include "services/ticket/batching.h"

namespace ticketd::ticket {
namespace {

struct Three {
  Three() {
    std::vector<Request> requests(3);
    requests[1].times = 5;
    CHECK(count(requests) == 7);
    waiters = wait_for_group(requests, raft::Time(9),
                             [this](GroupAnswer all) { answer = std::move(all); });
    REQUIRE(waiters.size() == 3);
    CHECK(waiters[1].times == 5);
    CHECK(waiters[2].deadline == raft::Time(9));
  }
  void answer_all(const Answer& each) {
    for (const Waiter& waiter : waiters) waiter.done(each);
  }
  Waiters waiters;
  std::optional<GroupAnswer> answer;
};

TEST_CASE("an atomic group is answered only once all of its requests have an answer") {
  Three three;
  three.waiters[2].done(Done{.first = 3});
  three.waiters[0].done(Refusal{Reason::kOverflow, "words"});
  CHECK_FALSE(three.answer);
  three.waiters[1].done(Done{.first = 2});
  REQUIRE(three.answer);
  const auto& answers = std::get<std::vector<Answer>>(*three.answer);
  CHECK(std::get<Refusal>(answers.at(0)).why == Reason::kOverflow);
  CHECK(std::get<Done>(answers.at(1)).first == 2);
  CHECK(std::get<Done>(answers.at(2)).first == 3);
}

TEST_CASE("if the log entry of a group fails, the whole group gets one error") {
  Three refused;
  refused.answer_all(Refusal{Reason::kNoLeader, "words"});
  CHECK(std::get<Refusal>(refused.answer.value()).message == "words");
  Three unknown;
  unknown.answer_all(Unknown{"words"});
  CHECK(std::get<Unknown>(unknown.answer.value()).message == "words");
}

}  // namespace
}  // namespace ticketd::ticket
