// Violations that the checkers must catch, and histories that they must accept.
#include <doctest/doctest.h>

#include <algorithm>
#include <ctime>
#include <string>

#include "base/random.h"
#include "jepsen/ticket/cross_check.h"
#include "tests/jepsen/histories.h"

namespace ticketd::jepsen {
namespace {

// Copy the history, because a chain of builder calls returns a reference to a temporary.
#define CHECK_VALID(history)                                                 \
  do {                                                                       \
    const Histories history_under_test = (history);                          \
    CHECK_MESSAGE(history_under_test.verdict().decision == Decision::kValid, \
                  history_under_test.summary());                             \
  } while (false)

#define CHECK_VIOLATED(history, words)                                           \
  do {                                                                           \
    const Histories history_under_test = (history);                              \
    CHECK_MESSAGE(history_under_test.verdict().decision == Decision::kViolated,  \
                  history_under_test.summary());                                 \
    CHECK_MESSAGE(history_under_test.summary().find(words) != std::string::npos, \
                  history_under_test.summary());                                 \
  } while (false)

/// Returns a sequential history of reads and ticket requests for one to three numbers. Operation n
/// runs from time 10n to 10n + 5.
Histories one_by_one() {
  Histories history;
  history.took(0, 5, 0)
      .took(10, 15, 1, 2)
      .read(20, 25, 2)
      .took(30, 35, 3, 5)
      .took(40, 45, 6)
      .read(50, 55, 6)
      .took(60, 65, 7)
      .took(70, 75, 8, 9);
  return history;
}

TEST_CASE("the checker accepts correct histories") {
  CHECK_VALID(Histories());
  CHECK_VALID(one_by_one());
  CHECK_VALID(Histories().read(0, 1, -1).took(2, 3, 0).read(4, 5, 0));
  CHECK_VALID(Histories().on("").took(0, 1, 1).took(2, 3, 2));
  CHECK_VALID(one_by_one().on("t").took(1, 2, 0).on("u").took(1, 2, 0, 9));
}

TEST_CASE("concurrent operations may take effect in any order") {
  CHECK_VALID(Histories().took(0, 9, 2).took(1, 8, 0).took(2, 7, 1).read(3, 6, 0));
  CHECK_VALID(Histories().read(0, 9, 4).took(0, 9, 0, 4).read(0, 9, -1));
}

TEST_CASE("two operations are concurrent if one begins at the moment when the other ends") {
  CHECK_VALID(Histories().took(0, 5, 1).took(5, 9, 0));
  CHECK_VIOLATED(Histories().took(0, 5, 1).took(6, 9, 0), "returned before");
}

// --- What must be caught -------------------------------------------------------------------------

TEST_CASE("the checker catches a number that is issued twice") {
  CHECK_VIOLATED(one_by_one().took(80, 85, 9), "number 9 issued twice");
  CHECK_VIOLATED(Histories().took(0, 9, 0).took(0, 9, 0), "number 0 issued twice");
}

TEST_CASE("the checker catches a skipped number") {
  CHECK_VIOLATED(one_by_one().took(80, 85, 11), "number 10 skipped");
  CHECK_VIOLATED(Histories().took(0, 1, 1), "number 0 skipped");
  CHECK_VIOLATED(Histories().on("").took(0, 1, 2), "number 1 skipped");
}

TEST_CASE("the checker catches answers that contradict the real-time order") {
  auto history = one_by_one();
  std::swap(history[4].begin, history[6].begin);
  std::swap(history[4].end, history[6].end);
  CHECK_VIOLATED(history, "returned before");
}

TEST_CASE("the checker catches a read that is stale by one number") {
  CHECK_VIOLATED(Histories().took(0, 1, 0).took(2, 3, 1).read(4, 5, 0), "returned before");
  CHECK_VIOLATED(Histories().took(0, 1, 0).read(2, 3, -1), "returned before");
}

TEST_CASE("the checker catches a read that returns an older number than the previous read") {
  CHECK_VIOLATED(Histories().took(0, 9, 0).read(1, 2, 0).read(3, 4, -1), "returned before");
}

TEST_CASE("the checker catches a read of a number that was not issued yet") {
  CHECK_VIOLATED(Histories().read(0, 1, 0).took(2, 3, 0), "returned before");
  CHECK_VIOLATED(Histories().took(0, 1, 0).read(2, 3, 1), "number 1 skipped");
}

TEST_CASE("the checker catches a read that returns a number from the middle of a range") {
  CHECK_VIOLATED(Histories().took(0, 9, 0, 2).read(0, 9, 1), "inside a range");
}

TEST_CASE("the checker catches a read that returns less than the first number of its sequence") {
  CHECK_VIOLATED(Histories().on("").read(0, 1, -1), "starts at 1");
}

TEST_CASE("the checker catches ranges that overlap by one number") {
  CHECK_VIOLATED(Histories().took(0, 1, 0, 4).took(2, 3, 4, 6), "number 4 issued twice");
  CHECK_VIOLATED(Histories().took(0, 9, 0, 9).took(0, 9, 2, 4), "issued twice");
}

TEST_CASE("the checker catches a range that is one number too short") {
  auto history = one_by_one();
  history[3].end -= 1;
  CHECK_VIOLATED(history, "does not match the request");
  CHECK_VIOLATED(history, "number 5 skipped");
}

TEST_CASE("the checker catches an empty range") {
  auto history = one_by_one();
  history[7].end = history[7].begin;
  CHECK_VIOLATED(history, "does not match the request");
}

TEST_CASE("the checker catches a retry that gets a different answer") {
  CHECK_VIOLATED(Histories().took(0, 1, 0, 0, "k").took(2, 3, 1, 1, "k"),
                 "a retry got a different answer");
}

TEST_CASE("the checker catches an idempotency key that is used for two different requests") {
  CHECK_VIOLATED(Histories().took(0, 1, 0, 0, "k").took(2, 3, 1, 2, "k"), "two requests");
  CHECK_VIOLATED(Histories().took(0, 1, 0, 0, "k").on("t").took(2, 3, 0, 0, "k"), "two requests");
}

TEST_CASE("the checker catches two leaders that issue the same numbers") {
  auto history = one_by_one();
  history.took(80, 85, 10).took(80, 85, 10, 11).took(90, 95, 11).took(90, 95, 12);
  CHECK_VIOLATED(history, "issued twice");
}

TEST_CASE("the checker catches a rollback of the last few numbers") {
  CHECK_VIOLATED(one_by_one().took(80, 85, 7).took(90, 95, 8, 9).took(100, 105, 10),
                 "issued twice");
}

TEST_CASE("the checker catches a rollback even if only a read reveals it") {
  CHECK_VIOLATED(one_by_one().read(80, 85, 6), "returned before");
}

TEST_CASE("the checker catches a sequence that starts over") {
  CHECK_VIOLATED(one_by_one().took(80, 85, 0), "number 0 issued");
}

TEST_CASE("the checker catches a failed request that took effect") {
  CHECK_VALID(one_by_one().unknown(80, 2).took(90, 95, 12));
  CHECK_VIOLATED(one_by_one().failed(80, 85, 2).took(90, 95, 12), "numbers 10-11 skipped");
}

TEST_CASE("the checker catches a gap if the unanswered request was sent too late to fill it") {
  CHECK_VIOLATED(Histories().took(0, 1, 0).took(2, 3, 2).unknown(4),
                 "invoked after a higher number");
  CHECK_VALID(Histories().took(0, 1, 0).took(2, 3, 2).unknown(3));
}

TEST_CASE("the checker catches a gap of 3 numbers that requests for 2 numbers cannot fill") {
  CHECK_VIOLATED(Histories().unknown(0, 2).unknown(0, 2).took(2, 3, 3), "takes 2 numbers");
}

TEST_CASE("the checker catches a history with more gaps than unanswered requests") {
  CHECK_VIOLATED(Histories().unknown(0).took(2, 3, 1).took(4, 5, 3), "has only 1");
}

TEST_CASE("the checker catches a gap that no combination of unanswered requests can fill") {
  CHECK_VIOLATED(Histories().unknown(0, 2).unknown(0, 5).took(2, 3, 4), "no valid order exists");
}

TEST_CASE("the checker catches a request that is applied twice, because it leaves a gap") {
  CHECK_VIOLATED(Histories().took(0, 1, 0).took(2, 3, 2).took(4, 5, 3), "number 1 skipped");
}

/// Returns a pipeline of three ticket requests and a read.
Histories pipeline() {
  Histories history;
  history.pipeline(7).took(0, 90, 0).took(1, 91, 1, 3).read(2, 92, 3).took(3, 93, 4);
  return history;
}

TEST_CASE("the checker catches answers that are out of order within a pipeline") {
  CHECK_VALID(pipeline());
  const char* const words = "out of order";
  CHECK_VIOLATED(Histories().pipeline(7).took(0, 90, 1).took(1, 91, 0), words);
  // Two violations: a read misses the take before it, and a read sees the take after it.
  CHECK_VIOLATED(Histories().pipeline(7).took(0, 90, 0).read(1, 91, -1), words);
  CHECK_VIOLATED(Histories().pipeline(7).read(0, 90, 0).took(1, 91, 0), words);
  // The violation is still found if failed, unanswered or unrelated requests come in between.
  auto history = Histories().pipeline(7).took(0, 90, 2).failed(1, 91).unknown(2);
  history.on("t").took(3, 91, 0).on("s").took(4, 92, 0).pipeline(0).took(0, 90, 1);
  CHECK_VIOLATED(history, words);
  // The history would be valid if the pipeline's last request had been sent separately.
  history[4].pipeline = 0;
  CHECK_VALID(history);
}

TEST_CASE("requests of different pipelines may take effect in any order") {
  CHECK_VALID(Histories().pipeline(7).took(0, 90, 1).pipeline(8).took(1, 91, 0));
  CHECK_VALID(Histories().took(0, 90, 1).took(1, 91, 0));
  CHECK_VALID(pipeline()
                  .pipeline(8)
                  .took(0, 92, 6)
                  .pipeline(7)
                  .took(50, 93, 7)
                  .took(60, 94, 8)
                  .pipeline(0)
                  .took(0, 92, 5));
  // A retry gets its original number again, which may be lower than the numbers that earlier
  // requests in the pipeline got.
  CHECK_VALID(Histories().took(0, 1, 0, 0, "k").pipeline(7).took(2, 9, 1).took(3, 9, 0, 0, "k"));
}

TEST_CASE("a finding of the checker describes the operations involved") {
  const auto history = one_by_one().took(80, 85, 9);
  CHECK(history.summary().find("took 8-9 of \"s\" from 0.000000070 to 0.000000075 s (line 8)") !=
        std::string::npos);
  CHECK(history.summary().find("took 9 of \"s\" from 0.000000080 to 0.000000085 s (line 9)") !=
        std::string::npos);
}

// --- What must be accepted -----------------------------------------------------------------------

TEST_CASE("a valid history stays valid if an operation starts earlier and ends later") {
  for (std::size_t victim = 0; victim < 8; ++victim) {
    auto history = one_by_one();
    history[victim].invoked_ns -= 25;
    history[victim].returned_ns += 25;
    CHECK_VALID(history);
  }
}

TEST_CASE("a valid history stays valid if an answer is lost") {
  for (const std::size_t victim : {0U, 1U, 3U, 4U, 6U, 7U}) {
    auto history = one_by_one();
    history[victim].outcome = Outcome::kUnknown;
    history[victim].returned_ns = kNever;
    history[victim].begin = history[victim].end = 0;
    CHECK_VALID(history);
  }
}

TEST_CASE("a request of unknown outcome need not have taken effect") {
  for (const std::uint32_t count : {1U, 2U, 7U}) {
    CHECK_VALID(one_by_one().unknown(0, count).unknown(22, count + 1).unknown(100));
  }
}

TEST_CASE("a failed request does not change the verdict of the checker") {
  CHECK_VALID(one_by_one().failed(0, 100, 3).failed(32, 38));
}

TEST_CASE("unanswered requests of different sizes can fill one gap together") {
  CHECK_VALID(Histories().unknown(0, 2).unknown(0, 3).unknown(0, 4).took(2, 3, 6));
  CHECK_VALID(Histories().unknown(0, 2).unknown(4, 3).took(2, 3, 2).took(5, 6, 6));
  CHECK_VIOLATED(Histories().unknown(0, 3).unknown(4, 2).took(2, 3, 2).took(5, 6, 6),
                 "no valid order");
}

TEST_CASE("attempts with the same key count as one request that starts at the first attempt") {
  CHECK_VALID(Histories().unknown(0, 1, "k").took(1, 2, 1).took(10, 11, 0, 0, "k"));
  CHECK_VIOLATED(Histories().unknown(3, 1, "k").took(1, 2, 1).took(10, 11, 0, 0, "k"),
                 "returned before");
  // A request with an idempotency key ends at its first answer. Retries only repeat that answer.
  CHECK_VALID(Histories().took(0, 1, 0, 0, "k").took(2, 3, 1).took(4, 5, 0, 0, "k"));
  CHECK_VIOLATED(Histories().took(2, 3, 0).took(0, 1, 1, 1, "k").took(4, 5, 1, 1, "k"),
                 "returned before");
}

TEST_CASE("a retried request starts at its first attempt that may have taken effect") {
  CHECK_VIOLATED(Histories().failed(0, 1, 1, "k").took(2, 3, 1).took(10, 11, 0, 0, "k"),
                 "returned before");
  CHECK_VALID(Histories()
                  .failed(0, 1, 1, "k")
                  .unknown(2, 1, "k")
                  .took(2, 3, 1)
                  .failed(8, 9, 1, "k")
                  .took(10, 11, 0, 0, "k"));
}

TEST_CASE("several unanswered attempts with the same key can fill only one gap") {
  CHECK_VALID(Histories().unknown(0, 1, "k").unknown(1, 1, "k").took(2, 3, 1));
  CHECK_VIOLATED(Histories().unknown(0, 1, "k").unknown(1, 1, "k").took(2, 3, 2), "has only 1");
}

TEST_CASE("the checker handles numbers close to 2^64 without overflow") {
  const std::uint64_t high = ~std::uint64_t{0} - 2;
  CHECK_VIOLATED(Histories().took(0, 1, 0).took(2, 3, high, high + 1), "skipped");
  CHECK_VIOLATED(Histories().unknown(0, 3).took(0, 1, 0).took(2, 3, high, high + 1), "has only 1");
}

// --- Comparison of the two checkers --------------------------------------------------------------

TEST_CASE("the fast checker and the general checker agree on random histories") {
  const auto result = cross_check(1, 300'000);
  CHECK_MESSAGE(result.difference.empty(), result.difference);
  CHECK(result.sequences == 300'000);
  // Make sure that the random histories led to each kind of result often.
  CHECK(result.valid > 100'000);
  CHECK(result.violated > 40'000);
  CHECK(result.left_open > 1'000);
}

TEST_CASE("the fast checker reaches a verdict on a long history with several sequences") {
  constexpr std::int64_t kOperations = 400'000;
  Random random(5);
  Histories history;
  std::uint64_t next[4] = {};
  for (std::int64_t n = 0; n < kOperations; ++n) {
    const auto sequence = static_cast<std::size_t>(random.below(4));
    history.on("sequence " + std::to_string(sequence));
    const std::int64_t begin = n * 10 - static_cast<std::int64_t>(random.below(300));
    const std::int64_t end = n * 10 + static_cast<std::int64_t>(random.below(300));
    if (random.chance(1, 5)) {
      history.read(begin, end, static_cast<std::int64_t>(next[sequence]) - 1);
    } else if (random.chance(1, 100)) {
      history.unknown(begin);
      next[sequence] += random.below(2);
    } else {
      history.took(begin, end, next[sequence]++);
    }
  }
  const std::clock_t began = std::clock();
  const Verdict verdict = check(history.history());
  const auto seconds = static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
  CHECK_MESSAGE(verdict.decision == Decision::kValid, describe(history.history(), verdict));
  CHECK(verdict.searched == 0);
  // Printed but not checked, because it depends on the machine.
  MESSAGE("operations checked per second of processor time: ", double{kOperations} / seconds);
}

TEST_CASE("a history is undecided if the search exceeds its budget") {
  Histories history;
  for (std::uint32_t n = 0; n < 30; ++n) history.unknown(n, 100 + 7 * n);
  history.took(100, 101, 1500);
  CheckOptions options;
  options.budget.states = 1000;
  const Verdict verdict = check(history.history(), options);
  CHECK(verdict.decision == Decision::kUndecided);
  CHECK(describe(history.history(), verdict).find("undecided after") != std::string::npos);
}

TEST_CASE("the general checker reaches a verdict on a long history with gaps of several sizes") {
  Random random(3);
  Histories history;
  std::uint64_t next = 0;
  for (std::int64_t n = 0; n < 20'000; ++n) {
    const auto count = static_cast<std::uint32_t>(random.between(1, 4));
    if (random.chance(1, 50)) {
      history.unknown(n * 10, count);
      if (random.chance(1, 2)) next += count;
    } else {
      history.took(n * 10 - static_cast<std::int64_t>(random.below(30)),
                   n * 10 + static_cast<std::int64_t>(random.below(30)), next, next + count - 1);
      next += count;
    }
  }
  const Verdict verdict = history.verdict();
  CHECK_MESSAGE(verdict.decision == Decision::kValid, history.summary());
  CHECK(verdict.searched == 1);
}

}  // namespace
}  // namespace ticketd::jepsen
