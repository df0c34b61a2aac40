#include "services/batch_delay.h"

#include <doctest/doctest.h>

namespace ticketd::services {
namespace {

constexpr raft::Time kStart{1'000'000};

raft::Time after(raft::Micros span) { return kStart + span; }

TEST_CASE("an entry is delayed only if clients were just answered") {
  BatchDelay batch_delay;
  batch_delay.arrived(kStart, 1);
  CHECK_FALSE(batch_delay.wait(kStart));
  CHECK_FALSE(batch_delay.until());
}

TEST_CASE("the batch delay ends once every client that was just answered has sent a new request") {
  BatchDelay batch_delay;
  batch_delay.answered(3);
  CHECK(batch_delay.wait(kStart));
  CHECK(batch_delay.until() == after(BatchDelay::kTimeout));
  batch_delay.arrived(after(100), 2);
  CHECK(batch_delay.wait(after(100)));
  CHECK(batch_delay.until() == after(100 + BatchDelay::kTimeout));
  batch_delay.arrived(after(150), 1);
  CHECK_FALSE(batch_delay.wait(after(150)));
  batch_delay.proposed();
  CHECK_FALSE(batch_delay.until());
  // No client has been answered since the last entry, so there are no requests to wait for.
  batch_delay.arrived(after(200), 1);
  CHECK_FALSE(batch_delay.wait(after(200)));
}

TEST_CASE("the batch delay does not wait for requests that arrived before it began") {
  BatchDelay batch_delay;
  batch_delay.answered(64);
  batch_delay.stop();
  batch_delay.arrived(after(10), 63);
  CHECK(batch_delay.wait(after(10)));
  batch_delay.arrived(after(20), 1);
  CHECK_FALSE(batch_delay.wait(after(20)));
}

TEST_CASE("the requests of a single client are not delayed") {
  BatchDelay batch_delay;
  batch_delay.answered(1);
  batch_delay.arrived(after(10), 1);
  CHECK_FALSE(batch_delay.wait(after(10)));
}

TEST_CASE("the batch delay ends when requests stop arriving, or when it reaches its limit") {
  BatchDelay silent;
  silent.answered(2);
  CHECK(silent.wait(kStart));
  CHECK(silent.wait(after(BatchDelay::kTimeout - 1)));
  CHECK_FALSE(silent.wait(after(BatchDelay::kTimeout)));

  BatchDelay slow;
  slow.answered(1'000'000);
  raft::Micros now = 0;
  while (slow.wait(after(now))) {
    now += BatchDelay::kTimeout / 2;
    slow.arrived(after(now), 1);
    REQUIRE(now <= BatchDelay::kLimit);
  }
  CHECK(now == BatchDelay::kLimit);
  // Waiting paid off, so the next entry is delayed as well.
  slow.proposed();
  slow.answered(1);
  CHECK(slow.wait(after(now)));
}

TEST_CASE("the batch delay backs off after useless waits, and resumes after a useful one") {
  BatchDelay batch_delay;
  /// Proposes entries until one is delayed, and returns how many were proposed. If `useless` is
  /// set, no requests arrive during the delay.
  const auto entries_until_wait = [&](bool useless) {
    for (int entries = 1;; ++entries) {
      batch_delay.answered(2);
      const bool waits = batch_delay.wait(kStart);
      if (!useless) batch_delay.arrived(kStart, 2);
      if (waits) CHECK_FALSE(batch_delay.wait(after(useless ? BatchDelay::kTimeout : 0)));
      batch_delay.proposed();
      if (waits) return entries;
    }
  };
  CHECK(entries_until_wait(true) == 1);
  CHECK(entries_until_wait(true) == 2);
  CHECK(entries_until_wait(true) == 4);
  int longest = 0;
  for (int i = 0; i < 12; ++i) longest = entries_until_wait(true);
  CHECK(longest == BatchDelay::kSkippedMax + 1);
  CHECK(entries_until_wait(false) == BatchDelay::kSkippedMax + 1);
  CHECK(entries_until_wait(false) == 1);
}

TEST_CASE("the batch delay ends when no entry can be proposed") {
  BatchDelay batch_delay;
  batch_delay.answered(2);
  CHECK(batch_delay.wait(kStart));
  batch_delay.stop();
  CHECK_FALSE(batch_delay.until());
}

}  // namespace
}  // namespace ticketd::services
