#include "replica/status/entry_latency.h"

#include <doctest/doctest.h>

namespace ticketd::replica {
namespace {

using raft::Index;
using raft::Time;

services::LogPosition place(std::uint64_t index, std::uint64_t term = 2) {
  return {Index(index), raft::Term(term)};
}

std::int64_t us(metrics::Clock::time_point time) {
  return std::chrono::duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count();
}

TEST_CASE("EntryLatency reports when an entry was proposed, saved, committed and applied") {
  EntryLatency clock;
  clock.proposed(place(5), Time(10));
  clock.proposed(place(6), Time(11));
  clock.saved(Index(5), Time(20));
  clock.saved(Index(6), Time(21));
  clock.committed(Index(6), Time(30));
  const auto five = clock.applied(place(5), Time(40));
  REQUIRE(five);
  CHECK(us(five->proposed) == 10);
  CHECK(us(five->saved) == 20);
  CHECK(us(five->committed) == 30);
  CHECK(us(five->applied) == 40);
  CHECK(us(clock.applied(place(6), Time(41))->saved) == 21);
}

TEST_CASE("EntryLatency reports no timestamps for entries that another node proposed") {
  EntryLatency clock;
  clock.proposed(place(5), Time(10));
  CHECK_FALSE(clock.applied(place(4), Time(20)));
  CHECK_FALSE(clock.applied(place(7), Time(20)));
  CHECK_FALSE(clock.applied(place(5), Time(20)));
  clock.proposed(place(8), Time(30));
  CHECK_FALSE(clock.applied(place(8, 3), Time(40)));  // the next leader has replaced entry 8
}

TEST_CASE("an entry that replaces another one does not inherit its times") {
  EntryLatency clock;
  clock.proposed(place(5), Time(10));
  clock.proposed(place(6), Time(11));
  clock.proposed(place(5), Time(50));
  CHECK(us(clock.applied(place(5), Time(60))->proposed) == 50);
  CHECK_FALSE(clock.applied(place(6), Time(60)));
}

}  // namespace
}  // namespace ticketd::replica
