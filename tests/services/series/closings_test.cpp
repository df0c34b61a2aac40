// Closings in every order, and during the pause after a recovery.
#include <doctest/doctest.h>

#include <array>
#include <optional>
#include <string>

#include "tests/services/series/books.h"

namespace ticketd::series {
namespace {

/// Two series with one number in each of the first three months of 2026.
struct TwinBooks : Applied<> {
  static constexpr unsigned kMonths = 3;

  TwinBooks() {
    wall_clock_s = 1'780'000'000;  // in May
    for (const char* name : {"s", "twin"}) {
      ask(Declare{.series = name,
                  .definition = {.format = "{year}-{month}-{number}", .restart = Restart::kMonthly},
                  .names_restart = true});
      for (unsigned month = 1; month <= kMonths; ++month) REQUIRE(takes(name, month, 1));
    }
  }
  bool takes(const char* name, unsigned month, unsigned day) {
    const Date date = Date::of(2026, month, day);
    return verdict(Take{name, date.text(), "", "", date}) == Verdict::kDone;
  }
  /// A day of 0 closes only the month, and a month of 0 the whole series. Updates the model.
  void close(unsigned month, unsigned day) {
    ++wall_clock_s;
    const Stamp stamp{wall_clock_s, std::to_string(wall_clock_s)};
    const Date date = Date::of(2026, month, day);
    if (month == 0) {
      REQUIRE(verdict(Close{"s", "", {}, stamp.user}) ==
              (whole ? Verdict::kRepeated : Verdict::kDone));
      whole = whole.value_or(stamp);
    } else if (day == 0) {
      REQUIRE(verdict(Close{"s", "2026-0" + std::to_string(month), 1, stamp.user}) ==
              (closed[month] ? Verdict::kRepeated : Verdict::kDone));
    } else {
      const bool advances = !whole && date > until && month <= kMonths;
      const Verdict given = verdict(CloseUntil{"s", date, stamp.user});
      REQUIRE((given == Verdict::kDone) == advances);
      REQUIRE((given == Verdict::kRepeated) == (date <= until));
      if (advances) until = date;
    }
    for (unsigned each = 1; each <= kMonths; ++each) {
      const bool has_ended = until >= Date::of(2026, each, each == 2 ? 28 : 31);
      if (!closed[each] && (whole || has_ended || (day == 0 && each == month)))
        closed[each] = stamp;
    }
  }

  Date until;
  std::optional<Stamp> whole;
  std::array<std::optional<Stamp>, 1 + kMonths> closed;
};

TEST_CASE("a later closing adds to the earlier ones, and changes none of them") {
  // The last one fails, because its day has not begun.
  const unsigned closings[8][2] = {{0, 0},  {1, 0},  {2, 0},  {1, 31},
                                   {2, 14}, {2, 15}, {3, 31}, {12, 31}};
  for (unsigned order = 0; order < 8 * 8 * 8; ++order) {
    CAPTURE(order);
    TwinBooks books;
    for (const unsigned each : {order / 64, order / 8 % 8, order % 8})
      books.close(closings[each][0], closings[each][1]);
    const Outcome shown = books.ask(Show{"s"});
    REQUIRE(shown.series.at(0).closed_until == books.until);
    REQUIRE(shown.series.at(0).closed == books.whole);
    for (unsigned month = 1; month <= TwinBooks::kMonths; ++month) {
      REQUIRE(shown.periods.at(month - 1).closed == books.closed[month]);
      const bool is_open = !books.closed[month] && books.until < Date::of(2026, month, 15);
      REQUIRE(books.takes("s", month, 15) == is_open);
      REQUIRE(books.takes("twin", month, 15));
    }
  }
}

TEST_CASE("a closing by date during a recovery's pause is sealed when the series is resumed") {
  Books books(kByMonth);
  books.issue("2026-01-05");
  books.recover();
  CHECK(books.verdict(CloseUntil{"s", on("2026-01-31")}) == Verdict::kPaused);
  books.accept(CloseUntil{"s", on("2026-01-31"), "", true});
  books.accept(CloseUntil{"s", on("2026-02-28"), "ann", true});
  CHECK(books.verdict(Void{"s", "r1", "late"}) == Verdict::kPaused);
  // The reference may have a lost number, so its document must not get another date.
  CHECK(books.issue("2026-01-06") == "paused");
  CHECK_FALSE(books.ask(Show{"s"}).periods.at(0).closed);
  Insert lost = books.old_documents(1, 2, "2026-02", on("2026-02-03"));
  lost.source = Source::kList;
  books.accept(lost);
  CHECK(books.verdict(EndAllRecoveryPauses{}) == Verdict::kListRequired);
  books.accept(EndRecoveryPause{"s"});
  books.accept(EndAllRecoveryPauses{});
  CHECK(books.ask(Show{"s"}).periods.at(1).closed.value().user == "ann");
  CHECK(books.verdict(Void{"s", "r1", "late"}) == Verdict::kPeriodClosed);
}

}  // namespace
}  // namespace ticketd::series
