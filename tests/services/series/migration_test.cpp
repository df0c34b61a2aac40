// The rules that keep a series from repeating the numbers of its application or its predecessor.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/services/series/applied.h"

namespace ticketd::series {
namespace {

using enum Verdict;

Date on(const std::string& day) { return Date::parse(day).value(); }

/// Counts the work of an entry, which does not depend on the machine's speed.
struct CountedRecords : services::MapRecords {
  std::optional<std::string> find(std::string_view key) override {
    ++finds;
    return MapRecords::find(key);
  }
  std::vector<services::Record> list(const services::Range& range) override {
    ++lists;
    return MapRecords::list(range);
  }

  std::size_t finds = 0, lists = 0;
};

/// The series "s" at the beginning of 2026-12-30.
struct Books : Applied<CountedRecords> {
  explicit Books(const Definition& definition, std::uint8_t first_version = Batch{}.version)
      : numbering(definition) {
    version = first_version;
    wall_clock_s = 1'798'588'800;
    accept(Declare{.series = "s", .definition = definition, .names_restart = numbering.restarts()});
  }
  void accept(const Request& request) {
    const Outcome outcome = ask(request);
    REQUIRE_MESSAGE(outcome.verdict == kDone, outcome.message);
  }
  /// Takes a number for a new reference. Returns its text, or the name of the refusal.
  std::string issue(const std::string& day, const std::string& highest = "") {
    const Outcome outcome =
        ask(Take{"s", "r" + std::to_string(++takes), "", "", on(day), "", highest});
    return outcome.is_refused() ? std::string(name_of(outcome.verdict))
                                : outcome.documents.at(0).text;
  }
  /// The references are "old" with the number.
  Insert old_documents(std::uint64_t first, std::uint64_t last, const std::string& period = "",
                       Date date = {}) const {
    Insert insert{"s", period, Source::kImport, {}};
    for (std::uint64_t number = first; number <= last; ++number) {
      insert.documents.push_back({.reference = "old" + std::to_string(number),
                                  .number = number,
                                  .text = numbering.text(period, number, {}),
                                  .date = date});
    }
    return insert;
  }

  const Numbering numbering;
  int takes = 0;
};

const Definition kByMonth{"{yy}{month}-{number}", 1, kNumberMax, Restart::kMonthly};

TEST_CASE("a take is refused until the series has reached the application's newest number") {
  Books books(kByMonth);
  CHECK(books.issue("2026-03-01", "2603-826") == "register-behind");
  books.accept(Continue{"s", "2026-03", 825});
  CHECK(books.issue("2026-04-01", "2603-826") == "register-behind");
  CHECK(books.issue("2026-03-01", "INV-1") == "register-behind");
  CHECK(books.issue("2026-03-01", "2603-825") == "2603-826");
  CHECK(books.verdict(Take{.series = "s", .reference = "r4", .highest = "2603-999"}) == kRepeated);
  books.accept(Reformat{"s", "R" + kByMonth.format});
  CHECK(books.issue("2026-03-01", "2603-826") == "R2603-827");

  Books started({"{number}", 100});
  CHECK(started.issue("2026-03-01", "100") == "register-behind");
  CHECK(started.issue("2026-03-01", "99") == "100");
}

TEST_CASE("a late invoice begins no month before the migration, until that month is continued") {
  for (const std::uint8_t version : {std::uint8_t{2}, std::uint8_t{3}}) {
    for (const bool imports : {false, true}) {
      Books books(kByMonth, version);
      books.accept(imports ? Request(books.old_documents(1, 2, "2026-03"))
                           : Continue{"s", "2026-03", 2});
      books.version = 3;
      CHECK(books.issue("2026-02-28") == "period-before-migration");
      CHECK(books.issue("2026-05-01") == "2605-1");
      CHECK(books.issue("2026-04-01") == "2604-1");
      books.accept(Continue{"s", "2026-02", 0});
      CHECK(books.issue("2026-02-28") == "2602-1");
      CHECK(books.issue("2026-01-31") == "period-before-migration");
    }
  }
}

TEST_CASE("removing a mistyped period opens the months that only it has shut") {
  for (const std::uint64_t last : {0U, 7U}) {
    Books books(kByMonth);
    books.accept(Continue{"s", "2026-03", 0});
    books.accept(Continue{"s", "2027-03", last});
    CHECK(books.issue("2026-04-01") == "period-before-migration");
    books.accept(Correct{"s", "2027-03", 0, last});
    CHECK(books.issue("2026-04-01") == "2604-1");
    CHECK(books.issue("2026-02-01") == "period-before-migration");
  }
}

TEST_CASE("if too many periods are continued with 0, the oldest one is shut again") {
  Books books({"{year}-{number}"});
  for (std::size_t i = 0; i <= kContinuedEmptyMax; ++i)
    books.accept(Continue{"s", std::to_string(1950 + i), 0});
  CHECK(books.issue("1950-01-01") == "period-before-migration");
  CHECK(books.issue("1951-01-01") == "1951-1");
  books.accept(Continue{"s", "1950", 0});
  CHECK(books.issue("1950-01-01") == "1950-1");
}

TEST_CASE("a continuation takes neither a printed number for a counter, nor a far future period") {
  Books books({"{yy}{number:4}"});
  CHECK(books.ask(Continue{"s", "2026", 260'812}).message.ends_with("only the counter, 812"));
  CHECK(books.verdict(Continue{"s", "2062", 812}) == kDateInFuture);
  books.accept(Continue{"s", "2026", 812});
  CHECK(books.issue("2026-03-01") == "260813");
}

TEST_CASE("a continuation after an import adds gaps, until ticketd has issued a number") {
  Books books({"{number}"});
  books.accept(books.old_documents(1, 2));
  CHECK(books.verdict(Continue{"s", "", 1}) == kRepeated);
  CHECK(books.verdict(Continue{"s", "", 2 + kPageMax + 1}) == kWrongLastNumber);
  books.accept(Continue{"s", "", 4});
  books.take("a");
  CHECK(books.lines() == "1=old1 2=old2 3:gap 4:gap 5=a");
  CHECK(books.verdict(Continue{"s", "", 6}) == kPeriodInUse);
}

TEST_CASE("an import may go below the start, but leaves no hole and moves no counter back") {
  Books books({"{number}", 10});
  CHECK(books.verdict(books.old_documents(7, 8)) == kConflict);
  books.accept(books.old_documents(8, 9));
  CHECK(books.verdict(Reformat{"s", "R{number}", 9}) == kUnfitFormat);
  books.take("a");
  books.accept(books.old_documents(7, 9));
  books.accept(VoidNumber{"s", "7", "canceled"});
  CHECK(books.lines() == "7:void 8=old8 9=old9 10=a");
}

TEST_CASE("a second import adds the dates and fingerprints that are missing, and replaces none") {
  Books books({"{number}"});
  books.accept(books.old_documents(1, 1));
  for (const char* day : {"2026-03-01", "2026-03-02"}) {
    Insert again = books.old_documents(1, 1, "", on(day));
    again.documents.at(0).fingerprint = day;
    books.accept(again);
    const Document stored = books.ask(FindNumber{"s", "1"}).documents.at(0);
    CHECK(stored.date == on("2026-03-01"));
    CHECK(stored.fingerprint == "2026-03-01");
  }
}

TEST_CASE("the books of a counter that runs on can be closed until a day that has begun") {
  Books books({"{number}"});
  books.issue("2025-12-31");
  CHECK(books.verdict(CloseUntil{"s", on("2026-12-31")}) == kDateInFuture);
  books.accept(CloseUntil{"s", on("2025-12-31")});
  CHECK(books.verdict(CloseUntil{"s", on("2025-06-30")}) == kRepeated);
  CHECK(books.issue("2025-12-31") == "date-closed");
  CHECK(books.verdict(VoidNumber{"s", "1", "late"}) == kDateClosed);
  CHECK(books.verdict(books.old_documents(2, 2, "", on("2025-01-01"))) == kDateClosed);
  CHECK(books.take("r1") == "1");
  CHECK(books.issue("2026-01-01") == "2");
}

TEST_CASE("closing until a day closes the months that end by then, even without numbers") {
  Books books(kByMonth);
  books.issue("2024-02-01");
  books.accept(CloseUntil{"s", on("2024-02-28")});
  CHECK(books.verdict(Continue{"s", "2024-01", 5}) == kPeriodClosed);
  CHECK(books.issue("2024-02-29") == "2402-2");
  books.accept(CloseUntil{"s", on("2024-02-29"), "ann"});
  CHECK(books.ask(Show{"s"}).periods.at(0).closed == Stamp{books.wall_clock_s, "ann"});
}

TEST_CASE("a void waits for the end of a recovery's pause, but not of an operator's") {
  Books books({"{number}"});
  books.take("a");
  books.accept(SetOperatorPause{"s"});
  books.recover();
  CHECK(books.verdict(Void{"s", "a", "why"}) == kPaused);
  CHECK(books.verdict(VoidNumber{"s", "1", "why"}) == kPaused);
  books.accept(EndRecoveryPause{"s"});
  books.accept(Void{"s", "a", "why"});
}

TEST_CASE("a mistaken format can be taken back until it has printed a number") {
  Books books({"A{number}"});
  books.take("a");
  books.accept(Reformat{"s", "A1{number}"});
  const Reformat back{"s", "A{number}"};
  SUBCASE("unused") {
    books.accept(back);
    CHECK(books.take("b") == "A2");
  }
  SUBCASE("used by a take") {
    CHECK(books.take("b") == "A12");
    CHECK(books.verdict(back) == kUnfitFormat);
  }
  SUBCASE("used by an import") {
    books.accept(
        Insert{"s", "", Source::kImport, {{.reference = "old", .number = 0, .text = "A10"}}});
    CHECK(books.verdict(back) == kUnfitFormat);
  }
}

TEST_CASE("a new format is compared with each of more than a thousand labels") {
  Books books({"{period}-{number}"}, 2);
  std::vector<Request> takes{Take{"s", "last", "ZC1"}};
  for (std::size_t i = 0; i < kPageMax; ++i)
    takes.emplace_back(Take{"s", std::to_string(i), "C" + std::to_string(i)});
  books.apply_all(takes);
  const Reformat harmless{"s", "INV-{period}-{number}"};
  CHECK(books.verdict(harmless) == kUnfitFormat);
  books.version = 3;
  CHECK(books.verdict(Reformat{"s", "Z{period}-{number}"}) == kUnfitFormat);
  books.accept(harmless);
}

TEST_CASE("a label that is not in NFC begins no period, but an existing one goes on") {
  Books books({"{period}-{number}"}, 2);
  books.accept(Take{"s", "a", "Ko\u0308ln"});
  books.version = 3;
  books.accept(Take{"s", "b", "Ko\u0308ln"});
  books.accept(Take{"s", "c", "Z\u00fcrich"});
  CHECK(books.verdict(Take{"s", "d", "Zu\u0308rich"}) == kInvalidPeriod);
  CHECK(books.verdict(Continue{"s", "Zu\u0308rich", 1}) == kInvalidPeriod);
  CHECK(books.verdict(books.old_documents(1, 1, "Zu\u0308rich")) == kInvalidPeriod);
}

TEST_CASE("the first takes after an upgrade do little work each, even in one large entry") {
  constexpr std::size_t kTakes = 100;
  Books books(kByMonth, 2);
  books.accept(Continue{"s", "2026-03", 2});
  std::vector<Request> in_many_series;
  for (std::size_t i = 0; i < kTakes; ++i) {
    books.accept(Declare{std::to_string(i), {"{year}-{number}"}});
    in_many_series.emplace_back(Take{std::to_string(i), "a", "", "", on("2026-03-01")});
  }
  books.version = 3;
  books.apply_all(std::vector<Request>(kTakes, Take{"s", "refused", "", "", on("2026-02-01")}));
  CHECK(books.records.lists == 1);
  books.records.finds = 0;
  books.apply_all(in_many_series);
  CHECK(books.records.finds < 10 * kTakes);
}

TEST_CASE("the first take of a new series lists no periods") {
  Books books(kByMonth);
  CHECK(books.issue("2026-03-01") == "2603-1");
  CHECK(books.records.lists == 0);
}

}  // namespace
}  // namespace ticketd::series
