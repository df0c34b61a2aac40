// Dates, formats, and the checks of what clients send.
#include "services/series/numbering/format.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "base/text/times.h"
#include "services/series/checks.h"
#include "services/series/numbering/collisions.h"

namespace ticketd::series {
namespace {

std::string fault_of(const Request& request) {
  const Status valid = check(request);
  return valid ? "" : valid.error().message;
}

/// Returns the parts and some fixed text, in any order.
std::string random_format(Random& random, std::vector<std::string> parts) {
  parts.push_back("{number:" + std::to_string(random.between(1, 3)) + "}");
  for (std::uint64_t left = random.below(3); left > 0; --left) {
    parts.emplace_back(1, "012-"[random.below(4)]);
  }
  random.shuffle(parts);
  std::string format;
  for (const std::string& part : parts) format += part;
  return format;
}

TEST_CASE("the place of a text does not depend on the text that was read before") {
  const std::vector<Definition> earlier{{"1{number:2}"}};
  for (const char* format : {"{number}", "11{number}", "{number:3}", "{number}1", "{yy}{number}"}) {
    const Numbering numbering({format}, earlier);
    std::string text = "1100";
    Random random(1);
    for (int step = 0; step < 2'000; ++step) {
      text[random.below(text.size())] = "01119-"[random.below(6)];
      const std::optional<PrintedNumber> printed = numbering.read(text);
      const Place* place = numbering.place_of(text);
      CAPTURE(text);
      REQUIRE((printed ? place != nullptr && *place == printed->place : place == nullptr));
    }
  }
}

TEST_CASE("a date is accepted exactly if the calendar has it") {
  for (const unsigned year : {1899U, 1900U, 2000U, 2023U, 2024U, 2100U, 9999U}) {
    for (unsigned digits = 0; digits < 10'000; ++digits) {
      const unsigned month = digits / 100, day = digits % 100;
      const std::string text = std::to_string(year * 10'000 + digits).insert(6, "-").insert(4, "-");
      const auto civil = std::chrono::year(static_cast<int>(year)) / std::chrono::month(month) /
                         std::chrono::day(day);
      const Result<Date> date = Date::parse(text);
      REQUIRE_MESSAGE(date.ok() == (civil.ok() && year >= 1900), text);
      if (date) REQUIRE(date->text() == text);
    }
  }
  for (const char* text :
       {"", "2026-3-1", "2026/03/01", "2026-03-01 ", "+026-03-01", "2026-03-0:"}) {
    CHECK_FALSE(Date::parse(text).ok());
  }
}

TEST_CASE("a time is converted to its date in UTC, which never goes beyond the year 9999") {
  for (std::uint64_t time_s = 0; time_s < 5'000'000'000; time_s += 86'399) {
    REQUIRE(Date::at(time_s).text() == utc(time_s).substr(0, 10));
  }
  CHECK(Date::at(kNumberMax) == Date::of(9999, 12, 31));
}

TEST_CASE("a format reads back all that it has printed") {
  Random random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::vector<std::string> parts;
    for (const char* part : {"{period}", "{year}", "{yy}", "{month}", "{day}"}) {
      if (random.chance(1, 2)) parts.emplace_back(part);
    }
    const std::string pattern = random_format(random, parts);
    const Format format = Format::parse(pattern).value();
    const Date date = Date::at(random.between(946'684'800, 4'102'444'799));  // 2000 to 2099
    Format::Values values{.period = "",
                          .number = random.below(format.highest_max() + 1),
                          .date = Date::of(format.has_year() ? date.year() : 0,
                                           format.has(Format::Part::kMonth) ? date.month() : 0,
                                           format.has(Format::Part::kDay) ? date.day() : 0)};
    if (random.chance(1, 2)) values.number >>= random.below(63);
    for (std::uint64_t left = random.between(1, 4); format.has_period() && left > 0; --left) {
      values.period += "01-?"[random.below(4)];
    }
    const std::string text = format.text(values.period, values.number, date);
    REQUIRE_MESSAGE(format.read(text) == values, pattern, " printed ", text);
  }
  const Format month_and_day = Format::parse("{month}{day}{number}").value();
  CHECK(month_and_day.read("02291"));
  for (const char* text : {"02301", "13011", "00011", "01321"})
    CHECK_FALSE(month_and_day.read(text));
}

/// Searches by brute force: prints each number, and lets the new format read it.
bool collides(const Numbering& issued, const std::vector<Place>& lasts, const Numbering& wanted) {
  for (const auto& [period, last] : lasts) {
    for (std::uint64_t number = 0; number <= last; ++number) {
      for (const unsigned month : {1U, 10U, 12U}) {
        const unsigned year = issued.restarts() ? static_cast<unsigned>(std::stoi(period)) : 2'010;
        const auto read = wanted.read(issued.text(period, number, {Date::of(year, month, 1)}));
        if (read && read->place != Place{period, number}) return true;
      }
    }
  }
  return false;
}

TEST_CASE("the search for a collision of two formats never misses one") {
  struct Kind {
    std::vector<std::string> parts;
    Restart restart;
    std::vector<std::string> periods;
  };
  Random random(1);
  for (const Kind& kind :
       {Kind{{}, Restart::kNever, {""}}, Kind{{"{yy}"}, Restart::kYearly, {"2001", "2010", "2022"}},
        Kind{{"{period}"}, Restart::kNever, {"1", "-", "20", "1-0"}}}) {
    const auto random_definition = [&] {
      std::vector<std::string> parts = kind.parts;
      if (random.chance(1, 4)) parts.emplace_back("{month}");
      return Definition{.format = random_format(random, parts), .restart = kind.restart};
    };
    int collisions = 0, accepted = 0;
    for (int round = 0; round < 1'000; ++round) {
      const Numbering issued(random_definition()), wanted(random_definition());
      const std::uint64_t last = std::min(random.below(130), issued.format().highest_max());
      std::vector<Place> lasts;
      lasts.reserve(kind.periods.size());
      for (const std::string& period : kind.periods) lasts.push_back({period, last});
      const bool is_found = find_collision(issued, lasts, wanted.format()).has_value();
      accepted += is_found ? 0 : 1;
      if (!collides(issued, lasts, wanted)) continue;
      ++collisions;
      INFO(issued.definition().format, " up to ", last, ", then ", wanted.definition().format);
      REQUIRE(is_found);
      REQUIRE(find_collision(issued, std::vector<Place>{{"", last}}, wanted.format()));
    }
    CHECK(collisions > 100);
    CHECK(accepted > 100);
  }
}

TEST_CASE("the usual changes of a format cause no collision") {
  const std::vector<std::pair<Definition, std::string>> changes{
      {{"{number}"}, "INV-{number}"},
      {{"{number}"}, "{number:8}"},
      {{"INV-{number:6}"}, "INV-{number:3}"},
      {{"INV-{number}"}, "INV-{year}-{number}"},
      {{"{period}-{number}"}, "INV-{period}-{number}"},
      {{"INV-{period}-{number:5}"}, "RE-{period}-{number:6}"},
      {{.format = "{year}{number:5}", .restart = Restart::kYearly}, "{year}{number:6}"},
      {{.format = "{year}-{number}", .restart = Restart::kYearly}, "{year}-{month}-{number}"}};
  for (const auto& [definition, wanted] : changes) {
    const Numbering numbering(definition);
    const Place last{numbering.has_periods() ? "2026" : "", 47'110};
    const bool is_found =
        find_collision(numbering, {&last, 1}, Format::parse(wanted).value()).has_value();
    const std::string change = definition.format + ", then " + wanted;
    CHECK_FALSE_MESSAGE(is_found, change);
  }
}

TEST_CASE("a number is padded to its width, and may grow beyond it") {
  const Format format = Format::parse("R{number:3}/{period}.").value();
  CHECK(format.text("2026", 7) == "R007/2026.");
  CHECK(format.text("2026", 12345) == "R12345/2026.");
  for (const char* other : {"R7/2026.", "R0007/2026.", "R007/.", "R007/2026", "R+07/2026.", ""}) {
    CHECK_FALSE(format.read(other));
  }
  CHECK(format.read(format.text("x", kNumberMax)) == Format::Values{"x", kNumberMax});
}

TEST_CASE("a format is accepted exactly if no two numbers print alike, and can then be read back") {
  std::vector<std::string> periods{"0", "1", "-"};
  for (std::size_t i = 0; periods[i].size() < 3; ++i) {
    for (const char letter : {'0', '1', '-'}) periods.push_back(periods[i] + letter);
  }
  for (const std::string middle : {"", "1", "-", "1-", "-1"}) {
    for (const std::string number : {"{number}", "{number:2}"}) {
      const std::string forward = std::string("1{period}").append(middle).append(number);
      const std::string backward = std::string(number).append(middle).append("{period}0");
      for (const std::string& text : {forward, backward}) {
        for (const std::uint64_t max : {9U, 99U, 120U}) {
          CAPTURE(text);
          CAPTURE(max);
          const Format format = Format::parse(text).value();
          std::map<std::string, Format::Values> printed;
          for (const std::string& period : periods) {
            for (std::uint64_t n = 0; n <= max; ++n) printed[format.text(period, n)] = {period, n};
          }
          const bool all_differ = printed.size() == periods.size() * (max + 1);
          REQUIRE(fault_of(Declare{"s", {text, 0, max}}).empty() == all_differ);
          if (!all_differ) continue;
          for (const auto& each : printed) REQUIRE(format.read(each.first) == each.second);
        }
      }
    }
  }
}

TEST_CASE("a bad request gets a message that names its cause") {
  const auto with = [](const std::string& format) { return Declare{"s", {format}}; };
  const std::vector<std::pair<Request, std::string>> cases{
      {with("INV"), "must contain {number}"},
      {with("{week}-{number}"), "unknown placeholder {week}"},
      {with("{number:0}"), "width from 1 to 19"},
      {with("{number:20}"), "width from 1 to 19"},
      {with("{number"), "brace"},
      {with("{{number}}"), "brace"},
      {with("{number}}"), "brace"},
      {with("{number}{number}"), "only once"},
      {with("{period}-{number}-{period}"), "only once"},
      {with("{yy}{number}{yy}"), "{yy} only once"},
      {with("{number}\n"), "invisible"},
      {with("A\u00a0{number}"), "invisible"},
      {with("{number} "), "space"},
      {with(std::string(93, 'x') + "{number}"), "1 to 100 bytes"},
      {Declare{"s", {"{number}", 5, 4}}, "start must be at most 4"},
      {Declare{".."}, "must not be . or .."},
      {Take{"s", "."}, "must not be . or .."},
      {Take{"s", ""}, "1 to 255 bytes"},
      {Take{"s", std::string(256, 'x')}, "not 256"},
      {Take{"s", "\xff"}, "UTF-8"},
      {Take{"s", "a", "2026 "}, "space"},
      {Take{"s", "a", "2026\r"}, "invisible"},
      {Take{"s", "a", std::string(65, '1')}, "1 to 64 bytes"},
      {Take{"s", "a", "", "", Date::of(2026, 2, 29)}, "does not exist"},
      {Take{"s", "a", "", "", Date::of(2026, 2, 0)}, "does not exist"},
      {Take{"s", "a", "", "", {}, std::string(129, 'f')}, "1 to 128 bytes"},
      {Void{"s", "a", ""}, "the reason"},
      {Find{"s", {"a", ""}}, "a reference"},
      {LegacyInsert{"s", "", {{1, "\xfe"}}}, "UTF-8"}};
  for (const auto& each : cases) {
    CAPTURE(each.second);
    CHECK(fault_of(each.first).contains(each.second));
  }
  CHECK(fault_of(Take{std::string(255, 's'), std::string(255, '\n'), "FY26/27"}).empty());
}

}  // namespace
}  // namespace ticketd::series
