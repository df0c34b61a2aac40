// A bug in a caller of Edits must stop the node before it damages the register.
#include <doctest/doctest.h>

#include "services/series/changes/edits.h"
#include "tests/death.h"
#include "tests/services/series/books.h"

namespace ticketd::series {
namespace {

TEST_CASE("an edit that would damage the register aborts") {
  Books books({"{year}-{number}", 1, 3, Restart::kYearly});
  books.accept(Take{"s", "closed", "", "", on("2025-03-01")});
  books.accept(Take{"s", "open", "", "", on("2026-03-01"), "9f2c"});
  books.accept(Void{"s", "open", "canceled", "", "9f2c"});
  books.accept(CloseUntil{"s", on("2026-01-31")});
  const LogEntry entry;
  const std::string name = "s";
  Edits edits(books.state, entry);
  OpenSeries& series = edits.series_named(name).value();

  const auto append = [&](const Place& first, const std::string& day, std::size_t count) {
    return [=, &edits, &series] {
      edits.append_lines(series, first, std::vector<PackedTake>(count, {"new", on(day)}), "");
    };
  };
  CHECK_FALSE(run_in_child(append({"2026", 2}, "2026-03-01", 1)).aborted);
  check_aborts_with(append({"2026", 1}, "2026-03-01", 1), "(1 and 2)");
  check_aborts_with(append({"2026", 3}, "2026-03-01", 1), "(3 and 2)");
  check_aborts_with(append({"2026", 2}, "2026-03-01", 3), "definition.max");
  check_aborts_with(append({"2026", 2}, "2026-01-31", 1), "closed_until");
  check_aborts_with(append({"2025", 2}, "2026-03-01", 1), "is_closed");
  series.stored.definition.has_ordered_dates = true;
  check_aborts_with(append({"2026", 2}, "2026-02-28", 1), "latest_date");
  series.stored.is_paused_by_operator = true;
  check_aborts_with(append({"2026", 2}, "2026-03-01", 1), "issues_numbers");

  const Line known = find_record<Line>(books.state, line_key(0, "2026", 1)).value();
  const auto replace = [&](void (*change)(Line&)) {
    Line line = known;
    change(line);
    return [&, line] { edits.put_line(series, {"2026", 1}, line, known); };
  };
  check_aborts_with(replace([](Line& line) { line.packed_reference = "other"; }), "reference");
  check_aborts_with(replace([](Line& line) { line.state = State::kIssued; }), "kVoid");
  check_aborts_with(replace([](Line& line) { line.imprint = {}; }), "date");
  check_aborts_with(replace([](Line& line) { line.fingerprint = {}; }), "fingerprint");
  check_aborts_with([&] { edits.put_line(series, {"2025", 1}, known); }, "is_closed");
  check_aborts_with([&] { edits.put_line(series, {"2026", 2}, known); }, "period.last");

  const auto set_last = [&](std::uint64_t last) {
    return [&, last] { ensure_no_hole(series, edits.set_last(series, {"2026", last}, {}, true)); };
  };
  check_aborts_with(set_last(1), "period->last");
  check_aborts_with(set_last(2), "first_line");
  series.stored.definition.start = 4;
  check_aborts_with(set_last(2), "(3 and 4)");
  check_aborts_with([&] { edits.remove_period(series, "2026"); }, "has_lines");
  check_aborts_with([&] { edits.remove_series(name); }, "is_empty");
}

}  // namespace
}  // namespace ticketd::series
