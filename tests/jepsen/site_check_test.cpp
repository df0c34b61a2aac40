// The checker of a site's return finds each way in which two clusters can break their promises.
#include "jepsen/series/site_check.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "tests/jepsen/series_histories.h"

namespace ticketd::jepsen::series {
namespace {

constexpr std::int64_t kNewNode = 2, kOldNode = 3;

/// The old site has issued id 5 and fencing number 7. It has returned, and refused each request.
struct ReturnHistory : SeriesHistory {
  ReturnHistory() {
    take("a", 1);
    issued(kTakeId, kOldNode, 5);
    issued(kTakeLock, kOldNode, 7);
    event("begin-return", "node 1, node 3");
    for (const StepFunction function : {kTakeId, kTakeLock, kTake}) {
      refused(function, "", kFenced).node = kOldNode;
    }
    issued(kTakeId, kNewNode, 100);
    issued(kTakeLock, kNewNode, 100);
  }

  Step& issued(StepFunction function, std::int64_t node, std::int64_t number) {
    Step& step = add(function, "", {});
    step.process = static_cast<std::uint32_t>(function);
    step.node = node;
    step.number = number;
    return step;
  }
  /// The client's patience lasts for one more request.
  void fails_at_new_site(StepFunction function, std::string_view error) {
    Step& step = issued(function, kNewNode, kMissing);
    step.type = EventType::kFail;
    step.error = error;
    step.until_ns = step.time_ns + 3;
  }
  std::string findings_with_first() { return findings_with({kFirstA}); }
};

TEST_CASE_FIXTURE(ReturnHistory, "a return is valid if only the old site and the series stop") {
  SUBCASE("the old site has nothing new") { take("a", 1).node = kNewNode; }
  SUBCASE("the old site has changes that the new cluster lacks") {
    take("a", 1).node = kNewNode;  // before the contact
    event("begin-keep");
    event("keep");
    fails_at_new_site(kTake, kFenced);
    event("healed-keep");
    fails_at_new_site(kTake, kPaused);
    take("a", 1).node = kNewNode;
    event("end-keep");
  }
  event("healed-return");
  issued(kTakeId, kOldNode, 101);  // the node has joined
  event("end-return");
  CHECK(findings_with_first() == "");
  CHECK(verdict()->sites.returns == 1);
  CHECK(verdict()->sites.ids == 3);
  CHECK(verdict()->sites.fencing_numbers == 2);
}

TEST_CASE_FIXTURE(ReturnHistory, "the new cluster must not repeat a number of the old site") {
  issued(kTakeId, kNewNode, 5);
  issued(kTakeLock, kNewNode, 7);
  add(kTake, "b", {"issued INV-0-1 b"}).node = kNewNode;
  CHECK(findings_with_first() ==
        "a number has two references: INV-0-1; a later take gets a number that is not higher: b; "
        "the same id is issued twice; the same fencing number is issued twice");
}

TEST_CASE_FIXTURE(ReturnHistory, "only a concurrent take may get a smaller id or fencing number") {
  issued(kTakeId, kNewNode, 98).invoked_ns -= 4;
  issued(kTakeLock, kNewNode, 98).invoked_ns -= 4;
  CHECK(findings_with_first() == "");
  issued(kTakeId, kNewNode, 99);
  issued(kTakeLock, kNewNode, 99);
  CHECK(findings_with_first() ==
        "a later take gets a smaller id; a later take gets a smaller fencing number");
}

TEST_CASE_FIXTURE(ReturnHistory, "the old site must issue nothing, not even unused numbers") {
  issued(kTakeId, 1, 101);
  issued(kTakeLock, kOldNode, 101);
  SUBCASE("a take") { take("b", 2).node = kOldNode; }
  SUBCASE("a batch") { batch("b", {2}).node = kOldNode; }
  CHECK(findings_with({kFirstA, kSecondB}) ==
        "the old site serves ids; the old site serves locks; the old site serves series");
}

TEST_CASE_FIXTURE(ReturnHistory, "the new cluster must not fence its ids or locks even once") {
  fails_at_new_site(kTakeId, kFenced);
  fails_at_new_site(kTakeLock, kFenced);
  CHECK(findings_with_first() ==
        "the new cluster fences its ids; the new cluster fences its locks");
}

TEST_CASE_FIXTURE(ReturnHistory, "the new cluster may hold an election, but must not pause") {
  for (int election = 0; election < 2; ++election) {
    fails_at_new_site(kTakeId, "503");
    fails_at_new_site(kTakeId, "503");
    issued(kTakeId, kNewNode, 101 + election);
  }
  CHECK(findings_with_first() == "");
  for (int request = 0; request < 3; ++request) fails_at_new_site(kTakeLock, "503");
  CHECK(findings_with_first() == "the new cluster serves no locks for too long");
}

TEST_CASE_FIXTURE(ReturnHistory, "a site with nothing new must not stop the new cluster's series") {
  fails_at_new_site(kTake, kFenced);
  CHECK(findings_with_first() ==
        "the new cluster stops its series for a site that has nothing new");
}

TEST_CASE_FIXTURE(ReturnHistory, "series that lack changes of the old site must wait for keep") {
  refused(kTake, "b", kFenced).node = kOldNode;
  event("begin-keep");
  event("keep");
  SUBCASE("a take") { take("b", 2).node = kNewNode; }
  SUBCASE("a batch with one new reference") { batch("ab", {1, 2}).node = kNewNode; }
  event("healed-keep");
  event("end-keep");
  CHECK(findings_with({kFirstA, kSecondB}) ==
        "the new cluster serves series, although it lacks changes of the old site");
}

TEST_CASE_FIXTURE(ReturnHistory, "a repeated take may succeed before the command keep has ended") {
  SUBCASE("after a take") { unknown(kTake, "b").node = kNewNode; }
  SUBCASE("after a batch") { batch("ab").node = kNewNode; }
  event("begin-keep");
  event("keep");
  take("b", 2).node = kNewNode;
  batch("ab", {1, 2}).node = kNewNode;
  event("healed-keep");
  event("end-keep");
  CHECK(findings_with({kFirstA, kSecondB}) == "");
}

TEST_CASE_FIXTURE(SeriesHistory, "a return proves nothing unless both sites have answered") {
  take("a", 1);
  event("begin-return", "node 1, node 3");
  refused(kTakeId, "", "connection refused").node = kOldNode;
  read({kFirstA});
  const Result<Verdict> checked = verdict();
  CHECK(checked->findings.size() == 5);
  for (const Finding& finding : checked->findings) CHECK_FALSE(finding.is_violation);
}

}  // namespace
}  // namespace ticketd::jepsen::series
