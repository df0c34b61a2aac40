#include "services/tree/expiry.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "base/random.h"

namespace ticketd::tree {
namespace {

constexpr raft::Micros kSecond = 1'000'000;

struct ExpiryFixture {
  ExpiryFixture() { expiry.begin(now); }
  /// Lets time pass in steps, like the server's ticks. Returns the sessions that were reported as
  /// silent.
  std::vector<Expiry::Silent> pass(raft::Micros time) {
    std::vector<Expiry::Silent> named;
    for (raft::Micros passed = 0; passed < time; passed += kSecond / 5) {
      now = now + kSecond / 5;
      for (const Expiry::Silent& each : expiry.advance(now)) named.push_back(each);
    }
    return named;
  }
  Expiry expiry;
  raft::Time now{kSecond};
};

TEST_CASE_FIXTURE(ExpiryFixture,
                  "a session expires only after its client has been silent for the full timeout") {
  expiry.keep(now, 7, 1, 4'000);
  CHECK(pass(3 * kSecond).empty());
  expiry.heard(now, 7, 0);
  CHECK(pass(3 * kSecond + kSecond / 2).empty());
  CHECK(pass(2 * kSecond) == std::vector<Expiry::Silent>{{7, 1}});
}

TEST_CASE_FIXTURE(
    ExpiryFixture,
    "a session's timeout runs from its last activity, even if that is reported late") {
  expiry.keep(now, 7, 1, 4'000);
  CHECK(pass(3 * kSecond).empty());
  expiry.heard(now, 7, 2 * kSecond);
  expiry.heard(now, 7, 100 * kSecond);
  CHECK(pass(kSecond + kSecond / 2).empty());
  CHECK(pass(2 * kSecond) == std::vector<Expiry::Silent>{{7, 1}});
}

TEST_CASE_FIXTURE(ExpiryFixture,
                  "a session that starts between two expiry checks gets its full timeout") {
  now = now + kSecond / 2;
  expiry.keep(now, 7, 1, 1'000);
  CHECK(pass(4 * kSecond / 5).empty());
}

TEST_CASE_FIXTURE(ExpiryFixture, "a silent session is reported repeatedly until it is dropped") {
  expiry.keep(now, 7, 1, 1'000);
  CHECK(pass(5 * kSecond).size() >= 3);
  expiry.drop(7);
  CHECK(pass(5 * kSecond).empty());
}

TEST_CASE_FIXTURE(ExpiryFixture, "a session's timeout is replaced when its client reconnects") {
  expiry.keep(now, 7, 1, 10'000);
  expiry.keep(now, 7, 2, 1'000);
  CHECK(pass(2 * kSecond).front() == Expiry::Silent{7, 2});
  expiry.keep(now, 7, 3, 10'000);
  CHECK(pass(9 * kSecond).empty());
}

TEST_CASE_FIXTURE(ExpiryFixture, "session timeouts are paused while the process is suspended") {
  expiry.keep(now, 7, 1, 4'000);
  now = now + 100 * kSecond;
  CHECK(expiry.advance(now).empty());
  CHECK(pass(2 * kSecond).empty());
  CHECK_FALSE(pass(2 * kSecond).empty());
}

TEST_CASE_FIXTURE(ExpiryFixture,
                  "under random events, each session expires neither early nor late") {
  constexpr raft::Micros kSlack = kSecond / 10;
  struct Expected {
    std::uint64_t epoch = 0;
    raft::Micros patience = 0, heard = 0, not_before = 0;
  };
  std::map<std::uint64_t, Expected> all;
  Random random(1);
  raft::Micros awake = 100 * kSecond;
  for (std::uint64_t step = 1; step < 50'000; ++step) {
    const std::uint64_t id = random.below(3), choice = random.below(40);
    if (choice == 0) {
      const auto timeout_ms = static_cast<std::uint32_t>(random.between(500, 6'000));
      expiry.keep(now, id, step, timeout_ms);
      all[id] = {step, raft::Micros{timeout_ms} * 1'250, awake};
    } else if (choice == 1 && random.chance(1, 2)) {
      expiry.drop(id);
      all.erase(id);
    } else if (choice < 10) {
      const raft::Micros ago = random.below(2 * kSecond);
      expiry.heard(now, id, ago);
      if (all.contains(id)) all[id].heard = std::max(all[id].heard, awake - ago);
    }
    const raft::Micros passed = random.below(random.chance(1, 50) ? 9 * kSecond : kSecond / 4);
    now = now + passed;
    awake += std::min(passed, Expiry::kStepMax);
    for (const Expiry::Silent& silent : expiry.advance(now)) {
      Expected& own = all.at(silent.session);
      REQUIRE((silent.epoch == own.epoch && awake >= own.heard + own.patience));
      own.not_before = awake + Expiry::kAgain;
    }
    for (const auto& [session, own] : all) {
      REQUIRE(awake < std::max(own.heard + own.patience, own.not_before) + kSlack);
    }
  }
}

}  // namespace
}  // namespace ticketd::tree
