// Tests how members track the peak rate of tickets, and how they combine their rates.
#include "services/ticket/peak_rate.h"

#include <doctest/doctest.h>

namespace ticketd::ticket {
namespace {

constexpr std::uint64_t kMinute = 60'000'000;
constexpr std::uint64_t kDay = 1'440 * kMinute;

TEST_CASE("the peak rate is the number of tickets in the busiest minute of today or yesterday") {
  PeakRateMeter meter;
  meter.given(5 * kMinute, 10);
  meter.given(6 * kMinute - 1, 10);
  meter.given(6 * kMinute, 15);
  CHECK(meter.peak_rate() == PeakRate{0, 20, 0});
  meter.given(kDay + kMinute, 1);
  CHECK(meter.peak_rate() == PeakRate{1, 1, 20});
  CHECK(meter.peak_rate().most() == 20);
  meter.given(2 * kDay, 2);
  CHECK(meter.peak_rate().most() == 2);
  meter.given(4 * kDay, 1);
  CHECK(meter.peak_rate() == PeakRate{4, 1, 0});
}

TEST_CASE("after a restart, a member recovers its earlier rates from other members") {
  const auto sum = [](PeakRate a, const PeakRate& b) {
    a.add(b);
    return a;
  };
  struct Case {
    PeakRate own, other, both;
  };
  for (const Case& each :
       {Case{{}, {3, 50, 70}, {3, 50, 70}}, Case{{3, 60, 0}, {3, 50, 70}, {3, 60, 70}},
        Case{{4, 1, 0}, {3, 50, 70}, {4, 1, 50}}, Case{{5, 1, 2}, {3, 50, 70}, {5, 1, 2}}}) {
    CHECK(sum(each.own, each.other) == each.both);
    CHECK(sum(each.other, each.own) == each.both);
  }
}

}  // namespace
}  // namespace ticketd::ticket
