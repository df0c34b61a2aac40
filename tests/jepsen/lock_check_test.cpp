// Each check of lock histories catches its violation, and accepts correct histories.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "jepsen/history/fault_window.h"
#include "jepsen/lock/check.h"
#include "jepsen/lock/protocol.h"

namespace ticketd::jepsen::lock {
namespace {

constexpr std::int64_t kMs = 1'000'000;
constexpr std::uint32_t kAlice = 0, kBob = 1;

/// Builds histories of one lock. Times are in milliseconds, and each request takes 10 ms.
class LockHistory {
 public:
  /// Adds a successful request. Returns it, so that tests can change it.
  Step& add(std::uint32_t process, StepFunction function, std::int64_t number,
            std::int64_t sent_ms) {
    Step& step = history_.steps.emplace_back();
    step.process = process;
    step.type = EventType::kOk;
    step.function = function;
    step.path = "lock";
    step.number = number;
    step.invoked_ns = sent_ms * kMs;
    step.time_ns = (sent_ms + 10) * kMs;
    return step;
  }
  Step& take(std::uint32_t process, std::int64_t number, std::int64_t sent_ms) {
    return add(process, StepFunction::kTake, number, sent_ms);
  }
  Step& renew(std::uint32_t process, std::int64_t number, std::int64_t sent_ms) {
    return add(process, StepFunction::kRenew, number, sent_ms);
  }
  Step& release(std::uint32_t process, std::int64_t number, std::int64_t sent_ms) {
    return add(process, StepFunction::kRelease, number, sent_ms);
  }

  void fault(const std::string& name, std::int64_t from_ms, std::int64_t to_ms) {
    history_.faults.push_back({from_ms * kMs, std::string(kBeginFault) + name, ""});
    history_.faults.push_back({to_ms * kMs, std::string(kEndFault) + name, ""});
  }

  Verdict verdict() {
    std::ranges::stable_sort(history_.steps, {}, &Step::time_ns);
    return lock::check(history_);
  }
  /// Returns the texts of all findings, or "" if the history is correct.
  std::string findings() {
    std::string found;
    for (const Finding& finding : verdict().findings) {
      found += (found.empty() ? "" : "; ") + finding.what;
    }
    return found;
  }

 private:
  StepHistory history_;
};

void fail(Step& step, std::string_view error) {
  step.type = EventType::kFail;
  step.error = error;
}

// --- Numbers -------------------------------------------------------------------------------------

TEST_CASE("the lock checker accepts clients that hold a lock one after the other") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  history.take(kAlice, 5, 20);  // a retry gets the same number
  fail(history.take(kBob, kMissing, 40), kRefused);
  fail(history.take(kBob, kMissing, 60), "503 no leader");
  history.take(kBob, 7, 80).time_ns = 305 * kMs;  // arrives before Alice's release is answered
  history.renew(kAlice, 5, 100).type = EventType::kInfo;
  history.release(kAlice, 5, 300);
  fail(history.renew(kAlice, 5, 400), kRefused);
  CHECK(history.findings() == "");
  const Verdict verdict = history.verdict();
  CHECK(verdict.requests == 8);
  CHECK(verdict.failed == 1);
  CHECK(verdict.unknown == 1);
  CHECK(verdict.handovers == 1);
}

TEST_CASE("the lock checker catches a decreasing fencing number, even if clocks are wrong") {
  LockHistory history;
  history.fault("clock-jump", 0, 5000);
  history.take(kAlice, 7, 0);
  history.take(kBob, 5, 5000);
  CHECK(history.findings() == "fencing numbers do not increase");
}

TEST_CASE("the lock checker catches a fencing number that is granted again after its release") {
  LockHistory history;
  history.take(kBob, 4, 0);
  history.take(kAlice, 5, 3000);
  history.release(kAlice, 5, 3100);
  history.take(kAlice, 5, 3200);
  CHECK(history.findings() == "fencing numbers do not increase");
}

TEST_CASE("the lock checker accepts two grants whose answers arrive in reverse order") {
  LockHistory history;
  history.take(kAlice, 5, 0).time_ns = 4000 * kMs;
  history.take(kBob, 7, 3000);
  CHECK(history.findings() == "");
}

TEST_CASE("the lock checker catches a fencing number that is granted to two owners") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  history.take(kBob, 7, 3000);
  SUBCASE("two owners must not get the same fencing number for the same lock") {
    history.take(2, 7, 6000);
  }
  SUBCASE("two owners must not get the same fencing number for different locks") {
    history.take(2, 7, 6000).path = "other";
  }
  CHECK(history.findings() == "one number has two owners");
}

TEST_CASE("the lock checker catches a renewal that succeeds after the lock was lost") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  history.renew(kAlice, 5, 4000);
  SUBCASE("a renewal must not succeed after another client has taken the lock") {
    history.take(kBob, 7, 3000);
  }
  SUBCASE("a renewal must not succeed after an earlier renewal was refused") {
    fail(history.renew(kAlice, 5, 3000), kRefused);
    history.take(kBob, 7, 9000);
  }
  CHECK(history.findings() == "a renewal succeeds with an outdated number");
}

TEST_CASE("the lock checker accepts a release with an outdated number only if it is a retry") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  history.take(kBob, 7, 3000);
  history.release(kAlice, 5, 4000);
  std::string expected = "a release succeeds with an outdated number";
  SUBCASE("the first attempt to release with an outdated number must not succeed") {}
  SUBCASE("retrying a failed release must not succeed once the lock has a new holder") {
    fail(history.release(kAlice, 5, 100), "503");
  }
  SUBCASE("retrying an unanswered release may succeed even if the lock has a new holder") {
    history.release(kAlice, 5, 100).type = EventType::kInfo;
    expected = "";
  }
  CHECK(history.findings() == expected);
}

// --- Exclusion -----------------------------------------------------------------------------------

TEST_CASE("the lock checker counts the time to live from a renewal's send time") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  history.renew(kAlice, 5, 1000).time_ns = 2500 * kMs;
  const std::int64_t trusted_ms = 1000 + kTrustTime.count();
  SUBCASE("Bob must not get the lock while Alice may still rely on it") {
    history.take(kBob, 7, trusted_ms - 11);
    CHECK(history.findings() == "two clients hold a lock at the same time");
  }
  SUBCASE("Bob may get the lock once Alice can no longer rely on it") {
    history.take(kBob, 7, trusted_ms - 10);
    CHECK(history.findings() == "");
  }
}

TEST_CASE("the lock checker allows a lock to expire early only after a clock fault") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  history.renew(kAlice, 5, 1000);
  history.take(kBob, 7, 1500);
  std::string expected = "two clients hold a lock at the same time";
  SUBCASE("a lock must not have two holders even if links are slow") {
    history.fault("slow-links", 1100, 1200);
  }
  SUBCASE("a lock must not have two holders if it was renewed after the clock fault") {
    history.fault("clock-drift", 100, 900);
  }
  SUBCASE("a lock may have two holders if a clock was wrong after the last renewal") {
    history.fault("clock-drift", 1100, 1200);
    expected = "";
  }
  CHECK(history.findings() == expected);
}

TEST_CASE("the lock checker catches a renewal that is refused before the lock expires") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  fail(history.renew(kAlice, 5, 500), kRefused);
  history.take(kBob, 7, 3000);
  CHECK(history.findings() == "a lock is lost before its time to live is over");
}

TEST_CASE("the lock checker catches a resource that rejects a write from the valid holder") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  history.take(kBob, 7, 3000);
  fail(history.add(kAlice, StepFunction::kUses, 5, 3100), "");
  CHECK(history.findings() == "");
  CHECK(history.verdict().rejected == 1);
  fail(history.add(kBob, StepFunction::kUses, 7, 3200), "");
  CHECK(history.findings() == "the resource rejects a write from a valid holder");
}

// --- Service -------------------------------------------------------------------------------------

TEST_CASE("the lock checker requires that each lock is taken after the last fault") {
  LockHistory history;
  history.take(kAlice, 5, 0);
  history.take(kBob, 7, 3000);
  history.fault("kill", 4000, 5000);
  history.take(2, 8, 6000).path = "other";
  CHECK(history.findings() == "nobody gets a lock after the last fault");
  history.take(kAlice, 9, 6000);
  CHECK(history.findings() == "");
}

TEST_CASE("the lock checker rejects a run in which no lock changed hands") {
  LockHistory history;
  CHECK(history.findings() == "no lock changed hands, so the run proves nothing");
  history.take(kAlice, 5, 0);
  history.take(kAlice, 7, 3000);
  CHECK(history.findings() == "no lock changed hands, so the run proves nothing");
}

// --- Answers -------------------------------------------------------------------------------------

/// Interprets a response to a request with fencing number 5. Returns text such as "fail refused".
std::string outcome(StepFunction function, unsigned status, std::string_view body) {
  Step step;
  step.function = function;
  step.number = 5;
  if (!interpret({.status = status, .body = body}, step)) return "malformed";
  if (step.type == EventType::kOk) return "ok " + std::to_string(step.number);
  return (step.type == EventType::kFail ? "fail " : "unknown ") + step.error;
}

TEST_CASE("a lock client maps each HTTP status to the outcome of its request") {
  CHECK(outcome(StepFunction::kTake, 200, "1798224000123001") == "ok 1798224000123001");
  CHECK(outcome(StepFunction::kRenew, 200, "5") == "ok 5");
  CHECK(outcome(StepFunction::kRelease, 200, "Done: lock is free\n") == "ok 5");
  CHECK(outcome(StepFunction::kRenew, 409, "Not renewed") == "fail refused");
  CHECK(outcome(StepFunction::kTake, 503, "no leader") == "fail 503 no leader");
  CHECK(outcome(StepFunction::kTake, 507, "full") == "fail 507 full");
  CHECK(outcome(StepFunction::kTake, 504, "late") == "unknown 504 late");
}

TEST_CASE("a lock client reports answers that ticketd never gives") {
  CHECK(outcome(StepFunction::kTake, 404, "") == "malformed");
  CHECK(outcome(StepFunction::kTake, 200, "yes") == "malformed");
  CHECK(outcome(StepFunction::kTake, 200, "0") == "malformed");
  CHECK(outcome(StepFunction::kRenew, 200, "6") == "malformed");
  CHECK(outcome(StepFunction::kTake, 403, "") == "malformed");
  CHECK(outcome(StepFunction::kTake, 307, "") == "malformed");
}

}  // namespace
}  // namespace ticketd::jepsen::lock
