// The longest time without an answer, and the fault during which it happened.
#include "jepsen/history/outage.h"

#include <doctest/doctest.h>

#include <string>

#include "jepsen/report/headline.h"
#include "jepsen/report/report_data.h"
#include "tests/jepsen/histories.h"

namespace ticketd::jepsen {
namespace {

/// Each character is 100 ms. A request is sent at their start, and answered at their end: `+` is a
/// take that succeeds, `-` one that fails, `?` one without an answer, and `r` a read.
History drawn(std::string_view picture) {
  Histories histories;
  std::int64_t begin = 0;
  for (const char each : picture) {
    const std::int64_t end = begin + 100 * kMillisecond;
    if (each == '+') histories.took(begin, end, 0);
    if (each == '-') histories.failed(begin, end);
    if (each == '?') histories.unknown(begin + 1);
    if (each == 'r') histories.read(begin, end, 0);
    begin = end;
  }
  return histories.history();
}

std::string longest_in(const History& history) {
  const auto outage = longest_outage(outages_of(history));
  return outage_length(outage) + " " + outage_circumstances(outage, fault_windows(history));
}

TEST_CASE("an outage lasts from the first unanswered take until a take succeeds") {
  const std::pair<std::string, std::string> cases[] = {
      {"+-+---+--+", "400.0 ms at 0.3 s"},
      {"+?   +", "500.0 ms at 0.1 s"},
      {"+-r-r+", "500.0 ms at 0.1 s"},
      {"  --++", "300.0 ms at 0.2 s"},
      {"+?+      +      r", "200.0 ms at 0.1 s"},
      {"+-+----", "at least 400.0 ms from 0.3 s to the end"},
      {"+? ?", "at least 200.0 ms from 0.1 s to the end"},
      {"---", "at least 300.0 ms from 0.0 s to the end"}};
  for (const auto& each : cases) {
    CAPTURE(each.first);
    CHECK(longest_in(drawn(each.first)) == each.second + ", while no fault was active");
  }
  CHECK(longest_in(drawn("rr")).starts_with("not measured"));
}

TEST_CASE("a slow take is an outage only while no other take succeeds") {
  Histories histories;
  histories.took(0, 100, 0).took(10, 30, 1).took(20, 30, 2).took(35, 40, 3);
  CHECK(longest_outage(outages_of(histories.history())) == Outage{40, 100});
}

TEST_CASE("an outage counts although it is over before its fault is healed") {
  const auto windows = fault_windows(with_fault(drawn("+---------++++"), "pause", 150, 1200));
  CHECK(windows.at(0).recovery_ns == 100 * kMillisecond);
  CHECK(outage_length(windows.at(0).outage) == "1.00 s");
}

TEST_CASE("an outage belongs to the first fault that it overlaps") {
  const History before = with_fault(drawn("+++-----+++"), "kill", 100, 300);
  CHECK(longest_in(with_fault(before, "pause", 900, 1000)).ends_with("no fault was active"));
  CHECK(longest_in(with_fault(with_fault(before, "pause", 350, 400), "kill", 500, 900)) ==
        "600.0 ms at 0.3 s, during pause (node 1)");
}

TEST_CASE("each kind of fault has the longest of its own outages") {
  History history = drawn("-+--+-+------+");
  for (const int begin_ms : {0, 200, 500}) {
    history = with_fault(history, "kill", begin_ms, begin_ms + 200);
  }
  history = with_fault(history, "pause", 700, 800);
  const auto faults = summarize_faults(history, fault_windows(history));
  CHECK(outage_length(faults.at(0).outage) == "300.0 ms");
  CHECK(outage_length(faults.at(1).outage) == "700.0 ms");
}

}  // namespace
}  // namespace ticketd::jepsen
