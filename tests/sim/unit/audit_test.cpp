// Tests that the audit accepts correct histories, and rejects similar histories that are wrong.
#include "tests/sim/ticket/audit.h"

#include <doctest/doctest.h>

#include "tests/sim/node/durable_state.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

using ticket::Kind;

class History {
 public:
  /// Commits one entry with one request.
  void commit(Kind kind, const std::string& sequence, std::uint64_t value,
              const std::string& key = {}) {
    ticket::Batch batch;
    if (!key.empty()) batch.limits = {1'000'000, 100};
    batch.operations.push_back({kind, sequence, {value}, key});
    append(raft::EntryType::kCommand, ticket::encode(batch));
  }
  void append(raft::EntryType type, std::string payload, std::uint64_t term = 1) {
    const raft::Entry entry{reference.last() + 1, raft::Term(term), type,
                            raft::Payload(std::move(payload))};
    audit.committed(reference.append(entry, chain_of(0, entry), raft::Term(term)));
  }
  SentRequest asked(Kind kind, const std::string& sequence, std::uint64_t value,
                    const std::string& key = {}) const {
    return {{kind, sequence, value, key}, reference.last()};
  }

  ReferenceLog reference;
  Audit audit{reference};
};

SentQuery lookup(raft::Index committed, bool stale = false) {
  return {ticket::Lookup{{"s"}}, stale, committed};
}

TEST_CASE_FIXTURE(History, "the answer to a ticket request must match its log entry") {
  const SentRequest take = asked(Kind::kTake, "s", 3);
  commit(Kind::kTake, "s", 3);
  SUBCASE("the correct answer is accepted") {
    audit.answered(take, ticket::Done{0, 3, false});
    CHECK_NOTHROW(audit.finish());
  }
  SUBCASE("an answer with a wrong number is a violation") {
    CHECK_THROWS_AS(audit.answered(take, ticket::Done{1, 3, false}), Violation);
  }
  SUBCASE("an answer with too few numbers is a violation") {
    CHECK_THROWS_AS(audit.answered(take, ticket::Done{0, 2, false}), Violation);
  }
  SUBCASE("giving two requests the same numbers is a violation") {
    audit.answered(take, ticket::Done{0, 3, false});
    CHECK_THROWS_AS(audit.answered(take, ticket::Done{0, 3, false}), Violation);
  }
  SUBCASE("refusing a request that was executed is a violation") {
    audit.answered(take, services::Refusal{services::Reason::kNoLeader, "", false});
    CHECK_THROWS_AS(audit.finish(), Violation);
  }
  SUBCASE("an executed request may have an unknown outcome") {
    audit.answered(take, services::Unknown{""});
    CHECK_NOTHROW(audit.finish());
  }
  SUBCASE("an answer to a request without a key must not be marked as replayed") {
    CHECK_THROWS_AS(audit.answered(take, ticket::Done{0, 3, true}), Violation);
  }
}

TEST_CASE_FIXTURE(
    History, "a take request must not get a number that was issued before the request was sent") {
  commit(Kind::kTake, "s", 1);
  CHECK_THROWS_AS(audit.answered(asked(Kind::kTake, "s", 1), ticket::Done{0, 1, false}), Violation);
}

TEST_CASE_FIXTURE(History, "no client gets a number that is not committed") {
  CHECK_THROWS_AS(audit.answered(asked(Kind::kTake, "s", 1), ticket::Done{0, 1, false}), Violation);
}

TEST_CASE_FIXTURE(History,
                  "every change in the log must come from a request that was sent earlier") {
  const SentRequest early = asked(Kind::kTake, "s", 1);
  commit(Kind::kTake, "s", 1);
  const SentRequest late = asked(Kind::kTake, "s", 1);
  SUBCASE("a log entry is valid if its request was sent before the commit") {
    audit.answered(early, services::Unknown{""});
    CHECK_NOTHROW(audit.finish());
  }
  SUBCASE("an entry that is committed before its request is sent is a violation") {
    audit.answered(late, services::Unknown{""});
    CHECK_THROWS_AS(audit.finish(), Violation);
  }
  SUBCASE("an entry that issues fewer numbers than requested is a violation") {
    audit.answered({{Kind::kTake, "s", 2, ""}, early.committed}, services::Unknown{""});
    CHECK_THROWS_AS(audit.finish(), Violation);
  }
  SUBCASE("executing one request twice is a violation") {
    commit(Kind::kTake, "s", 1);
    audit.answered(early, services::Unknown{""});
    CHECK_THROWS_AS(audit.finish(), Violation);
  }
  SUBCASE("an unanswered request need not appear in the log") {
    audit.answered(early, services::Unknown{""});
    audit.answered(late, services::Unknown{""});
    CHECK_NOTHROW(audit.finish());
  }
}

TEST_CASE_FIXTURE(History,
                  "requests with the same key get the same answer, and all but one are replays") {
  const SentRequest take = asked(Kind::kTake, "s", 2, "key");
  commit(Kind::kTake, "s", 2, "key");
  const SentRequest again = asked(Kind::kTake, "s", 2, "key");
  commit(Kind::kTake, "s", 2, "key");  // the same key, so this entry is a replay
  SUBCASE("one original answer and one replay are accepted") {
    audit.answered(take, ticket::Done{0, 2, false});
    audit.answered(again, ticket::Done{0, 2, true});
    CHECK_NOTHROW(audit.finish());
  }
  SUBCASE("an answer with a wrong number is a violation") {
    CHECK_THROWS_AS(audit.answered(take, ticket::Done{2, 2, false}), Violation);
  }
  SUBCASE("reporting an error for a request that succeeded is a violation") {
    CHECK_THROWS_AS(audit.answered(take, services::Refusal{services::Reason::kBehind, "", false}),
                    Violation);
  }
  SUBCASE("two original answers for the same key are a violation") {
    audit.answered(take, ticket::Done{0, 2, false});
    CHECK_THROWS_AS(audit.answered(again, ticket::Done{0, 2, false}), Violation);
  }
  SUBCASE("the answer to a repeated request must be marked as replayed") {
    CHECK_THROWS_AS(audit.answered(again, ticket::Done{0, 2, false}), Violation);
  }
  SUBCASE("marking the first request's answer as replayed is a violation") {
    audit.answered(again, ticket::Done{0, 2, true});
    CHECK_THROWS_AS(audit.answered(take, ticket::Done{0, 2, true}), Violation);
  }
  SUBCASE("refusing a request that was executed is a violation") {
    audit.answered(take, services::Refusal{services::Reason::kBusy, "", false});
    audit.answered(again, ticket::Done{0, 2, true});
    CHECK_THROWS_AS(audit.finish(), Violation);
  }
  SUBCASE("refusing a repeated request that is in the log is a violation") {
    audit.answered(take, ticket::Done{0, 2, false});
    audit.answered(again, services::Refusal{services::Reason::kBusy, "", false});
    CHECK_THROWS_AS(audit.finish(), Violation);
  }
  SUBCASE("a forwarded retry does not excuse the refusal of an executed request") {
    audit.answered({take.request, take.committed, true}, services::Refusal{});
    audit.answered({again.request, again.committed, true}, ticket::Done{0, 2, true});
    CHECK_THROWS_AS(audit.finish(), Violation);
  }
  SUBCASE("a forwarded request may appear in the log twice") {
    audit.answered({take.request, take.committed, true}, ticket::Done{0, 2, true});
    CHECK_NOTHROW(audit.finish());
  }
  SUBCASE("an executed request may have an unknown outcome") {
    audit.answered(take, services::Unknown{""});
    audit.answered(again, ticket::Done{0, 2, true});
    CHECK_NOTHROW(audit.finish());
  }
}

TEST_CASE_FIXTURE(History, "reusing a key with different parameters fails and changes nothing") {
  commit(Kind::kTake, "s", 2, "key");
  const SentRequest other = asked(Kind::kTake, "s", 3, "key");
  const services::Refusal reused{services::Reason::kKeyReused, "", false};
  CHECK_THROWS_AS(audit.answered(other, reused), Violation);
  commit(Kind::kTake, "s", 3, "key");
  CHECK(reference.model().value("s") == 1);
  SUBCASE("a request that reuses a key with other parameters is refused") {
    CHECK_NOTHROW(audit.answered(other, reused));
  }
  SUBCASE("replaying an answer for a request with other parameters is a violation") {
    CHECK_THROWS_AS(audit.answered(other, ticket::Done{0, 2, true}), Violation);
  }
  SUBCASE("a refusal for the wrong reason is a violation") {
    CHECK_THROWS_AS(
        audit.answered(other, services::Refusal{services::Reason::kKeysFull, "", false}),
        Violation);
  }
}

TEST_CASE_FIXTURE(History, "a read must see all earlier commits and no uncommitted data") {
  commit(Kind::kTake, "s", 1);
  commit(Kind::kTake, "s", 1);
  const auto result = [](std::uint64_t last, std::uint64_t index) {
    return ticket::QueryResult{{{"s", last}}, false, index};
  };
  CHECK_NOTHROW(audit.answered(lookup(raft::Index(2)), result(1, 2)));
  CHECK_NOTHROW(audit.answered(lookup(raft::Index(1)), result(0, 1)));
  SUBCASE("a read that misses an earlier commit is a violation") {
    CHECK_THROWS_AS(audit.answered(lookup(raft::Index(2)), result(0, 1)), Violation);
  }
  SUBCASE("a stale read may return an older result") {
    CHECK_NOTHROW(audit.answered(lookup(raft::Index(2), true), result(0, 1)));
  }
  SUBCASE("a read that returns uncommitted data is a violation") {
    CHECK_THROWS_AS(audit.answered(lookup(raft::Index(2)), result(2, 3)), Violation);
  }
  SUBCASE("a read that returns an outdated number is a violation") {
    CHECK_THROWS_AS(audit.answered(lookup(raft::Index(2)), result(0, 2)), Violation);
  }
  SUBCASE("a read that reports an existing sequence as missing is a violation") {
    const ticket::QueryResult nothing{{{"s", std::nullopt}}, false, 2};
    CHECK_THROWS_AS(audit.answered(lookup(raft::Index(2)), nothing), Violation);
  }
}

TEST_CASE_FIXTURE(History, "a listing must be complete") {
  commit(Kind::kTake, "a", 1);
  commit(Kind::kTake, "b", 1);
  const SentQuery all{ticket::Listing{"", "", 10}, false, reference.last()};
  CHECK_NOTHROW(audit.answered(all, ticket::QueryResult{{{"a", 0}, {"b", 0}}, false, 2}));
  CHECK_THROWS_AS(audit.answered(all, ticket::QueryResult{{{"b", 0}}, false, 2}), Violation);
  CHECK_THROWS_AS(audit.answered(all, ticket::QueryResult{{{"a", 0}, {"b", 0}}, true, 2}),
                  Violation);
}

TEST_CASE_FIXTURE(History, "state machine and model agree on the first number of new sequences") {
  commit(Kind::kTake, "known", 1);
  commit(Kind::kRaiseBeginning, "", 1'000);
  commit(Kind::kRaiseBeginning, "", 999);
  commit(Kind::kTake, "a", 2);
  commit(Kind::kAdvance, "b", 998);  // refused, because new sequences now start at 1'000
  CHECK(reference.model().value("a") == 1'001);
  CHECK(reference.model().value("b") == std::nullopt);
  commit(Kind::kAdvance, "b", 999);
  commit(Kind::kTake, "known", 1);
  commit(Kind::kRemove, "known", 0);
  CHECK(reference.model().value("b") == 999);
  CHECK(reference.model().value("known") == std::nullopt);
  commit(Kind::kTake, "known", 1);
  CHECK(reference.model().value("known") == 1'000);
  commit(Kind::kTake, "", 1);
  CHECK(reference.model().value("") == 1);
  commit(Kind::kRaiseBeginning, "", ~std::uint64_t{0});
  commit(Kind::kTake, "c", 2);  // refused: only one number is left
  commit(Kind::kTake, "c", 1);
  CHECK(reference.model().value("c") == ~std::uint64_t{0});
}

TEST_CASE_FIXTURE(History, "a new configuration must not change more than one voter") {
  const auto configuration = [](std::initializer_list<std::uint64_t> voters) {
    std::vector<raft::Member> members;
    for (const std::uint64_t node : voters) {
      raft::Member member;
      member.id = {raft::NodeId(node), raft::Incarnation(1)};
      member.voter = true;
      member.addresses.peer = "a:1";
      members.push_back(member);
    }
    return raft::Configuration(members).encode();
  };
  append(raft::EntryType::kConfiguration, configuration({1, 2, 3}));
  CHECK_NOTHROW(append(raft::EntryType::kConfiguration, configuration({1, 2})));
  CHECK_THROWS_AS(append(raft::EntryType::kConfiguration, configuration({1, 3})), Violation);
}

TEST_CASE_FIXTURE(History, "terms never decrease in the reference log") {
  append(raft::EntryType::kNoop, {}, 2);
  CHECK_THROWS_AS(append(raft::EntryType::kNoop, {}, 1), Violation);
}

}  // namespace
}  // namespace ticketd::sim
