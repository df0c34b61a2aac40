// Formats, and the checks of what clients send.
#include "services/series/format.h"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "services/series/checks.h"

namespace ticketd::series {
namespace {

std::string fault_of(const Request& request) {
  const Status valid = check(request);
  return valid ? "" : valid.error().message;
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
      {Void{"s", "a", ""}, "the reason"},
      {Find{"s", {"a", ""}}, "a reference"},
      {Add{"s", "", {{1, "\xfe"}}}, "UTF-8"}};
  for (const auto& each : cases) {
    CAPTURE(each.second);
    CHECK(fault_of(each.first).find(each.second) != std::string::npos);
  }
  CHECK(fault_of(Take{std::string(255, 's'), std::string(255, '\n'), "FY26/27"}).empty());
}

}  // namespace
}  // namespace ticketd::series
