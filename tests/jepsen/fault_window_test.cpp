// How long faults last, and how soon service recovers.
#include "jepsen/history/fault_window.h"

#include <doctest/doctest.h>

#include <cmath>
#include <string>
#include <vector>

#include "tests/jepsen/histories.h"

namespace ticketd::jepsen {
namespace {

using std::chrono::milliseconds;

TEST_CASE("recovery ends when a request that was sent after healing succeeds") {
  Histories histories;
  histories.took(0, 1'000'000, 0).took(9'000'000, 12'000'000, 1);  // sent before healing
  histories.failed(10'500'000, 10'600'000);
  histories.took(11'000'000, 25'000'000, 2).took(12'000'000, 14'000'000, 3);
  History history = with_fault(histories.history(), "kill", 5, 10);
  history = with_fault(std::move(history), "pause", 20, 30);  // no requests after this fault
  const auto windows = fault_windows(history);
  REQUIRE(windows.size() == 2);
  CHECK(windows[0].fault == "kill");
  CHECK(windows[0].what == "node 1");
  CHECK(windows[0].length_ns() == 5 * kMillisecond);
  CHECK(windows[0].recovery_ns == 4 * kMillisecond);
  CHECK(windows[1].end_ns == 30 * kMillisecond);
  CHECK_FALSE(windows[1].recovery_ns.has_value());
  CHECK(recoveries_ms(windows) == std::vector<double>{4.0});
}

TEST_CASE("a fault has no duration or recovery time if the history ends before it is healed") {
  Histories histories;
  histories.took(0, 1'000'000, 0);
  History history = histories.history();
  history.faults = {{5, "begin-kill", ""}, {6, "kill", "node 2"}};
  const auto windows = fault_windows(history);
  REQUIRE(windows.size() == 1);
  CHECK(windows[0].length_ns() == kNever);
  CHECK(windows[0].what == "node 2");
  CHECK(recoveries_ms(windows).empty());
}

TEST_CASE("damage counts with its longest outage, and is described with its outcome") {
  Histories histories;
  histories.took(10'000'000, 11'000'000, 0).failed(20'000'000, 21'000'000);
  histories.took(49'000'000, 50'000'000, 1);
  History history = with_fault(histories.history(), "damage", 5, 60);
  history.faults.push_back({60 * kMillisecond, "outcome", "repaired itself"});
  const FaultWindow window = fault_windows(history).at(0);
  CHECK(window.recovery_ns == 30 * kMillisecond);
  CHECK(window.what == "node 1; repaired itself");
}

TEST_CASE("quantiles use the nearest-rank method") {
  std::vector<double> hundred(100);
  for (std::size_t at = 0; at < hundred.size(); ++at) hundred[at] = static_cast<double>(at + 1);
  CHECK(quantile(hundred, 0) == 1);
  CHECK(quantile(hundred, 0.5) == 50);
  CHECK(quantile(hundred, 0.99) == 99);
  CHECK(quantile(hundred, 0.991) == 100);
  CHECK(quantile(hundred, 1) == 100);
  CHECK(quantile({7}, 0.5) == 7);
  CHECK(quantile({1, 9}, 0.99) == 9);  // with few values, p99 is the maximum
}

TEST_CASE("a recovery that takes longer than two election timeouts is reported") {
  Histories histories;
  histories.took(10'000'000, 110'000'000, 0);
  const auto windows = fault_windows(with_fault(histories.history(), "kill", 5, 10));
  CHECK_FALSE(slow_recovery(windows, milliseconds(50)).has_value());
  const auto slow = slow_recovery(windows, milliseconds(49));
  REQUIRE(slow.has_value());
  CHECK(*slow ==
        "service took 100 ms to recover (p99 of 1 faults); the limit is 98 ms (two election "
        "timeouts); slowest: kill of node 1 at 0.005 s");
  CHECK_FALSE(slow_recovery({}, milliseconds(1)).has_value());
}

TEST_CASE("a service that never recovers is reported, whether requests fail or get no answer") {
  for (const bool failed : {false, true}) {
    Histories histories;
    if (failed) {
      histories.failed(11'000'000, 12'000'000);
    } else {
      histories.unknown(11'000'000);
    }
    const auto windows = fault_windows(with_fault(histories.history(), "kill", 5, 10));
    CHECK(std::isinf(recoveries_ms(windows).at(0)));
    const auto slow = slow_recovery(windows, std::chrono::hours(1));
    REQUIRE(slow.has_value());
    CHECK(slow->find("never recovered") != std::string::npos);
  }
}

}  // namespace
}  // namespace ticketd::jepsen
