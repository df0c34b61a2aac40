#include "services/ticket/state_machine.h"

#include <doctest/doctest.h>

#include <limits>
#include <string>
#include <vector>

#include "tests/services/ticket/tickets.h"

namespace ticketd::ticket {
namespace {

using Verdict = Outcome::Result;

constexpr KeyLimits kLimits{.age_us = 100, .keys = 3};

Operation advance(std::string sequence, std::uint64_t last, std::string key = {}) {
  return {Kind::kAdvance, std::move(sequence), {last}, std::move(key)};
}
Operation removal(std::string sequence) { return {Kind::kRemove, std::move(sequence), {0}, {}}; }
Operation raise_to(std::uint64_t beginning) { return {Kind::kRaiseBeginning, "", {beginning}, {}}; }

struct Fixture : Tickets {
  std::vector<Outcome> apply_all(std::vector<Operation> operations, std::uint64_t stamp_us = 0,
                                 KeyLimits limits = kLimits) {
    const std::vector<Outcome> outcomes = Tickets::apply({stamp_us, limits, std::move(operations)});
    CHECK(agrees());
    return outcomes;
  }
  Outcome apply(Operation operation, std::uint64_t stamp_us = 0, KeyLimits limits = kLimits) {
    const std::vector<Outcome> outcomes = apply_all({std::move(operation)}, stamp_us, limits);
    REQUIRE(outcomes.size() == 1);
    return outcomes.front();
  }
};

Outcome numbers(std::uint64_t first, std::uint64_t count) { return {Verdict::kDone, first, count}; }
Outcome again(Outcome outcome) {
  outcome.replayed = true;
  return outcome;
}
constexpr Outcome kOverflow{.result = Verdict::kOverflow};
constexpr Outcome kKeyReused{.result = Verdict::kKeyReused};
constexpr Outcome kKeysFull{.result = Verdict::kKeysFull};

// --- Taking --------------------------------------------------------------------------------------

TEST_CASE_FIXTURE(Fixture, "the unnamed sequence starts at 1") {
  CHECK(apply_all({take("", {1, 1})}) == std::vector{numbers(1, 1), numbers(2, 1)});
}

TEST_CASE_FIXTURE(Fixture, "a named sequence starts at 0") {
  CHECK(apply_all({take("orders", {1, 3, 1})}) ==
        std::vector{numbers(0, 1), numbers(1, 3), numbers(4, 1)});
}

TEST_CASE_FIXTURE(Fixture, "a sequence that occurs twice in a batch continues where it left off") {
  CHECK(apply_all({take("a", {2}), take("b", {1}), take("a", {5})}) ==
        std::vector{numbers(0, 2), numbers(0, 1), numbers(2, 5)});
  CHECK(counters().sequences == 2);
  CHECK(last("a") == 6);
  CHECK(last("b") == 0);
  CHECK(last("c") == std::nullopt);
}

TEST_CASE_FIXTURE(Fixture, "a sequence issues numbers up to 2^64 - 1, and then refuses requests") {
  apply(advance("", kMax - 3));
  CHECK(apply_all({take("", {2, 2, 1, 1})}) ==
        std::vector{numbers(kMax - 2, 2), kOverflow, numbers(kMax, 1), kOverflow});
  CHECK(apply(take("", {1})) == kOverflow);
  CHECK(last("") == kMax);
}

TEST_CASE_FIXTURE(Fixture, "a batch whose requests all overflow changes no record") {
  apply(advance("a", kMax));
  const services::Position before = state.position();
  CHECK(apply_all({take("a", {1, 1'000'000})}) == std::vector{kOverflow, kOverflow});
  CHECK(state.position().digest == before.digest);
}

// --- Moving and removing -------------------------------------------------------------------------

TEST_CASE_FIXTURE(Fixture, "a sequence can be advanced, but never moved back") {
  CHECK(apply(advance("a", 41)) == numbers(41, 0));
  CHECK(apply(advance("a", 41)) == numbers(41, 0));
  CHECK(apply(take("a", {1})) == numbers(42, 1));
  CHECK(apply(advance("a", 41)) == Outcome{Verdict::kBehind, 42, 0});
  CHECK(apply(take("a", {1})) == numbers(43, 1));
}

TEST_CASE_FIXTURE(Fixture, "a sequence can be advanced to 0") {
  CHECK(apply(advance("a", 0)) == numbers(0, 0));
  CHECK(apply(take("a", {1})) == numbers(1, 1));
  CHECK(apply(advance("", 0)) == numbers(0, 0));
  // Only "a" has a record. The unnamed sequence needs none, because it starts with last number 0.
  CHECK(records.records.size() == 1);
  CHECK(apply(take("", {1})) == numbers(1, 1));
  CHECK(apply(advance("", 0)) == Outcome{Verdict::kBehind, 1, 0});
}

TEST_CASE_FIXTURE(Fixture, "a removed sequence restarts at 0 when it is used again") {
  apply(advance("a", 7));
  CHECK(apply(removal("a")) == numbers(7, 1));
  CHECK(apply(removal("a")) == numbers(0, 0));
  CHECK(counters().sequences == 0);
  CHECK(apply(take("a", {1})) == numbers(0, 1));
}

// --- Start value of unknown sequences ------------------------------------------------------------

TEST_CASE_FIXTURE(Fixture,
                  "raising the start value affects only named sequences that do not exist yet") {
  apply_all({take("known", {3}), raise_to(1'000)});
  CHECK(counters().beginning == 1'000);
  CHECK(apply(take("known", {1})) == numbers(3, 1));
  CHECK(apply(take("", {1})) == numbers(1, 1));
  CHECK(last("new") == std::nullopt);
  CHECK(apply_all({take("new", {1, 2})}) == std::vector{numbers(1'000, 1), numbers(1'001, 2)});
  CHECK(counters().sequences == 3);
}

TEST_CASE_FIXTURE(Fixture, "the start value for new sequences is never lowered") {
  CHECK(apply_all({raise_to(1'000), raise_to(999), raise_to(1'000), raise_to(1'001)}) ==
        std::vector{numbers(1'000, 0), numbers(1'000, 0), numbers(1'000, 0), numbers(1'001, 0)});
  CHECK(apply(take("a", {1})) == numbers(1'001, 1));
}

TEST_CASE_FIXTURE(Fixture,
                  "a removed sequence restarts at the current start value for new sequences") {
  apply_all({take("a", {1}), raise_to(1'000)});
  CHECK(apply(removal("a")) == numbers(0, 1));
  CHECK(apply(take("a", {1})) == numbers(1'000, 1));
}

TEST_CASE_FIXTURE(
    Fixture,
    "advancing a new sequence is refused if its next number would be below the start value") {
  apply(raise_to(1'000));
  CHECK(apply(advance("a", 0)) == Outcome{Verdict::kBehind, 999, 0});
  CHECK(apply(advance("a", 998, "k")) == Outcome{Verdict::kBehind, 999, 0});
  CHECK(apply(advance("a", 998, "k")) == again({Verdict::kBehind, 999, 0}));
  CHECK(last("a") == std::nullopt);
  CHECK(apply(advance("a", 999)) == numbers(999, 0));
  CHECK(apply(take("a", {1})) == numbers(1'000, 1));
  CHECK(apply(advance("b", 5'000)) == numbers(5'000, 0));
  CHECK(apply(advance("", 0)) == numbers(0, 0));
  CHECK(apply(advance("", 5)) == numbers(5, 0));
}

TEST_CASE_FIXTURE(Fixture, "a sequence that starts at 2^64 - 1 can issue exactly one number") {
  apply(raise_to(kMax));
  CHECK(apply_all({take("a", {2, 1, 1})}) == std::vector{kOverflow, numbers(kMax, 1), kOverflow});
  CHECK(apply(advance("b", kMax - 2)) == Outcome{Verdict::kBehind, kMax - 1, 0});
  CHECK(apply(advance("b", kMax)) == numbers(kMax, 0));
}

TEST_CASE_FIXTURE(Fixture, "the digest includes the start value") {
  apply(take("a", {1}));
  const std::uint64_t before = state.position().digest;
  apply(raise_to(0));
  CHECK(state.position().digest == before);
  apply(raise_to(1'000));
  const std::uint64_t raised = state.position().digest;
  CHECK(raised != before);
  apply(raise_to(2'000));
  CHECK(state.position().digest != before);
  CHECK(state.position().digest != raised);
}

// --- Idempotency keys ----------------------------------------------------------------------------

TEST_CASE_FIXTURE(Fixture, "a retry gets the original answer, and takes no numbers") {
  CHECK(apply(take("a", {5}, "k")) == numbers(0, 5));
  CHECK(apply(take("a", {5}, "k")) == again(numbers(0, 5)));
  CHECK(apply(take("a", {1})) == numbers(5, 1));
  CHECK(apply(take("a", {5}, "k")) == again(numbers(0, 5)));
}

Batch take_as(std::string_view user, std::uint64_t stamp_us = 0) {
  Batch batch{stamp_us, {.age_us = 100, .keys = 9}, {take("a", {1}, "K")}};
  batch.keys_have_users = true;
  batch.operations.front().user = user_number(user);
  return batch;
}

TEST_CASE("users with the same key get different numbers, and their retries get their own") {
  std::vector<std::string_view> users{"", "ann", "bob"};
  do {
    Tickets tickets;
    for (const bool is_retry : {false, true}) {
      for (std::uint64_t i = 0; i < users.size(); ++i) {
        CHECK(tickets.apply(take_as(users[i])).front() == Outcome{Verdict::kDone, i, 1, is_retry});
      }
    }
  } while (std::ranges::next_permutation(users).found);
}

TEST_CASE_FIXTURE(Fixture, "a key from before keys had users answers every user until it expires") {
  const Outcome first = apply(take("a", {1}, "K"));
  for (const char* user : {"", "ann", "bob"}) {
    CHECK(Tickets::apply(take_as(user, 99)).front() == again(first));
  }
  CHECK(Tickets::apply(take_as("bob", 100)).front() == numbers(1, 1));
}

TEST_CASE_FIXTURE(Fixture, "a request and its retry in the same batch are carried out once") {
  CHECK(apply_all({take("", {1}, "k"), take("", {1}, "k")}) ==
        std::vector{numbers(1, 1), again(numbers(1, 1))});
}

TEST_CASE_FIXTURE(Fixture,
                  "an idempotency key cannot be reused for a different kind, sequence or value") {
  apply(take("a", {5}, "k"));
  CHECK(apply(take("a", {6}, "k")) == kKeyReused);
  CHECK(apply(take("b", {5}, "k")) == kKeyReused);
  CHECK(apply(advance("a", 5, "k")) == kKeyReused);
  CHECK(last("a") == 4);
  CHECK(last("b") == std::nullopt);
}

TEST_CASE_FIXTURE(
    Fixture,
    "an idempotent retry repeats the original refusal, even if the request could now succeed") {
  apply(advance("a", kMax));
  CHECK(apply(take("a", {1}, "over")) == kOverflow);
  CHECK(apply(advance("a", 3, "back")) == Outcome{Verdict::kBehind, kMax, 0});
  apply(removal("a"));
  CHECK(apply(take("a", {1}, "over")) == again(kOverflow));
  CHECK(apply(advance("a", 3, "back")) == again(Outcome{Verdict::kBehind, kMax, 0}));
}

TEST_CASE_FIXTURE(
    Fixture,
    "when the table of idempotency keys is full, new keys are refused but retries still work") {
  for (const char* key : {"1", "2", "3"}) {
    apply(take("a", {1}, key), 10);
  }
  CHECK(apply(take("a", {1}, "4"), 109) == kKeysFull);
  CHECK(last("a") == 2);
  CHECK(apply(take("a", {1}, "2"), 109) == again(numbers(1, 1)));
}

TEST_CASE_FIXTURE(Fixture, "expired idempotency keys make room for new ones") {
  apply(take("a", {1}, "1"), 10);
  apply(take("a", {1}, "2"), 20);
  apply(take("a", {1}, "3"), 30);
  CHECK(apply(take("a", {1}, "4"), 110) == numbers(3, 1));
  CHECK(counters().keys() == 3);
  CHECK(apply(take("a", {1}, "2"), 110) == again(numbers(1, 1)));
  CHECK(apply(take("a", {1}, "1"), 115) == kKeysFull);
  CHECK(apply(take("a", {1}, "1"), 120) == numbers(4, 1));
}

TEST_CASE_FIXTURE(
    Fixture, "a key keeps its expiry time, even if a later leader remembers keys for less time") {
  apply(take("a", {1}, "1"), 0, {.age_us = 1000, .keys = 1});
  CHECK(apply(take("a", {1}, "2"), 999, {.age_us = 1, .keys = 1}) == kKeysFull);
  CHECK(apply(take("a", {1}, "2"), 1000, {.age_us = 1, .keys = 1}) == numbers(1, 1));
}

TEST_CASE_FIXTURE(Fixture, "every idempotency key is refused if the maximum number of keys is 0") {
  CHECK(apply(take("a", {1}, "1"), 0, {.age_us = 1, .keys = 0}) == kKeysFull);
}

TEST_CASE_FIXTURE(Fixture,
                  "an idempotency key never expires if its expiry time would overflow") {
  apply(take("a", {1}, "1"), 5, {.age_us = kMax, .keys = 2});
  CHECK(apply(take("a", {1}, "2"), kMax - 1, {.age_us = 1, .keys = 2}) == numbers(1, 1));
  CHECK(counters().keys() == 2);
}

// --- Entries, time -------------------------------------------------------------------------------

TEST_CASE_FIXTURE(Fixture, "an entry without a batch changes only index and term") {
  apply(take("a", {1}), 500);
  services::Position expected = state.position();
  expected.index = raft::Index(2);
  expected.term = raft::Term(7);
  state.apply(raft::Index(2), raft::Term(7), nullptr);
  CHECK(state.position() == expected);
}

TEST_CASE_FIXTURE(Fixture,
                  "an entry with an older timestamp does not move replicated time backward") {
  apply(take("a", {1}), 500);
  apply(take("a", {1}), 400);
  CHECK(state.position().time_us == 500);
  apply(take("a", {1}), 600);
  CHECK(state.position().time_us == 600);
}

// --- Records to read first -----------------------------------------------------------------------

TEST_CASE_FIXTURE(Fixture,
                  "repeated calls of missing() list all uncached records that a batch needs") {
  apply_all({take("a", {1}, "1"), take("a", {1}, "2"), take("a", {1}, "3")}, 10);
  const BatchCommand command({500, kLimits, {take("b", {1}), take("a", {1}, "3")}});
  const auto missing = [&] {
    std::vector<std::string> keys;
    command.missing(state, keys);
    return keys;
  };
  CHECK(missing().empty());
  for (const auto& [key, value] : records.records) {
    records.uncached.insert(key);
  }
  records.uncached.insert(sequence_key("b"));
  CHECK(missing() == std::vector{sequence_key("b"), sequence_key("a"), idempotency_key("3"),
                                 ordinal_key(0), ordinal_key(1), ordinal_key(2)});
  for (const std::string& key : missing()) {
    records.uncached.erase(key);
  }
  records.uncached.insert(ordinal_key(2));
  CHECK(missing() == std::vector{ordinal_key(2)});
}

TEST_CASE_FIXTURE(Fixture, "a batch needs no other old key while the oldest one has not expired") {
  apply_all({take("a", {1}, "1"), take("a", {1}, "2")}, 10);
  records.uncached.insert(ordinal_key(1));
  const auto missing_at = [&](std::uint64_t stamp_us) {
    std::vector<std::string> keys;
    BatchCommand({stamp_us, kLimits, {take("a", {1}, "3")}}).missing(state, keys);
    return keys;
  };
  CHECK(missing_at(109).empty());
  CHECK(missing_at(110) == std::vector{ordinal_key(1)});
  apply(take("a", {1}), 110);
  CHECK(missing_at(0) == std::vector{ordinal_key(1)});
}

TEST_CASE_FIXTURE(Fixture, "further expired keys are loaded only along with a needed one") {
  apply_all({take("a", {1}, "1"), take("a", {1}, "2"), take("a", {1}, "3")}, 10);
  records.uncached.insert(ordinal_key(2));
  const BatchCommand command({500, kLimits, {take("a", {1}, "4")}});
  std::vector<std::string> keys;
  command.missing(state, keys);
  CHECK(keys.empty());
  records.uncached.insert(ordinal_key(1));
  command.missing(state, keys);
  CHECK(keys == std::vector{ordinal_key(1), ordinal_key(2)});
}

TEST_CASE_FIXTURE(Fixture, "raising the start value reads no record") {
  records.uncached.insert(sequence_key(""));
  std::vector<std::string> keys;
  BatchCommand({0, {}, {raise_to(1'000)}}).missing(state, keys);
  CHECK(keys.empty());
}

// --- The caller's highest number -----------------------------------------------------------------

Outcome behind_at(std::uint64_t next) { return {Verdict::kSequenceBehind, next}; }

TEST_CASE_FIXTURE(Fixture, "a take is refused unless its first number is above its highest") {
  CHECK(apply({Kind::kTake, "a", {100}, "", {0}}) == behind_at(0));
  CHECK(counters().sequences == 0);
  CHECK(apply_all({{Kind::kTake, "", {1, 2, 1, 1, 1}, "", {1, 0, 3, kMax, 2}}}) ==
        std::vector{behind_at(1), numbers(1, 2), behind_at(3), behind_at(3), numbers(3, 1)});
  apply(raise_to(50));
  CHECK(apply_all({{Kind::kTake, "a", {1, 1}, "", {50, 49}}}) ==
        std::vector{behind_at(50), numbers(50, 1)});
  apply(advance("a", kMax));
  CHECK(apply({Kind::kTake, "a", {1}, "", {kMax}}) == kOverflow);
}

TEST_CASE_FIXTURE(Fixture, "a key remembers a take with a highest only if it has succeeded") {
  CHECK(apply({Kind::kTake, "a", {1}, "k", {7}}) == behind_at(0));
  CHECK(counters().keys() == 0);
  apply(advance("a", 7));
  CHECK(apply({Kind::kTake, "a", {1}, "k", {7}}) == numbers(8, 1));
  CHECK(apply({Kind::kTake, "a", {1}, "k", {99}}) == again(numbers(8, 1)));
}

}  // namespace
}  // namespace ticketd::ticket
