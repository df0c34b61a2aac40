// Each check of timestamps catches its violation, and accepts correct histories.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "jepsen/history/fault_window.h"
#include "jepsen/timestamp/check.h"
#include "jepsen/timestamp/protocols.h"

namespace ticketd::jepsen::timestamp {
namespace {

/// The time of day at the beginning of a history.
constexpr std::int64_t kBeginUs = 1'800'000'000'000'000;

/// Builds histories. Times are in milliseconds, and each request takes 10 ms.
class Takes {
 public:
  /// Adds a successful request, whose first timestamp is `shown_us` after kBeginUs. Returns it, so
  /// that tests can change it.
  Step& take(std::int64_t sent_ms, std::int64_t shown_us, std::int64_t count = 1) {
    Step& step = history_.steps.emplace_back();
    step.type = EventType::kOk;
    step.function = StepFunction::kTake;
    step.node = 1;
    step.number = kBeginUs + shown_us;
    step.count = count;
    step.invoked_ns = sent_ms * 1'000'000;
    step.time_ns = (sent_ms + 10) * 1'000'000;
    step.clock_us = kBeginUs + step.time_ns / 1'000;
    return step;
  }
  Step& refusal(std::int64_t sent_ms, std::string_view error) {
    Step& step = take(sent_ms, 0);
    step.type = EventType::kFail;
    step.number = kMissing;
    step.error = error;
    return step;
  }
  void fault(const std::string& name, std::int64_t from_ms, std::int64_t to_ms) {
    history_.faults.push_back({from_ms * 1'000'000, std::string(kBeginFault) + name, ""});
    history_.faults.push_back({to_ms * 1'000'000, std::string(kEndFault) + name, ""});
  }

  Result<Verdict> verdict() {
    std::ranges::stable_sort(history_.steps, {}, &Step::time_ns);
    return check(history_);
  }
  /// Returns the texts of all findings, or "" if the history is correct.
  std::string findings() {
    const auto checked = verdict();
    REQUIRE(checked.ok());
    std::string found;
    for (const Finding& each : checked->findings) found += (found.empty() ? "" : "; ") + each.what;
    return found;
  }

 private:
  StepHistory history_;
};

// --- Order ---------------------------------------------------------------------------------------

TEST_CASE("timestamps may have gaps, and requests that overlap may get them in any order") {
  Takes takes;
  takes.take(0, 9'000, 1'000);
  takes.take(5, 8'999);
  takes.refusal(20, "503 no leader");
  takes.refusal(40, "no answer in time").type = EventType::kInfo;
  takes.take(60, 2'060'000);  // from a new leader
  CHECK(takes.findings() == "");
  const Verdict verdict = *takes.verdict();
  CHECK(verdict.requests == 5);
  CHECK(verdict.timestamps == 1'002);
  CHECK(verdict.timed == 3);
}

TEST_CASE("no fault excuses a timestamp that repeats or goes back") {
  Takes takes;
  takes.fault("clock-all", 0, 1);
  takes.take(10, 50'000, 1'000);
  SUBCASE("the last one of a range is issued again") {
    takes.take(10, 50'999);
    CHECK(takes.findings() == "number 1800000000050999 issued twice");
  }
  SUBCASE("a frozen leader answers from its memory") {
    takes.take(21, 49'999);
    CHECK(takes.findings().contains("B got a lower number"));
  }
}

// --- Highest -------------------------------------------------------------------------------------

TEST_CASE("the first timestamp must be above the request's highest") {
  Takes takes;
  takes.take(0, 5'000, 10).highest = kBeginUs + 4'999;
  CHECK(takes.findings() == "");
  takes.take(20, 25'000, 10).highest = kBeginUs + 25'000;
  CHECK(takes.findings() == "a timestamp is not above its request's highest");
}

TEST_CASE("a highest may be refused only if no client has received it or a larger timestamp") {
  Takes takes;
  takes.take(0, 5'000, 10);
  takes.refusal(5, kBehind).highest = kBeginUs + 5'009;
  takes.refusal(20, kBehind).highest = kBeginUs + 5'010;
  CHECK(takes.findings() == "");
  takes.refusal(20, kBehind).highest = kBeginUs + 5'009;
  CHECK(takes.findings() == "a highest is refused, although timestamps have reached it");
}

// --- The time ------------------------------------------------------------------------------------

TEST_CASE("a timestamp may be far ahead only after clocks that nobody outvotes were wrong") {
  const auto findings_after = [](const std::string& fault) {
    Takes takes;
    takes.fault(fault, 0, 100);
    takes.take(60'000, 64'010'000);
    return takes.findings();
  };
  for (const char* fault : {"kill-leader", "slow-links", "clock-leader"}) {
    CHECK(findings_after(fault) == "a timestamp is 4000 ms ahead of the time");
  }
  for (const char* fault : {"clock-all", "clock-jump", "clock-strobe", "clock-drift"}) {
    CHECK(findings_after(fault) == "");
  }
}

TEST_CASE("a later fault of the clocks does not excuse a timestamp that is ahead") {
  Takes takes;
  takes.take(0, 4'010'000);
  takes.fault("clock-all", 50, 100);
  takes.take(200, 5'000'000);
  CHECK(takes.findings() == "a timestamp is 4000 ms ahead of the time");
}

TEST_CASE("a timestamp may be before its request only while clocks are wrong or links are slow") {
  const auto findings = [](const std::string& fault, std::int64_t sent_ms) {
    Takes takes;
    takes.fault(fault, 0, 100);
    takes.take(sent_ms, (sent_ms - 2) * 1'000);
    return takes.findings();
  };
  CHECK(findings("pause-leader", 200) == "a timestamp is 2 ms before its request");
  CHECK(findings("clock-all", 200) == "");
  CHECK(findings("narrow-links", 200) == "");
  CHECK(findings("clock-all", 6'000) == "a timestamp is 2 ms before its request");
}

// --- Service -------------------------------------------------------------------------------------

TEST_CASE("a node may be too old for timestamps until it has issued one") {
  Takes takes;
  takes.refusal(0, kTooOld);
  takes.take(20, 25'000);
  takes.refusal(40, kTooOld).node = 2;
  CHECK(takes.findings() == "");
  takes.refusal(40, kTooOld);
  CHECK(takes.findings() == "a node that has issued timestamps asks for an upgrade");
}

TEST_CASE("timestamps must be issued after the last fault") {
  Takes takes;
  takes.refusal(0, kTooOld);
  CHECK(takes.findings().contains("proves nothing"));
  takes.take(20, 25'000);
  takes.fault("kill", 50, 100);
  CHECK(takes.findings() == "nobody gets a timestamp after the last fault");
}

TEST_CASE("a history of timestamps with a step that lacks its number is an error") {
  Takes takes;
  takes.take(0, 0).number = kMissing;
  CHECK(!takes.verdict().ok());
}

// --- Protocols -----------------------------------------------------------------------------------

/// Returns the first timestamp, the error, or "malformed".
template <class Answer>
std::string outcome_of(const Answer& answer, std::int64_t count, std::int64_t highest = kMissing) {
  Step step;
  step.count = count;
  step.highest = highest;
  if (!interpret(answer, step).ok()) return "malformed";
  return step.type == EventType::kOk ? std::to_string(step.number) : step.error;
}

TEST_CASE("an answer with timestamps has their count, and its outcome is never unknown") {
  const auto http = [](unsigned status, std::string_view body) {
    return client::HttpAnswer{.status = status, .body = body};
  };
  const auto redis = [](std::string_view bytes) {
    client::RedisReply reply;
    REQUIRE(take_redis_reply(bytes, reply) == client::Parsed::kWhole);
    return reply;
  };
  CHECK(outcome_of(http(200, "7"), 1) == "7");
  CHECK(outcome_of(http(200, "7-9"), 3) == "7");
  CHECK(outcome_of(http(200, "7-9"), 2) == "malformed");
  CHECK(outcome_of(http(200, "9007199254740992"), 1) == "malformed");
  CHECK(outcome_of(http(504, "unknown"), 1) == "malformed");
  CHECK(outcome_of(http(404, "Not found."), 1) == kTooOld);
  CHECK(outcome_of(http(503, "this feature needs a newer log format"), 1) == kTooOld);
  CHECK(outcome_of(http(409, "the timestamps are behind your application"), 1, 5) == kBehind);
  CHECK(outcome_of(http(409, "the timestamps are behind your application"), 1) == "malformed");

  CHECK(outcome_of(redis(":7\r\n"), 1) == "7");
  CHECK(outcome_of(redis("*2\r\n:7\r\n:9\r\n"), 3) == "7");
  CHECK(outcome_of(redis(":7\r\n"), 3) == "malformed");
  CHECK(outcome_of(redis("-UNKNOWN outcome\r\n"), 1) == "malformed");
  CHECK(outcome_of(redis("-ERR unknown command 'TICKET.TIMESTAMP'\r\n"), 1) == kTooOld);
  CHECK(outcome_of(redis("-CONFLICT they are behind your application\r\n"), 1, 5) == kBehind);
  CHECK(outcome_of(redis("-TRYAGAIN busy\r\n"), 1) == "TRYAGAIN busy");
}

}  // namespace
}  // namespace ticketd::jepsen::timestamp
