// The rules that keep a series from repeating the numbers of its application or its predecessor.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/services/series/books.h"

namespace ticketd::series {
namespace {

using enum Verdict;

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

}  // namespace
}  // namespace ticketd::series
