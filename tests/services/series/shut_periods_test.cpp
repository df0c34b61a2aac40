// The periods that a continuation or an import shuts, and the warning about them.
#include <doctest/doctest.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "services/series/shut_watch.h"
#include "tests/seed.h"
#include "tests/services/series/books.h"
#include "tests/sim/series/series_model.h"

namespace ticketd::series {
namespace {

constexpr std::uint64_t kSecondsPerDay = 86'400;

TEST_CASE("a late invoice begins no month before the migration, until that month is continued") {
  using Versions = std::pair<std::uint8_t, std::uint8_t>;
  for (const auto& [first, last] : {Versions{2, 3}, {3, 3}, {2, 4}, {3, 4}, {4, 4}}) {
    for (const bool imports : {false, true}) {
      Books books(kByMonth, first);
      books.accept(imports ? Request(books.old_documents(1, 2, "2026-03"))
                           : Continue{"s", "2026-03", 2});
      books.version = last;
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

TEST_CASE("the first takes after an upgrade do little work each, even in one large entry") {
  constexpr std::size_t kTakes = 100;
  Books books(kByMonth, 2);
  books.accept(Continue{"s", "2026-03", 2});
  std::vector<Request> in_many_series;
  for (std::size_t i = 0; i < kTakes; ++i) {
    books.accept(Declare{std::to_string(i), {"{year}-{number}"}});
    in_many_series.emplace_back(Take{std::to_string(i), "a", "", "", on("2026-03-01")});
  }
  SUBCASE("to log format 8") { books.version = 3; }
  SUBCASE("to log format 9") { books.version = 4; }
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

std::vector<Request> ways_to_bring_in(const std::string& period) {
  return {Continue{"s", period, 0}, Continue{"s", period, 7},
          Books(kByMonth).old_documents(1, 2, period)};
}

TEST_CASE("a future period shuts only the months that have begun, to the second") {
  for (const Request& request : ways_to_bring_in("2027-06")) {
    for (const bool is_new_year : {false, true}) {
      Books books(kByMonth);
      books.wall_clock_s += 2 * kSecondsPerDay - (is_new_year ? 0 : 1);
      books.accept(request);
      books.wall_clock_s += 300 * kSecondsPerDay;
      CHECK(books.issue("2026-12-31") == "period-before-migration");
      CHECK(books.issue("2027-01-01") == (is_new_year ? "period-before-migration" : "2701-1"));
      CHECK(books.issue("2027-02-01") == "2702-1");
    }
  }
}

TEST_CASE("a future period stops a running series only with log format 8") {
  for (const Request& request : ways_to_bring_in("2027-06")) {
    for (std::uint8_t version = 2; version <= 4; ++version) {
      Books books(kByMonth, version);
      CHECK(books.issue("2026-10-01") == "2610-1");
      // Log format 7 does not record a continuation with 0.
      if (books.verdict(request) == Verdict::kRepeated && version == 2) continue;
      if (version == 3) CHECK(books.issue("2027-01-01") == "period-before-migration");
      books.version = 4;
      CHECK(books.issue("2026-09-30") == "period-before-migration");
      CHECK(books.issue("2026-11-01") == "2611-1");
      CHECK(books.issue("2027-01-01") == "2701-1");
    }
  }
}

TEST_CASE("older data counts from the day of a continuation, or else of the next take") {
  const std::vector<Request> requests = ways_to_bring_in("2027-06");
  for (std::size_t way = 0; way < requests.size(); ++way) {
    Books books(kByMonth, 3);
    books.accept(requests[way]);
    books.version = 4;
    books.wall_clock_s += 10 * kSecondsPerDay;
    CHECK(books.issue("2027-05-01") == "2705-1");
    books.wall_clock_s += 300 * kSecondsPerDay;
    const bool has_stored_day = way == 1;
    CHECK(books.issue("2027-01-01") == (has_stored_day ? "2701-1" : "period-before-migration"));
    CHECK(books.issue("2027-02-01") == "2702-1");
  }
}

TEST_CASE("billing in arrears goes on if the first take after the upgrade is in the new month") {
  for (const std::uint64_t last : {0U, 7U}) {
    Books books(kByMonth, 3);
    CHECK(books.issue("2026-11-30") == "2611-1");
    books.accept(Continue{"s", "2027-01", last});
    books.version = 4;
    books.wall_clock_s += 2 * kSecondsPerDay;
    CHECK(books.issue("2026-12-31") == "2612-1");
  }
}

/// Runs a ShutWatch beside the books. Its scans wait for end_scan().
struct WatchedBooks : Books {
  using Books::Books;

  Outcome change(const Request& request) {
    EntryCommand command({1, wall_clock_s, {request}, version});
    state.apply(state.position().index + 1, raft::Term(1), &command);
    watch->follow(command.entry(), command.effects());
    watch->proceed();
    return command.outcome(0);
  }
  void start_watch() {
    scans.clear();
    watch.emplace(
        [this](auto scan, auto done) { scans.emplace_back(std::move(scan), std::move(done)); },
        [this] { return wall_clock_s * 1'000; });
    watch->search_again(totals_of(state));
  }
  /// Ends the first scan with this answer.
  void end_scan(const Answer& answer) {
    const auto [scan, done] = std::move(scans.at(0));
    scans.pop_front();
    for (bool more = std::holds_alternative<Outcome>(answer); more;) more = scan->step(state, true);
    done(answer);
  }
  std::vector<std::string> named() {
    while (!scans.empty()) end_scan(Outcome{});
    return watch->names();
  }
  /// Tries a late take for that day, on a copy, as a leader of today would write it.
  bool will_refuse_day_of(std::uint64_t time_s) const {
    Books copy(numbering.definition());
    copy.records.records = records.records;
    copy.wall_clock_s = time_s + 400 * kSecondsPerDay;
    return copy.issue(Date::at(time_s).text()) == "period-before-migration";
  }

  std::deque<std::pair<std::shared_ptr<Scan>, Done>> scans;
  std::optional<ShutWatch> watch;
};

Request any_change_on(Date day, Random& random, const sim::OneSeriesModel& one) {
  const std::string period = period_of(day, one.definition.restart);
  const std::string reference = std::to_string(random.next());
  const std::uint64_t next = one.next(period), share = random.below(10);
  if (share < 4) return Take{"s", reference, "", "", day};
  if (share < 6) return Continue{"s", period, random.chance(1, 2) ? 0 : next};
  if (share < 8) return Correct{"s", period, random.chance(3, 4) ? 0 : next, next - 1};
  const Document line{
      .reference = reference, .number = next, .text = one.text_for(period, next, day)};
  return Insert{"s", period, random.chance(3, 4) ? Source::kImport : Source::kList, {line}};
}

TEST_CASE("as time passes, the shut periods match a model, and the warning comes first" *
          doctest::test_suite("slow")) {
  const std::pair<Restart, std::uint64_t> days_per_step[] = {
      {Restart::kYearly, 120}, {Restart::kMonthly, 28}, {Restart::kDaily, 1}};
  for (std::uint64_t seed = test_seed(); seed < test_seed() + 240; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const Definition definition{"{yy}{month}{day}-{number}", 1, kNumberMax,
                                days_per_step[seed % 3].first};
    const std::uint64_t step_s = days_per_step[seed % 3].second * kSecondsPerDay;
    WatchedBooks books(definition, static_cast<std::uint8_t>(random.between(2, 4)));
    books.start_watch();
    sim::SeriesModel model;
    model.apply({1, 1, {Declare{.series = "s", .definition = definition, .names_restart = true}}},
                {{}});
    for (int step = 0; step < 16; ++step) {
      const bool upgrades = books.version < 4 && random.chance(1, 4);
      if (upgrades) ++books.version;
      if (random.chance(upgrades ? 3 : 1, 5)) books.wall_clock_s += step_s;
      const Date day = Date::at(books.wall_clock_s + 3 * step_s - random.below(7) * step_s);
      const Request request = any_change_on(day, random, model.all().at("s"));
      const Outcome outcome = books.change(request);
      REQUIRE(sim::comparable(outcome) ==
              model.apply({1, books.wall_clock_s, {request}, books.version}, {outcome}).at(0));
      bool will_refuse = false;
      for (std::uint64_t ahead = 0; ahead <= 3; ++ahead)
        will_refuse = will_refuse || books.will_refuse_day_of(books.wall_clock_s + ahead * step_s);
      if (will_refuse) REQUIRE(books.named().size() == 1);
      books.start_watch();
      REQUIRE(books.named().size() == (will_refuse ? 1 : 0));
    }
  }
}

TEST_CASE("the warning about a shut period ends with its cause") {
  WatchedBooks books(kByMonth, 3);
  books.start_watch();
  books.change(Continue{"s", "2027-02", 0});
  books.change(Continue{"s", "2026-12", 0});
  books.version = 4;
  REQUIRE(books.named() == std::vector<std::string>{"s"});
  SUBCASE("a take shows the time") { books.change(Take{"s", "a", "", "", on("2026-12-30")}); }
  SUBCASE("the period is continued") { books.change(Continue{"s", "2027-01", 0}); }
  SUBCASE("the series is closed") { books.change(Close{"s"}); }
  SUBCASE("the series is deleted") { books.change(Delete{"s"}); }
  SUBCASE("the period is over") { books.wall_clock_s += 33 * kSecondsPerDay; }
  SUBCASE("a snapshot lacks the series") {
    books.accept(Delete{"s"});
    books.watch->search_again({});
  }
  CHECK(books.named().empty());
}

TEST_CASE("the search for shut periods reads all series, repeats failed scans, and names ten") {
  WatchedBooks books(kByMonth);
  for (std::size_t i = 0; i < kRecordsPerStep; ++i) books.apply_all({Declare{std::to_string(i)}});
  for (char letter = 'a'; letter <= 'k'; ++letter) {
    books.apply_all({Declare{{letter}, {"{year}-{number}"}}, Continue{{letter}, "2027", 5}});
  }
  books.start_watch();
  for (int scan = 0; scan < 2; ++scan) {
    books.end_scan(services::Refusal{});
    CHECK(books.scans.empty());
    books.watch->proceed();
    books.end_scan(Outcome{});
  }
  CHECK(books.named().size() == 10);
  CHECK(books.named().at(0) == "a");
}

}  // namespace
}  // namespace ticketd::series
