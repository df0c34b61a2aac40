// Each subject of a run gets its own verdict.
#include "jepsen/run_result.h"

#include <doctest/doctest.h>

#include <fstream>
#include <string>
#include <utility>

#include "jepsen/command.h"
#include "jepsen/plugin.h"
#include "jepsen/report/headline.h"
#include "jepsen/ticket/commands.h"
#include "tests/jepsen/histories.h"
#include "tests/jepsen/scratch.h"

namespace ticketd::jepsen {
namespace {

/// Returns the two lines of a request and its answer.
std::string exchange_lines(int second, const std::string& function, const std::string& answer) {
  const std::string start = "{:process 1, :f :" + function + ", :path \"a\", :data 0, :time " +
                            std::to_string(second) + "000000000, :type ";
  return start + ":invoke}\n" + start + answer + "}\n";
}

/// Lets the named plug-in check a history, which must not affect the verdicts of the others.
Judgment judged_by(std::string_view name, const std::string& lines) {
  const Scratch scratch;
  RunResult result;
  Judgment judged;
  for (const auto& plugin : make_plugins()) {
    if (plugin->subject().name != name) continue;
    std::ofstream(scratch.path / "history") << plugin->format().title << '\n' << lines;
    const Status checked = plugin->check_file(scratch.path / "history", result);
    REQUIRE_MESSAGE(checked.ok(), checked.error().message);
    judged = result.judgment(plugin->subject());
  }
  CHECK(result.judgments.size() == 1);
  CHECK(result.good() == judged.problems.empty());
  CHECK(result.summary.contains(judged.name + ": " + name_of(judged.rating)));
  return judged;
}

TEST_CASE("a violation is attributed to the service whose history has it, with its lines") {
  const std::string cases[][4] = {
      {"tree", "sync", ":zxid 8", ":zxid 7"},
      {"locks", "take", ":number 8", ":number 7"},
      {"series", "take", ":names [\"issued INV-0-1 a\"]", ":names [\"issued INV-0-2 a\"]"}};
  for (const auto& [name, function, first, second] : cases) {
    const Judgment judged = judged_by(name, exchange_lines(1, function, ":ok, " + first) +
                                                exchange_lines(9, function, ":ok, " + second));
    CHECK(judged.rating == Rating::kViolated);
    CHECK(judged.problems.contains("(line 5)"));
  }
}

TEST_CASE("a history in which nothing happened is undecided") {
  for (const char* name : {"tree", "locks", "series", "timestamps"}) {
    CHECK(judged_by(name, "").rating == Rating::kUndecided);
  }
}

TEST_CASE("sequences are valid only if a request succeeded and the checker agrees") {
  const auto rating = [](const Verdict& verdict) { return judgments_of(verdict, {}).at(0).rating; };
  Histories histories;
  CHECK(rating(histories.verdict()) == Rating::kNotChecked);
  CHECK(rating(histories.failed(0, 1).unknown(2).verdict()) == Rating::kUndecided);
  Verdict verdict = histories.took(3, 4, 0).verdict();
  CHECK(rating(verdict) == Rating::kValid);
  verdict.decision = Decision::kUndecided;
  CHECK(rating(verdict) == Rating::kUndecided);
  CHECK(rating(histories.took(5, 6, 0).verdict()) == Rating::kViolated);
}

TEST_CASE("a failure affects only its subject, and a valid history does not undo it") {
  RunResult result;
  result.judgment(kAvailabilitySubject);
  result.add_failures(kNodesSubject, {});
  result.rate(kNodesSubject, Rating::kValid, "3 nodes");
  CHECK(result.good());
  result.add_failures(kSequencesSubject, {"a malformed answer"});
  result.rate(kSequencesSubject, Rating::kValid, "9 requests");
  CHECK_FALSE(result.good());
  CHECK(result.failures == std::vector<std::string>{"a malformed answer"});
  CHECK(describe(result.judgments) ==
        "  availability  not checked  not part of this run\n"
        "  nodes         valid        3 nodes\n"
        "  sequences     FAILED       9 requests\n");
}

TEST_CASE("a report that is written again passes only if run.json says that the run did") {
  const std::string start = R"({"command": "", "election_timeout_ms": 1, "parameters": {}, )";
  const auto with_verdict = [](const std::string& name) {
    return R"("failures": [], "verdicts": {"locks": {"verdict": ")" + name +
           R"(", "promise": "", "basis": "", "problems": ""}}})";
  };
  const std::pair<std::string, int> cases[] = {
      {with_verdict("valid"), kExitPassed},
      {with_verdict("not checked"), kExitPassed},
      {with_verdict("UNDECIDED"), kExitFailed},
      {with_verdict("FAILED"), kExitFailed},
      {with_verdict("VIOLATED"), kExitFailed},
      {with_verdict("unheard of"), kExitFailed},
      {R"("failures": []})", kExitPassed},  // as 1.1.0 wrote it
      {R"("failures": ["a crash"]})", kExitFailed},
      {R"("failures": ["a crash"], "verdicts": {"locks": {}}})", kExitFailed},
      {R"("failures": ["cut o)", kExitFailed}};
  const Scratch scratch;
  std::ofstream(scratch.path / "history.edn").close();
  for (const auto& [rest, exit_code] : cases) {
    const std::string facts = start + rest;
    std::ofstream(scratch.path / "run.json") << facts;
    CHECK_MESSAGE(run_report(scratch.path / "history.edn", {}) == exit_code, facts);
  }
}

}  // namespace
}  // namespace ticketd::jepsen
