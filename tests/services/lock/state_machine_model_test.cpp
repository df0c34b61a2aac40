// Compares the state machine and the table with the simulator's model, under random requests.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "base/random.h"
#include "tests/seed.h"
#include "tests/services/lock/applied.h"
#include "tests/sim/lock/lock_model.h"

namespace ticketd::lock {
namespace {

Request random_request(Random& random, const Applied& locks, const std::string& name,
                       std::uint64_t tick_ms) {
  const View seen = locks.table.view(name);
  const bool as_holder = seen.is_held() && random.chance(1, 2);
  const std::string owner = as_holder ? seen.owner : std::to_string(random.below(5));
  const std::uint64_t number = std::max<std::uint64_t>(seen.number, 3) - random.below(3) / 2;
  switch (random.below(7)) {
    case 0:
      return Renew{name, owner, number, random.between(1, 9) * tick_ms, random.chance(1, 4)};
    case 1:
      return Release{name, owner, number};
    case 2:
      return Leave{name, owner};
    case 3: {
      const std::uint64_t last = std::max<std::uint64_t>(locks.state.position().index.value, 3);
      return Abandon{name, owner, last - random.below(3)};
    }
    default:
      return Take{name,
                  owner,
                  random.between(1, 9) * tick_ms,
                  random.below(3) * 6 * tick_ms,
                  "",
                  random.chance(1, 4),
                  random.below(4)};
  }
}

/// Recomputes the table's contents and sums from the records.
void check_table(Applied& locks) {
  std::vector<View> held;
  std::size_t waiting = 0;
  for (const auto& [key, value] : locks.records.records) {
    REQUIRE(locks.machine.accepts(key, value));
    if (key == kNumberKey) continue;
    const View view = view_of(key.substr(1), decode_lock(value).value());
    waiting += view.waiting;
    if (view.is_held()) held.push_back(view);
  }
  REQUIRE(locks.table.list({}).locks == held);
  REQUIRE(locks.table.waiting() == waiting);
  REQUIRE(locks.records.digest() == locks.state.position().digest);
}

TEST_CASE("random batches of lock requests get the same answers as in the model") {
  std::map<Verdict, int> verdicts;
  for (std::uint64_t seed = test_seed(); seed < test_seed() + 200; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Applied locks;
    // With long ticks, times to live lie on both sides of the default.
    const std::uint64_t tick_ms = seed % 2 == 0 ? 1 : kTtlMsDefault / 3;
    sim::LockModel model;
    model.remembers_releases = true;
    model.wall_clock_ms = locks.wall_clock_ms;
    for (int entry = 0; entry < 100; ++entry) {
      locks.now_us += random.below(4) * tick_ms * 1'000;
      model.stores_ttl = locks.stores_ttl = entry >= 20;
      std::vector<std::string> names(random.between(1, 4));
      std::vector<Request> batch;
      for (std::string& name : names) {
        name = static_cast<char>('a' + random.below(3));
        batch.push_back(random_request(random, locks, name, tick_ms));
      }
      const Effects effects = locks.apply_all(batch);
      for (std::size_t i = 0; i < batch.size(); ++i) {
        const Outcome& outcome = effects.outcomes.at(i);
        REQUIRE(outcome.locks.at(0).name == names[i]);
        REQUIRE(outcome.time_us == locks.now_us);
        const std::uint64_t number_before = model.last_number();
        REQUIRE_NOTHROW(model.apply(batch[i], outcome));
        // The model accepts any larger number, but without a recovery they are consecutive.
        // No outcome shows the number of a grant that an Abandon undoes at once.
        if (model.last_number() != number_before) {
          REQUIRE(model.last_number() == locks.wall_clock_ms * 1'000 + model.granted);
        }
        ++verdicts[outcome.verdict];
      }
      check_table(locks);
    }
  }
  for (const Verdict verdict : {Verdict::kDone, Verdict::kRefused, Verdict::kQueued}) {
    CHECK(verdicts[verdict] > 1'000);
  }
}

}  // namespace
}  // namespace ticketd::lock
