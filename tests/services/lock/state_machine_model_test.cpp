// Compares the state machine and the table with a simple model, under random requests.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/random.h"
#include "tests/services/lock/applied.h"

namespace ticketd::lock {
namespace {

/// A simple model of the lock service, without records, batches or limits.
class Model {
 public:
  /// Returns the verdict and the holder's number.
  template <class Typed>
  std::pair<Verdict, std::uint64_t> apply(const Typed& request, std::uint64_t now_us) {
    now_us_ = now_us;
    State& lock = locks_[request.name];
    std::erase_if(lock.queue, [&](const Queued& each) { return each.until_us <= now_us; });
    if (lock.expires_us <= now_us) pass_on(lock);
    const Verdict verdict = change(lock, request);
    return {verdict, lock.number};
  }

 private:
  struct Queued {
    std::string owner;
    std::uint64_t ttl_ms = 0;
    std::uint64_t until_us = 0;
  };
  struct State {
    std::string owner;
    std::uint64_t number = 0;
    std::uint64_t expires_us = 0;
    std::vector<Queued> queue;
    std::set<std::pair<std::string, std::uint64_t>> released;
  };

  void pass_on(State& lock) {
    lock.owner.clear();
    lock.number = lock.expires_us = 0;
    if (lock.queue.empty()) return;
    hold(lock, lock.queue.front().owner, lock.queue.front().ttl_ms);
    lock.queue.erase(lock.queue.begin());
  }
  Verdict hold(State& lock, const std::string& owner, std::uint64_t ttl_ms) {
    if (lock.number == 0) lock.number = ++last_;
    lock.owner = owner;
    lock.expires_us = std::max(lock.expires_us, now_us_ + ttl_ms * 1'000);
    return Verdict::kDone;
  }
  Verdict change(State& lock, const Take& take) {
    if (lock.number == 0 || lock.owner == take.owner) return hold(lock, take.owner, take.ttl_ms);
    if (take.wait_ms == 0) return Verdict::kRefused;
    auto place = std::ranges::find(lock.queue, take.owner, &Queued::owner);
    if (place == lock.queue.end()) place = lock.queue.insert(place, Queued{take.owner});
    place->ttl_ms = std::max(place->ttl_ms, take.ttl_ms);
    place->until_us = now_us_ + take.wait_ms * 1'000;
    return Verdict::kQueued;
  }
  Verdict change(State& lock, const Renew& renew) {
    const bool holds = lock.owner == renew.owner && lock.number == renew.number;
    return holds ? hold(lock, renew.owner, renew.ttl_ms) : Verdict::kRefused;
  }
  Verdict change(State& lock, const Release& release) {
    if (lock.owner == release.owner && lock.number == release.number) {
      lock.released.emplace(release.owner, release.number);
      pass_on(lock);
    }
    return lock.released.contains({release.owner, release.number}) ? Verdict::kDone
                                                                   : Verdict::kRefused;
  }
  static Verdict change(State& lock, const Leave& leave) {
    std::erase_if(lock.queue, [&](const Queued& each) { return each.owner == leave.owner; });
    return lock.owner == leave.owner ? Verdict::kRefused : Verdict::kDone;
  }

  std::map<std::string, State> locks_;
  std::uint64_t now_us_ = 0;
  std::uint64_t last_ = Applied().wall_clock_ms * 1'000;
};

/// Adds a random request to `batch`. Returns the model's answer.
std::pair<Verdict, std::uint64_t> add_request(Random& random, Model& model, const Applied& locks,
                                              std::vector<Request>& batch) {
  const std::string name(1, static_cast<char>('a' + random.below(3)));
  const View seen = locks.table.view(name);
  const bool as_holder = seen.is_held() && random.chance(1, 2);
  const std::string owner = as_holder ? seen.owner : std::to_string(random.below(5));
  const std::uint64_t number = std::max<std::uint64_t>(seen.number, 3) - random.below(3) / 2;
  const auto add = [&](const auto& request) {
    batch.emplace_back(request);
    return model.apply(request, locks.now_us);
  };
  switch (random.below(6)) {
    case 0:
      return add(Renew{name, owner, number, random.between(1, 9)});
    case 1:
      return add(Release{name, owner, number});
    case 2:
      return add(Leave{name, owner});
    default:
      return add(Take{name, owner, random.between(1, 9), random.below(3) * 6});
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

TEST_CASE("random batches of lock requests get the same answers as in a simple model") {
  std::map<Verdict, int> verdicts;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Applied locks;
    Model model;
    for (int entry = 0; entry < 100; ++entry) {
      locks.now_us += random.below(4) * 1'000;
      std::vector<Request> batch;
      std::vector<std::pair<Verdict, std::uint64_t>> expected;
      for (std::uint64_t left = random.between(1, 4); left > 0; --left) {
        expected.push_back(add_request(random, model, locks, batch));
      }
      const Effects effects = locks.apply_all(batch);
      for (std::size_t i = 0; i < batch.size(); ++i) {
        REQUIRE(effects.outcomes.at(i).verdict == expected[i].first);
        REQUIRE(effects.outcomes.at(i).locks.at(0).number == expected[i].second);
        ++verdicts[expected[i].first];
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
