#include "services/in_flight.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "services/ticket/batching.h"

namespace ticketd::ticket {
namespace {

using raft::Index;
using raft::Term;
using raft::Time;
using services::LogPosition;

struct InFlight : services::InFlight<Answer> {
  void applied(LogPosition place, const std::vector<Outcome>& outcomes) {
    services::InFlight<Answer>::applied(place, outcomes, [](auto run) { return to_answer(run); });
  }
};

/// Records each answer as a letter: 't' for taken, 'n' for not done, 'u' for unknown.
struct Journal {
  std::string letters;
  Waiter waiter(std::uint64_t deadline) {
    return {[this](const Answer& answer) { letters += "tnu"[answer.index()]; }, Time(deadline)};
  }
};

Outcome number(std::uint64_t first) { return {.first = first, .count = 1}; }

TEST_CASE("a proposal fails if an entry from a different term is committed at its index") {
  Journal journal;
  InFlight in_flight;
  in_flight.add(LogPosition{Index(5), Term(2)}, {journal.waiter(10)});
  in_flight.add(LogPosition{Index(6), Term(2)}, {journal.waiter(10)});
  in_flight.applied({Index(4), Term(2)}, {});
  CHECK(journal.letters == "");
  in_flight.applied({Index(5), Term(2)}, std::vector{number(1)});
  CHECK(journal.letters == "t");
  in_flight.applied({Index(6), Term(3)}, std::vector{number(2)});
  CHECK(journal.letters == "tn");
  CHECK(in_flight.empty());
}

TEST_CASE("if two proposals share an index, only the one that was committed succeeds") {
  for (const bool newer : {false, true}) {
    Journal older, younger;
    InFlight in_flight;
    in_flight.add(LogPosition{Index(12), Term(2)}, {older.waiter(10)});
    in_flight.add(LogPosition{Index(13), Term(2)}, {older.waiter(10)});
    in_flight.add(LogPosition{Index(12), Term(4)}, {younger.waiter(10)});
    in_flight.applied({Index(12), Term(newer ? 4 : 2)}, std::vector{number(1)});
    CHECK(older.letters == (newer ? "n" : "t"));
    CHECK(younger.letters == (newer ? "t" : "n"));
    CHECK(in_flight.waiting() == 1);
  }
}

TEST_CASE(
    "a pending request has an unknown outcome if an installed snapshot covers its log index") {
  Journal journal;
  InFlight in_flight;
  in_flight.add(LogPosition{Index(5), Term(2)}, {journal.waiter(10), journal.waiter(10)});
  in_flight.add(LogPosition{Index(7), Term(2)}, {journal.waiter(10)});
  in_flight.skipped_to(Index(6));
  CHECK(journal.letters == "uu");
  CHECK(in_flight.waiting() == 1);
}

TEST_CASE("each request is answered once: when it is applied, or at its deadline") {
  Journal journal;
  InFlight in_flight;
  in_flight.add(LogPosition{Index(5), Term(2)}, {journal.waiter(10), journal.waiter(20)});
  in_flight.add(LogPosition{Index(6), Term(2)}, {journal.waiter(15)});
  CHECK(in_flight.next_expiry() == Time(10));
  in_flight.expire(Time(9));
  CHECK(journal.letters == "");
  in_flight.expire(Time(10));
  CHECK(journal.letters == "u");
  CHECK(in_flight.next_expiry() == Time(15));
  in_flight.expire(Time(15));
  CHECK(journal.letters == "uu");
  in_flight.applied({Index(5), Term(2)}, std::vector{number(1), number(2)});
  CHECK(journal.letters == "uut");
  CHECK(in_flight.waiting() == 0);
  in_flight.applied({Index(6), Term(2)}, {});
  CHECK(journal.letters == "uut");
}

TEST_CASE("requests in the same entry expire at their own deadlines") {
  Journal journal;
  InFlight in_flight;
  in_flight.add(LogPosition{Index(5), Term(2)}, {journal.waiter(50), journal.waiter(10)});
  CHECK(in_flight.next_expiry() == Time(10));
  in_flight.expire(Time(10));
  CHECK(journal.letters == "u");
  CHECK(in_flight.next_expiry() == Time(50));
  in_flight.applied({Index(5), Term(2)}, std::vector{number(1), number(2)});
  CHECK(journal.letters == "ut");
  CHECK(in_flight.waiting() == 0);
}

TEST_CASE("a proposal counts toward the limit until all its requests are answered") {
  Journal journal;
  InFlight in_flight;
  in_flight.add(LogPosition{Index(5), Term(2)}, {journal.waiter(10), journal.waiter(20)});
  in_flight.add(LogPosition{Index(6), Term(2)}, {journal.waiter(15)});
  CHECK(in_flight.room() == InFlight::kMaxHeld - 3);
  in_flight.expire(Time(15));
  CHECK(in_flight.waiting() == 1);
  CHECK(in_flight.room() == InFlight::kMaxHeld - 2);
  in_flight.applied({Index(5), Term(2)}, std::vector{number(1), number(2)});
  CHECK(in_flight.room() == InFlight::kMaxHeld);
}

TEST_CASE("identical requests that share a waiter get one combined answer") {
  InFlight in_flight;
  std::vector<Answer> answers;
  const auto waiter = [&](std::uint32_t times) {
    return Waiter{[&](const Answer& answer) { answers.push_back(answer); }, Time(10), times};
  };
  in_flight.add(LogPosition{Index(5), Term(2)}, {waiter(2), waiter(1), waiter(3), waiter(2)});
  CHECK(in_flight.waiting() == 8);
  CHECK(in_flight.room() == InFlight::kMaxHeld - 8);
  const Outcome used_up{.result = Outcome::Result::kOverflow};
  in_flight.applied({Index(5), Term(2)}, std::vector{number(1), number(2), number(3), number(4),
                                                     used_up, used_up, used_up, used_up});
  REQUIRE(answers.size() == 4);
  CHECK(std::get<Done>(answers[0]).first == 1);
  CHECK(std::get<Done>(answers[0]).times == 2);
  CHECK(std::get<Done>(answers[1]).first == 3);
  CHECK(std::get<Done>(answers[2]).first == 4);
  CHECK(std::get<Done>(answers[2]).times == 1);
  CHECK(std::holds_alternative<Refusal>(answers[3]));
  CHECK(in_flight.waiting() == 0);
  CHECK(in_flight.room() == InFlight::kMaxHeld);
}

TEST_CASE("abandon() reports an unknown outcome for all requests") {
  Journal journal;
  InFlight in_flight;
  in_flight.add(LogPosition{Index(5), Term(2)}, {journal.waiter(10)});
  in_flight.add(LogPosition{Index(6), Term(2)}, {journal.waiter(15)});
  in_flight.abandon();
  CHECK(journal.letters == "uu");
  CHECK(in_flight.empty());
}

}  // namespace
}  // namespace ticketd::ticket
