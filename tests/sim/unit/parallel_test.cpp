#include "tests/sim/parallel.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>

namespace ticketd::sim {
namespace {

TEST_CASE("each seed goes to exactly one process, and the statistics of all processes are summed") {
  constexpr std::uint64_t kNumbers = 1'000;
  for (const unsigned processes : {1U, 3U}) {
    const auto total = run_in_parallel(processes, [](const NextNumber& next, Statistics& mine) {
      for (std::uint64_t number = next(); number < kNumbers; number = next()) {
        ++mine.seeds;
        mine.commits += number;
      }
      return true;
    });
    REQUIRE(total.has_value());
    CHECK(total->seeds == kNumbers);
    CHECK(total->commits == kNumbers * (kNumbers - 1) / 2);
  }
}

TEST_CASE("the first failure ends all processes") {
  CHECK(!run_in_parallel(1, [](const NextNumber&, Statistics&) { return false; }));
  for (const bool says_so : {false, true}) {
    CHECK(!run_in_parallel(3, [says_so](const NextNumber& next, Statistics&) {
      while (next() != 0) pause();
      if (!says_so) std::_Exit(1);
      return false;
    }));
  }
}

}  // namespace
}  // namespace ticketd::sim
