// The rules of series, one by one.
#include <doctest/doctest.h>

#include "services/ticket/command.h"
#include "services/ticket/state_machine.h"
#include "tests/services/series/applied.h"

namespace ticketd::series {
namespace {

using enum Verdict;

struct Declared : Applied<> {
  explicit Declared(Definition definition = {}) {
    REQUIRE(verdict(Declare{"s", std::move(definition)}) == kDone);
  }
};

const Definition kYearly{"I-{period}-{number:3}"};

TEST_CASE("a series awaits the highest number of each of the last periods") {
  std::vector<LastNumber> awaited;
  for (std::uint64_t year = 2000; year <= 2000 + kAwaitedPeriodsMax; ++year) {
    for (const std::uint64_t number : {2U, 7U, 3U})
      add_awaited(awaited, {std::to_string(year), number});
  }
  add_awaited(awaited, {"1999", 9});
  REQUIRE(awaited.size() == kAwaitedPeriodsMax);
  CHECK(awaited.front() == LastNumber{"2001", 7});
  CHECK(awaited.back() == LastNumber{std::to_string(2000 + kAwaitedPeriodsMax), 7});
}

TEST_CASE("a reference gets one number, whenever it asks") {
  Declared series(kYearly);
  CHECK(series.take("a", "26") == "I-26-001");
  CHECK(series.take("b", "27") == "I-27-001");
  series.wall_clock_s += 1'000'000'000;
  const Outcome again = series.ask(Take{"s", "a", "26", "someone-else"});
  CHECK(again.verdict == kRepeated);
  CHECK(again.documents.at(0).recorded == Stamp{1'000, ""});
  CHECK(series.verdict(Take{"s", "a", "27"}) == kOtherDocument);
  CHECK(series.take("a", "27").contains("I-26-001"));
  CHECK(series.take("c", "27") == "I-27-002");
}

TEST_CASE("a take without a series or with the wrong kind of period takes nothing") {
  Declared plain, yearly(kYearly);
  CHECK(plain.verdict(Take{"t", "a"}) == kNoSeries);
  CHECK(plain.verdict(Take{"s", "a", "26"}) == kInvalidPeriod);
  CHECK(yearly.verdict(Take{"s", "a"}) == kInvalidPeriod);
  CHECK(yearly.verdict(Numbers{"s"}) == kInvalidPeriod);
}

TEST_CASE("references that differ only in how a UUID is spelled are different") {
  Declared series;
  const std::vector<std::string> references{
      "123e4567-e89b-12d3-a456-426614174000", "123E4567-E89B-12D3-A456-426614174000",
      "123e4567-E89B-12d3-a456-426614174000", "123e4567e89b12d3a456426614174000",
      "12345678-1234-1234-1234-123456789012", "123e4567-e89b-12d3-a456_426614174000"};
  std::string expected;
  for (const std::string& each : references) {
    const std::string number = series.take(each);
    expected.append(expected.empty() ? "" : " ").append(number).append("=").append(each);
  }
  CHECK(series.ask(Show{"s"}).periods.at(0).last == references.size());
  CHECK(series.lines() == expected);
  CHECK(packed(references[0]).size() == 17);
  CHECK(packed(references[1]).size() == 17);
}

TEST_CASE("keys have the layout of records.h, also with a long id or period") {
  using namespace std::string_literals;
  const std::string period(200, 'p');
  CHECK(std::string(line_key(300, period, 0x1ff)) == "N\xac\x02\xc8\x01" + period + "\x02\x01\xff");
  CHECK(std::string(line_key(0, "", 0)) == "N\0\0\0"s);
  const Key link = link_key(300, "00010203-0405-0607-0809-0A0B0C0D0EFF");
  CHECK(std::string(link) == "R\xac\x02" + std::string(link.rest()));
  CHECK(std::string(link.rest()) == "\xfe\0\1\2\3\4\5\6\7\x08\x09\x0a\x0b\x0c\x0d\x0e\xff"s);
}

TEST_CASE("a text that differs from a UUID in any one character is not packed") {
  for (std::size_t at = 0; at < 36; ++at) {
    std::string text = "123e4567-e89b-12d3-a456-426614174000";
    text[at] = 'g';
    CHECK(packed(text) == text);
  }
}

TEST_CASE("a void is final, keeps its first reason, and also blocks a take that comes later") {
  Declared series;
  series.take("a");
  CHECK(series.verdict(Void{"s", "a", "first"}) == kDone);
  CHECK(series.ask(Void{"s", "a", "second"}).documents.at(0).reason == "first");
  CHECK(series.take("a") == "1 of 'a' is void: first");
  CHECK(series.verdict(Void{"s", "late", "abandoned"}) == kDone);
  CHECK(series.verdict(Take{"s", "late"}) == kVoid);
  CHECK(series.take("b") == "2");
  CHECK(series.lines() == "1:void 2=b");
  CHECK(series.ask(Show{"s"}).series.at(0).counts == Counts{1, 1, 0});
}

TEST_CASE("a period ends at max, even at the highest one, and continues when max is raised") {
  Declared series({"{number}", 0, 1});
  CHECK(series.take("a") == "0");
  CHECK(series.take("b") == "1");
  CHECK(series.verdict(Take{"s", "c"}) == kMaxReached);
  CHECK(series.take("b") == "1");
  CHECK(series.verdict(Declare{"s", {"{number}", 0, 5}, true, true, false}) == kForbidden);
  CHECK(series.verdict(Declare{"s", {"{number}", 0}}) == kOtherDefinition);
  CHECK(series.verdict(Declare{"s", {"{number}", 0, 5}, true, false, true}) == kDone);
  CHECK(series.verdict(Declare{"s", {"{number}", 0, 4}}) == kOtherDefinition);
  CHECK(series.take("c") == "2");

  Declared last({"{number}", kNumberMax});
  CHECK(last.take("a") == std::to_string(kNumberMax));
  CHECK(last.verdict(Take{"s", "b"}) == kMaxReached);
  CHECK(last.lines("", kNumberMax + 1).empty());
}

TEST_CASE("without periods, a corrected continuation no longer limits the max") {
  Declared series;
  REQUIRE(series.verdict(Continue{"s", "", 47'100}) == kDone);
  const Declare four_digits{"s", {.max = 9'999}};
  CHECK(series.verdict(four_digits) == kOtherDefinition);
  const Correct correction{.series = "s", .period = "", .last = 4'710, .instead_of = 47'100};
  REQUIRE(series.verdict(correction) == kDone);
  CHECK(series.verdict(four_digits) == kDone);
}

TEST_CASE("a series can be redefined or deleted only until it has issued a number") {
  Declared series(kYearly);
  CHECK(series.verdict(Declare{"s", kYearly}) == kRepeated);
  CHECK(series.verdict(Declare{.series = "s", .is_explicit = false}) == kOtherDefinition);
  CHECK(series.verdict(Declare{.series = "s", .may_take = false}) == kForbidden);
  CHECK(series.verdict(Declare{.series = "new", .may_take = false}) == kForbidden);
  CHECK(series.verdict(Void{"s", "a", "no"}) == kDone);
  CHECK(series.verdict(Declare{"s", {"A{number}"}}) == kDone);
  CHECK(series.verdict(Take{"s", "a"}) == kVoid);
  CHECK(series.verdict(Delete{"s"}) == kDone);
  CHECK(series.verdict(Take{"s", "a"}) == kNoSeries);
  CHECK(series.verdict(Declare{"s", {"B{number}"}}) == kDone);
  CHECK(series.take("a") == "B1");
  series.ask(Void{"s", "a", "no"});
  CHECK(series.verdict(Delete{"s"}) == kSeriesInUse);
  CHECK(series.ask(Declare{"s", {"C{number}"}})
            .message.contains(
                "has format B{number}, start 1, no max, but the request has format C{number}"));
}

TEST_CASE("a period continues another system's numbers, forward only and before its first own") {
  Declared series({kYearly.format, 1, 999});
  CHECK(series.verdict(Continue{"s", "26", 0}) == kRepeated);
  CHECK(series.verdict(Continue{"s", "26", 1'000}) == kWrongLastNumber);
  CHECK(series.verdict(Continue{"s", "26", 40}) == kDone);
  CHECK(series.verdict(Continue{"s", "26", 41}) == kDone);
  CHECK(series.verdict(Continue{"s", "26", 40}) == kWrongLastNumber);
  for (const Definition& other :
       {Definition{"{number}", 1, 999}, Definition{kYearly.format, 2, 999},
        Definition{kYearly.format, 1, 40}}) {
    CHECK(series.verdict(Declare{"s", other}) == kOtherDefinition);
  }
  CHECK(series.verdict(Declare{"s", {"{number}/{period}"}}) == kDone);
  CHECK(series.take("a", "26") == "42/26");
  CHECK(series.verdict(Continue{"s", "26", 41}) == kRepeated);
  CHECK(series.verdict(Continue{"s", "26", 50}) == kPeriodInUse);
  CHECK(series.lines("26") == "41:before 42=a");
  CHECK(series.lines("26", 7) == "41:before 42=a");
  CHECK(series.lines("26", 42) == "42=a");
  CHECK(series.take("b", "27") == "1/27");
}

TEST_CASE("a recovery pauses old and new series until each is resumed, or all are") {
  Declared series;
  series.take("a");
  series.take("b");
  series.recover();
  CHECK(series.take("a") == "1");
  CHECK(series.take("c").contains("`ticketd series resume s FILE`"));
  CHECK(series.verdict(Void{"s", "c", "unknown"}) == kPaused);
  CHECK(series.verdict(Void{"s", "b", "known"}) == kPaused);
  series.ask(Declare{"later"});
  CHECK(totals_of(series.state).paused_series == 2);
  CHECK(series.verdict(EndRecoveryPause{"s"}) == kDone);
  CHECK(series.take("c") == "3");
  CHECK(series.verdict(Take{"later", "a"}) == kPaused);

  series.recover();
  CHECK(series.verdict(Take{"s", "d"}) == kPaused);
  CHECK(series.verdict(EndAllRecoveryPauses{}) == kDone);
  series.ask(Declare{"last"});
  for (const char* name : {"s", "later", "last"}) CHECK(series.verdict(Take{name, "d"}) == kDone);
}

TEST_CASE("a recovery pauses series even if its data has none, or is too old for them") {
  Applied<> without_series, old_format;
  without_series.recover();
  ticket::Batch batch;
  batch.operations.push_back({ticket::Kind::kRaiseBeginning, "", {1}, {}});
  const auto raise = ticket::StateMachine().decode(ticket::encode(batch)).value();
  old_format.state.apply(raft::Index(1), raft::Term(1), raise.get());
  for (Applied<>* series : {&without_series, &old_format}) {
    series->ask(Declare{"s"});
    CHECK(series->verdict(Take{"s", "a"}) == kPaused);
    series->ask(EndAllRecoveryPauses{});
    CHECK(series->take("a") == "1");
  }
}

TEST_CASE("added numbers extend the register, and may later replace lost ones") {
  Declared series;
  series.take("a");
  const LegacyInsert add{"s", "", {{1, "a"}, {2}, {3}, {4, "d"}}};
  for (int times = 0; times < 2; ++times) {
    CHECK(series.verdict(add) == kDone);
    CHECK(series.lines() == "1=a 2:lost 3:lost 4=d");
  }
  CHECK(series.verdict(LegacyInsert{"s", "", {{1}, {3, "c"}}}) == kDone);
  CHECK(series.take("c") == "3");
  CHECK(series.take("e") == "5");
  CHECK(series.ask(Show{"s"}).periods.at(0).counts == Counts{4, 0, 1});
}

TEST_CASE("one contradiction keeps all numbers of a request from being added") {
  Declared series({"{number}", 1, 7});
  series.ask(Continue{"s", "", 2});
  series.take("a");
  series.ask(LegacyInsert{"s", "", {{4}}});
  series.ask(Void{"s", "void", "no"});
  for (const std::vector<Used>& numbers :
       std::vector<std::vector<Used>>{{{2, "before"}},
                                      {{3, "other"}, {5, "x"}},
                                      {{4, "a"}},
                                      {{5, "x"}, {6, "a"}},
                                      {{5, "x"}, {6, "void"}},
                                      {{5, "x"}, {7, "hole"}},
                                      {{5}, {6}, {7}, {8, "above max"}}}) {
    CAPTURE(numbers.back().number);
    CHECK(series.verdict(LegacyInsert{"s", "", numbers}) == kConflict);
  }
}

TEST_CASE("pages of the register, of periods and of series continue where the last one ended") {
  Declared series({"{period}-{number}", 254});
  for (const char* reference : {"a", "b", "c"}) series.take(reference, "2");
  series.take("d", "20");
  const Outcome first = series.ask(Numbers{"s", "2", 0, 2});
  CHECK((first.more && first.documents.size() == 2));
  CHECK(series.lines("2", 256) == "256=c");
  CHECK_FALSE(series.ask(Numbers{"s", "2", 255, 2}).more);
  CHECK(series.ask(Show{"s", "", 1}).more);
  CHECK(series.ask(Show{"s", "2", 1}).periods.at(0).last_text == "20-254");
  for (const char* name : {"sa", "t"}) series.ask(Declare{name});
  CHECK(series.ask(List{"s", "", 1}).more);
  const Outcome second = series.ask(List{"s", "s", 1});
  CHECK((second.series.at(0).name == "sa" && !second.more));
}

TEST_CASE("the rate of growth is measured over the last one or two days, and the day before") {
  Declared series;
  for (int hour = 0; hour < 100; ++hour) {
    series.take("r" + std::to_string(hour));
    const Totals totals = totals_of(series.state);
    const std::uint64_t hours = (series.wall_clock_s - totals.older.time_s) / 3'600;
    CHECK((hour < 24 || (hours >= 24 && hours < 48)));
    CHECK(totals.bytes > totals.older.bytes);
    CHECK((hour < 48 || totals.older.time_s - totals.oldest.time_s == 86'400));
    series.wall_clock_s += 3'600;
  }
  series.wall_clock_s = 5;
  series.take("the clock went back");
  CHECK(totals_of(series.state).older.time_s == 5);
  CHECK(totals_of(series.state).oldest == Sample{});
}

TEST_CASE("a clock that was years ahead for a moment does not stop the measuring of growth") {
  constexpr std::uint64_t kDayS = 86'400, kErrorS = 1'000 * kDayS;
  Declared series;
  series.take("before");
  series.wall_clock_s += kErrorS;
  series.take("ahead");
  series.wall_clock_s -= kErrorS;
  for (int day = 0; day < 4; ++day) {
    series.wall_clock_s += kDayS;
    series.take("r" + std::to_string(day));
  }
  CHECK(totals_of(series.state).oldest.time_s == series.wall_clock_s - 2 * kDayS);
}

}  // namespace
}  // namespace ticketd::series
