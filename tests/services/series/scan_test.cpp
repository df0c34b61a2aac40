// The scans for the pages of the register, compared with plain reads.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <random>
#include <type_traits>

#include "services/series/reads/accounts.h"
#include "services/series/reads/searches.h"
#include "tests/seed.h"
#include "tests/services/series/scanned.h"

namespace ticketd::series {
namespace {

/// The simple twin of LineScan::Run: a word for each number that is not simply issued.
using Exceptions = std::map<std::uint64_t, std::string>;

void add_exception(Exceptions& all, const Document& line, std::uint64_t number) {
  if (line.state == State::kIssued && !line.is_imported && !line.is_recovered) return;
  const std::string word = std::to_string(static_cast<int>(line.state)) + line.reason +
                           (line.is_imported ? " imported" : "") +
                           (line.is_recovered ? " recovered" : "");
  CHECK(all.emplace(number, word).second);
}

TEST_CASE("the pages of exceptions have each number that is not simply issued, exactly once") {
  for (std::uint64_t seed = test_seed(); seed < test_seed() + 6; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    Scanned series;
    fill_at_random(series, random);
    Exceptions expected, listed;
    for (const Document& line : series.all_lines("26")) {
      add_exception(expected, line, *line.number);
    }
    for (std::optional<std::uint64_t> from = 0; from;) {
      LineScan scan("s", {"26", *from, "", true, seed % 3 == 0 ? 5U : 1'000U});
      series.run(scan, seed % 3 == 1);
      for (const auto& [first, count, last_text] : scan.runs()) {
        const std::uint64_t last = *first.number + count - 1;
        const bool is_before = first.state == State::kBefore;
        CHECK((!is_before || first.number == 1));
        for (auto number = is_before ? last : *first.number; number <= last; ++number) {
          add_exception(listed, first, number);
        }
        CHECK((count == 1 || last_text == "26-" + std::to_string(last)));
      }
      from = scan.has_more() ? std::optional(scan.next()) : std::nullopt;
    }
    CHECK(listed == expected);
  }
}

TEST_CASE("consecutive imported numbers are one exception, and each void is its own") {
  Scanned series;
  series.declare("s", "{number}");
  Insert insert{"s", "", Source::kImport, {}};
  for (std::uint64_t number = 1; number <= 9; ++number) {
    insert.documents.push_back(
        {.reference = series.reference(), .number = number, .text = std::to_string(number)});
  }
  series.apply_all({insert, VoidNumber{"s", "4", "x"}, VoidNumber{"s", "5", "x"}});
  LineScan scan("s", {"", 0, "", true, 100});
  series.run(scan);
  std::vector<std::uint64_t> counts;
  for (const LineScan::Run& run : scan.runs()) counts.push_back(run.count);
  CHECK(counts == std::vector<std::uint64_t>{3, 1, 1, 4});
}

TEST_CASE("pages and searches have the imported lines below the start") {
  Scanned series;
  series.apply_all({Declare{"s", {"I-{number}", 10}}, Continue{"s", "", 10}, Take{"s", "new"}});
  for (std::uint64_t number = 10; number >= 8; --number) {
    const Document line{
        .reference = series.reference(), .number = number, .text = "I-" + std::to_string(number)};
    REQUIRE(series.verdict(Insert{"s", "", Source::kImport, {line}}) == Verdict::kDone);
  }
  PeriodScan periods("s", "", 10);
  series.run(periods);
  const Account& account = periods.accounts().at(0);
  CHECK((account.first == 8 && account.first_text == "I-8" && account.before == 0));
  LineScan exceptions("s", {"", 0, "", true, 10}), first("s", {"", 0, "I-8", false, 10}),
      lower("s", {"", 0, "7", false, 10});
  for (LineScan* scan : {&exceptions, &first, &lower}) series.run(*scan);
  CHECK((exceptions.runs().size() == 1 && exceptions.runs().at(0).count == 3));
  CHECK((first.has_number() && first.runs().size() == 4));
  CHECK_FALSE(lower.has_number());
  CHECK(series.found("I-8") == "s:I-8");
  CHECK(series.found("I-7").empty());
}

TEST_CASE("a scan finds the last record wherever a step ends, and a late one stops after a step") {
  Scanned series;
  series.declare("s", "{number}");
  series.take_many(kRecordsPerStep - 2, "");
  for (std::size_t voids = 1; voids <= 4; ++voids) {
    const std::string reference = series.reference();
    series.apply_all({Take{"s", reference}, Void{"s", reference, "canceled"}});
    LineScan timely("s", {"", 0, "", true, voids}), late("s", {"", 0, "", true, voids});
    series.run(timely);
    series.run(late, true);
    CHECK((timely.runs().size() == voids && !timely.has_more()));
    CHECK(late.has_more() == (voids > 1));
    CHECK(late.next() == std::min(series.references, kRecordsPerStep) + 1);
  }
}

TEST_CASE("a late search goes on until it has a name with which the next page can begin") {
  Scanned series;
  for (std::size_t i = 0; i < kRecordsPerStep; ++i) series.apply_all({Declare{std::to_string(i)}});
  series.declare("s", "{number}");
  NameSearch search({[](std::string_view name) { return name == "s"; }}, "", 10);
  series.run(search, true);
  CHECK(search.found().size() == 1);
}

TEST_CASE("a jump takes digits or a whole number, which may be of another period") {
  Scanned series;
  series.declare("s", "INV-{period}-{number:3}");
  series.take_many(5, "25");
  series.take_many(3, "26");
  const auto first_after_jump = [&series](const std::string& typed) {
    LineScan scan("s", {"26", 0, typed, false, 100});
    series.run(scan);
    return scan.has_number() ? scan.runs().at(0).first.text : "none";
  };
  CHECK(first_after_jump("2") == "INV-26-002");
  CHECK(first_after_jump(" inv-25-004 ") == "INV-25-004");
  for (const char* typed : {"0", "4", "x", "INV-27-001", "18446744073709551615"}) {
    CHECK(first_after_jump(typed) == "none");
  }
}

TEST_CASE("a period's account begins at start, also if that number is from before ticketd") {
  Scanned series;
  series.ask(Declare{"s", {"{period}-{number}", 10}});
  series.ask(Continue{"s", "25", 14});
  series.take_many(2, "25");
  series.take_many(1, "26");
  PeriodScan first("s", "", 1), second("s", "25", 1), unknown("t", "", 1);
  for (PeriodScan* scan : {&first, &second, &unknown}) series.run(*scan);
  CHECK((first.has_more() && !second.has_more() && unknown.lacks_series()));
  CHECK(first.accounts().at(0).first_text == "25-10");
  CHECK(first.accounts().at(0).before == 5);
  CHECK(second.accounts().at(0).first_text == "26-10");
  CHECK(second.accounts().at(0).before == 0);
}

TEST_CASE("samples are spread evenly from the first document to the last one") {
  Scanned series;
  series.declare("s", "{period}-{number}");
  series.take_many(3, "25");
  series.take_many(6, "26");
  series.ask(VoidNumber{"s", "25-2", "a void is a document too"});
  const auto sampled = [&series](std::uint64_t count) {
    SampleScan scan("s", count);
    series.run(scan);
    std::string all;
    for (const Document& each : scan.samples()) all += each.text + " ";
    return all;
  };
  CHECK(sampled(3) == "25-1 26-2 26-6 ");
  CHECK(sampled(100) == "25-1 25-2 25-3 26-1 26-2 26-3 26-4 26-5 26-6 ");
}

TEST_CASE("the pages of voids without a number have each of them once, even if time runs out") {
  Scanned series;
  series.declare("s", "{number}");
  series.take_many(2 * kRecordsPerStep, "");
  series.ask(Void{"s", "r7", "has a number"});
  const std::multiset<std::string> voided{"6f1c2a7e-5b0d-4c3e-9a41-2d8e7f60b1c9", "a", "r5x", "z"};
  for (const std::string& reference : voided) series.ask(Void{"s", reference, "abandoned"});
  for (const bool is_late : {false, true}) {
    std::multiset<std::string> listed;
    for (std::optional<std::string> after = ""; after;) {
      UnnumberedScan scan("s", *after, is_late ? 100 : 1);
      series.run(scan, is_late);
      for (const Document& each : scan.voids()) listed.insert(each.reference);
      after = scan.has_more() ? std::optional(scan.last()) : std::nullopt;
    }
    CHECK(listed == voided);
  }
}

TEST_CASE("a document is found by its reference, and by its number in any format") {
  Scanned series;
  series.declare("s", "A-{period}-{number}");
  series.declare("t", "{number}");
  series.apply_all({Take{"s", "Ab", "25"}, Reformat{"s", "B-{period}-{number}"},
                    Take{"s", "uuid", "26"}, Take{"t", "uuid"}, Void{"t", "draft", "abandoned"}});
  CHECK(series.found(" UUID\t") == "s:B-26-1 t:1");
  CHECK(series.found("Ab") == "s:A-25-1");
  CHECK(series.found("a-25-1") == "s:A-25-1");
  CHECK(series.found("1") == "s:B-26-1 t:1");
  CHECK(series.found("draft") == "t:");
  series.apply_all({Reformat{"t", "T-{number}"}, Take{"t", "second"}});
  CHECK(series.found("2") == "t:T-2");
  for (const char* text : {"B-25-1", "A-24-1", "3", "", ".."}) CHECK(series.found(text) == "");
}

TEST_CASE("a number is found with any number of leading zeros, wherever its format has it") {
  for (const auto& around :
       std::vector<std::pair<std::string, std::string>>{{"INV-{year}-", ""},
                                                        {"{yy}", "0"},
                                                        {"{period}/", "-A"},
                                                        {"A", "/{period}"},
                                                        {"{period}-{month}", ""}}) {
    const auto format = [&around](int width) {
      return around.first + "{number:" + std::to_string(width) + "}" + around.second;
    };
    CAPTURE(format(4));
    const Date date = Date::of(2025, 3, 1);
    const auto text = [&](int width, std::uint64_t number) {
      return Format::parse(format(width)).value().text("26", number, date);
    };
    const Numbering numbering({format(4)});
    for (int width = 1; width <= 6; ++width) {
      const std::vector<Reading> readings = readings_of(numbering, text(width, 70));
      CHECK(std::ranges::count(readings, text(4, 70), &Reading::text) == 1);
    }
  }
  Scanned series;
  series.declare("s", "A-{number}");
  series.apply_all({Take{"s", "a"}, Reformat{"s", "A-{number:3}"}, Take{"s", "b"}});
  CHECK(series.found("A-001") == "s:A-1");
  CHECK(series.found("a-2") == "s:A-002");
  for (const char* text : {"A-", "A-20", "B-2", "A-2x"}) CHECK(series.found(text).empty());
}

TEST_CASE("a jump to a date skips only earlier documents, also if it runs out of time") {
  Scanned series;
  series.declare("s", "{number}");
  series.ask(Continue{"s", "", 5});
  series.take_many(kRecordsPerStep, "");
  const Date taken = Date::at(series.all_lines("").back().recorded.time_s);
  const Date wanted = taken.next_day();
  series.apply_all({Take{"s", "later", "", "", wanted.next_day()},
                    Take{"s", "earlier", "", "", taken}, Take{"s", "exact", "", "", wanted}});
  LineScan undated("s", {"", 0, "", false, 10, taken}), late("s", {"", 0, "", false, 10, wanted});
  series.run(undated);
  CHECK(undated.runs().at(0).first.number == 6);
  series.run(late, true);
  CHECK((late.seeks_date() && late.has_more() && late.runs().empty()));
  LineScan rest("s", {"", late.next(), "", false, 10, wanted});
  series.run(rest);
  CHECK((rest.has_number() && rest.runs().size() == 3));
}

TEST_CASE("a series may get a new format, or be deleted, between any two steps of any scan") {
  const Selection all{[](std::string_view) { return true; }};
  for (int changes_after = 1; changes_after <= 3; ++changes_after) {
    for (const bool is_deleted : {false, true}) {
      const auto survives = [&](auto&& scan) {
        Scanned series;
        series.declare("s", "A-{number}");
        series.ask(Continue{"s", "", 5});
        if (!is_deleted) series.take_many(1, "");
        int steps = 0;
        series.between_steps = [&] {
          if (++steps != changes_after) return;
          if (is_deleted) series.apply_all({Delete{"s"}, Declare{"s"}});
          series.apply_all({Reformat{"s", "B-{number}"}, Take{"s", "new"}});
        };
        CHECK_NOTHROW(series.run(scan));
        if constexpr (!std::is_base_of_v<Search, std::remove_cvref_t<decltype(scan)>>) {
          CHECK(scan.lacks_series() == (is_deleted && steps > changes_after));
        }
      };
      survives(PeriodScan("s", "", 10));
      survives(SampleScan("s", 10));
      survives(LineScan("s", {"", 0, "", false, 10}));
      survives(UnnumberedScan("s", "", 10));
      survives(DocumentSearch(all, "new", 10));
    }
  }
}

TEST_CASE("a search knows when it has not looked everywhere") {
  Scanned series;
  series.declare("s", "A-{period}-{number}");
  series.take_many(2, "25");
  series.take_many(1, "26");
  const Selection all{[](std::string_view) { return true; }};
  DocumentSearch digits(all, "2", 10), plain(all, "x", 10), paused(all, "x", 10);
  series.run(digits);
  series.run(plain);
  series.recover();
  series.run(paused);
  CHECK((digits.found().empty() && digits.has_skipped_periods()));
  CHECK_FALSE((plain.has_more() || plain.has_skipped_periods() || plain.awaits_resume()));
  CHECK(paused.awaits_resume());
  series.ask(EndRecoveryPause{"s"});
  PeriodScan resumed("s", "", 10);
  series.run(resumed);
  CHECK_FALSE(resumed.awaits_resume());
}

TEST_CASE("the pages of a search cover each selected series once, and never name another one") {
  Scanned series;
  std::vector<std::string> selected;
  const auto is_selected = [](std::string_view name) { return name.ends_with("07"); };
  for (std::size_t i = 1'000; i < 1'000 + 2 * kRecordsPerStep; ++i) {
    const std::string name = "Shop-" + std::to_string(i);
    series.apply_all({Declare{name}, Take{name, "order"}});
    if (is_selected(name)) selected.push_back(name);
  }
  const auto all_pages = [&]<class Kind>(std::string_view text, bool is_late, auto name_of) {
    std::vector<std::string> names;
    for (std::optional<std::string> after = ""; after;) {
      Kind search({is_selected, "", *after}, text, is_late ? 100 : 3);
      series.run(search, is_late);
      for (const auto& each : search.found()) names.push_back(std::invoke(name_of, each));
      after = search.has_more() ? std::optional(search.last()) : std::nullopt;
      CHECK((!after || is_selected(*after)));
    }
    return names;
  };
  for (const bool is_late : {false, true}) {
    CHECK(all_pages.operator()<NameSearch>("hOP", is_late, &Summary::name) == selected);
    CHECK(all_pages.operator()<DocumentSearch>("order", is_late, &DocumentSearch::Found::series) ==
          selected);
  }
}

}  // namespace
}  // namespace ticketd::series
