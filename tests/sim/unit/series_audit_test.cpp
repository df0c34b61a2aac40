// Tests that the checks of series accept correct histories, and reject wrong ones.
#include "tests/sim/series/series_audit.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "services/series/state_machine.h"
#include "tests/sim/checks/recovery_check.h"
#include "tests/sim/series/series_recovery.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

series::Take take_for(const std::string& reference, const std::string& user = "") {
  return {"invoices", reference, "", user};
}

/// A real state machine and its audit. The series has a max of 3, and reference "a" has number 1.
struct SeriesHistory {
  SeriesHistory() {
    run(series::Declare{"invoices", {"{number}", 1, 3}});
    run(take_for("a"));
  }

  /// Returns the state machine's outcome, which the audit does not see.
  series::Outcome apply(const series::Request& change) {
    series::EntryCommand command(series::LogEntry{0, 0, {change}});
    state.apply(state.position().index + 1, raft::Term(1), &command);
    return command.outcome(0);
  }
  series::Outcome commit(const series::Request& change) {
    series::Outcome outcome = apply(change);
    audit.committed(state.position().index, {0, 0, {change}}, {outcome});
    return outcome;
  }
  series::Outcome run(const series::Request& change) {
    const std::uint64_t id = audit.sent(change);
    series::Outcome outcome = commit(change);
    audit.answered(id, outcome);
    return outcome;
  }
  /// Commits a change with an outcome of the test's choice, without the state machine.
  void forge(const series::Request& change, const series::Outcome& outcome) {
    audit.sent(change);
    audit.committed(state.position().index + 1, {0, 0, {change}}, {outcome});
  }
  static series::Outcome issued(const std::string& reference, std::uint64_t number) {
    return {
        .documents = {{.reference = reference, .number = number, .text = std::to_string(number)}}};
  }
  void recover(const series::Request& first) {
    const raft::Entry entry{state.position().index + 1, raft::Term(2), raft::EntryType::kCommand,
                            raft::Payload(series::encode(series::LogEntry{0, 0, {first}}))};
    check_series_recovery(state, {entry}, audit);
  }

  CopiedRecords records{RecordStore()};
  services::StateStore state{records, {}};
  SeriesAudit audit;
};

TEST_CASE_FIXTURE(SeriesHistory, "a take must give a new reference the next number") {
  SUBCASE("the next number") { CHECK_NOTHROW(forge(take_for("b"), issued("b", 2))); }
  SUBCASE("a number of another reference") {
    CHECK_THROWS_AS(forge(take_for("b"), issued("b", 1)), Violation);
  }
  SUBCASE("a hole") { CHECK_THROWS_AS(forge(take_for("b"), issued("b", 3)), Violation); }
  SUBCASE("a second number") { CHECK_THROWS_AS(forge(take_for("a"), issued("a", 2)), Violation); }
}

TEST_CASE_FIXTURE(SeriesHistory, "the message about a wrong outcome names the field that differs") {
  const series::CloseUntil close{"invoices", series::Date::of(1969, 12, 31)};
  const auto changed = [](series::Outcome outcome) {
    outcome.series.at(0).closed_until = {};
    return outcome;
  };
  const doctest::Contains field(": series[0].closed_until is unset, expected 1969-12-31");
  SUBCASE("in the log") { CHECK_THROWS_WITH(forge(close, changed(apply(close))), field); }
  SUBCASE("in an answer") {
    const std::uint64_t id = audit.sent(close);
    CHECK_THROWS_WITH(audit.answered(id, changed(commit(close))), field);
  }
}

TEST_CASE_FIXTURE(SeriesHistory, "a batch must give all its new references consecutive numbers") {
  const series::TakeMany batch = batch_of({take_for("b"), take_for("a"), take_for("c")});
  series::Outcome outcome = apply(batch);
  SUBCASE("the next numbers") { CHECK_NOTHROW(forge(batch, outcome)); }
  SUBCASE("a number is missing") {
    outcome.runs.pop_back();
    CHECK_THROWS_WITH(forge(batch, outcome), "a batch is answered only in part");
  }
  SUBCASE("another order") {
    std::swap(outcome.runs.at(0), outcome.runs.at(2));
    CHECK_THROWS_WITH(forge(batch, outcome), "the new numbers of a batch are not consecutive");
  }
}

TEST_CASE_FIXTURE(SeriesHistory, "a refused batch must take nothing, in any of its attempts") {
  const series::TakeMany batch = batch_of({take_for("b"), take_for("a")});
  const series::Void void_of_a{"invoices", "a", "abandoned"};
  const std::uint64_t id = audit.sent(batch);
  SUBCASE("a part of it remains after an unknown outcome") {
    audit.answered(id, services::Unknown{});
    run(void_of_a);
    CHECK(commit(batch).is_refused());
    apply(take_for("b"));
    CHECK_THROWS_AS(run(take_for("c")), Violation);
  }
  SUBCASE("its first attempt has succeeded") {
    commit(batch);
    run(void_of_a);
    const series::Outcome refusal = commit(batch);
    CHECK_THROWS_AS(audit.answered(id, refusal), Violation);
  }
}

TEST_CASE_FIXTURE(SeriesHistory, "a void reference must never get a number") {
  run(series::Void{"invoices", "b", "abandoned"});
  CHECK(run(take_for("b", "first")).verdict == series::Verdict::kVoid);
  CHECK_THROWS_AS(forge(take_for("b"), issued("b", 2)), Violation);
}

TEST_CASE_FIXTURE(SeriesHistory, "the audit names the promise that an outcome breaks") {
  SUBCASE("a text on two documents") {
    series::Outcome second = issued("b", 2);
    second.documents.at(0).text = "1";
    CHECK_THROWS_WITH(forge(take_for("b"), second), "two documents have the text 1");
  }
  SUBCASE("another fingerprint") {
    series::Outcome again = issued("a", 1);
    again.documents.at(0).fingerprint = "9f2c";
    CHECK_THROWS_WITH(forge(take_for("a", "ann"), again), "the fingerprint of 1 has changed");
  }
  SUBCASE("a number in a closed period") {
    run(series::Close{"invoices", "", 1});
    CHECK_THROWS_WITH(forge(take_for("b"), issued("b", 2)), "the closed period of 2 has changed");
  }
  SUBCASE("a number with a closed date") {
    series::Outcome late = issued("b", 2);
    late.documents.at(0).date = series::Date::of(1969, 12, 31);
    run(series::CloseUntil{"invoices", late.documents.at(0).date});
    CHECK_THROWS_WITH(forge(take_for("b"), late), "2 has changed, although its date is closed");
  }
  SUBCASE("a date out of order") {
    run(series::Declare{
        .series = "credits", .definition = {.has_ordered_dates = true}, .names_dates = true});
    run(series::Take{.series = "credits", .reference = "a", .date = series::Date::of(1969, 2, 1)});
    CHECK_THROWS_WITH(forge(series::Take{"credits", "b"}, issued("b", 2)),
                      "the date of 2 is out of order");
  }
}

TEST_CASE_FIXTURE(SeriesHistory,
                  "a harmless new format must be accepted, and a colliding one not") {
  const series::Outcome refusal{series::Verdict::kUnfitFormat};
  SUBCASE("another width") {
    CHECK_THROWS_AS(forge(series::Reformat{"invoices", "{number:5}"}, refusal), Violation);
  }
  SUBCASE("another prefix") {
    run(series::Declare{"credits", {"CN-{number}"}});
    run(series::Take{"credits", "a"});
    CHECK_THROWS_AS(forge(series::Reformat{"credits", "GS-{number}"}, refusal), Violation);
  }
  SUBCASE("a collision") {
    run(series::Reformat{"invoices", "1{number}"});
    run(take_for("b"));
    SeriesModel model = audit.model();
    const series::LogEntry entry{0, 0, {series::Reformat{"invoices", "{number}"}}};
    CHECK(model.apply(entry, {series::Outcome{}}).at(0) == refusal);
  }
}

TEST_CASE_FIXTURE(SeriesHistory, "a change of a series must be answered with its logged outcome") {
  const std::uint64_t id = audit.sent(take_for("b"));
  SUBCASE("not committed") { CHECK_THROWS_AS(audit.answered(id, issued("b", 2)), Violation); }
  SUBCASE("another outcome") {
    commit(take_for("b"));
    CHECK_THROWS_AS(audit.answered(id, issued("b", 3)), Violation);
  }
}

TEST_CASE_FIXTURE(SeriesHistory, "only a known reference may get its number without an entry") {
  series::Outcome known = issued("a", 1);
  known.verdict = series::Verdict::kRepeated;
  CHECK_NOTHROW(audit.answered(audit.sent(take_for("a", "first")), known));
  run(series::Void{"invoices", "a", "abandoned"});
  CHECK_THROWS_AS(audit.answered(audit.sent(take_for("a", "second")), known), Violation);
}

TEST_CASE_FIXTURE(SeriesHistory, "a refused take must not be in the log") {
  const std::uint64_t id = audit.sent(take_for("b"));
  SUBCASE("before the refusal") {
    commit(take_for("b"));
    CHECK_THROWS_AS(audit.answered(id, services::Refusal{}), Violation);
  }
  SUBCASE("after the refusal") {
    audit.answered(id, services::Refusal{});
    CHECK_THROWS_AS(commit(take_for("b")), Violation);
  }
  SUBCASE("but an unknown outcome allows any number of copies") {
    audit.answered(id, services::Unknown{});
    commit(take_for("b"));
    CHECK_NOTHROW(commit(take_for("b")));
  }
}

TEST_CASE_FIXTURE(SeriesHistory, "a take that the state machine refused must have no later copy") {
  const series::Take early{"credits", "a"};
  CHECK(run(early).verdict == series::Verdict::kNoSeries);
  run(series::Declare{"credits"});
  CHECK_THROWS_AS(commit(early), Violation);
}

TEST_CASE_FIXTURE(SeriesHistory, "a declaration may be in the log only as often as it was sent") {
  run(series::Declare{"credits"});
  run(series::Declare{"credits"});
  CHECK_THROWS_AS(commit(series::Declare{"credits"}), Violation);
}

TEST_CASE_FIXTURE(SeriesHistory, "a read of a series must see a state from while it was open") {
  const series::Numbers read{"invoices"};
  const series::Outcome before = audit.model().read(read).value();
  const std::uint64_t first = audit.sent(read);
  const std::uint64_t second = audit.sent(read);
  run(take_for("b"));
  series::Outcome after = audit.model().read(read).value();
  CHECK_NOTHROW(audit.answered(first, before));
  CHECK_NOTHROW(audit.answered(second, after));
  CHECK_THROWS_AS(audit.answered(audit.sent(read), before), Violation);
  after.documents.erase(after.documents.begin());
  CHECK_THROWS_AS(audit.answered(audit.sent(read), after), Violation);
}

TEST_CASE_FIXTURE(SeriesHistory, "a recovery must pause a series, and keep its register") {
  SUBCASE("a number was lost") {
    forge(take_for("b"), issued("b", 2));
    CHECK_NOTHROW(recover(series::BeginRecoveryPause{}));
  }
  SUBCASE("no pause") { CHECK_THROWS_AS(recover(series::EndAllRecoveryPauses{}), Violation); }
  SUBCASE("the register has an extra line") {
    apply(take_for("b"));
    CHECK_THROWS_AS(recover(series::BeginRecoveryPause{}), Violation);
  }
  SUBCASE("a link is missing") {
    records.remove(series::link_key(0, "a"));
    CHECK_THROWS_AS(recover(series::BeginRecoveryPause{}), Violation);
  }
}

}  // namespace
}  // namespace ticketd::sim
