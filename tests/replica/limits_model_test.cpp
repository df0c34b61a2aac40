// Small limits under random requests. A limit must hold, and must refuse nothing that fits.
#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "services/lock/encoding.h"
#include "tests/replica/cluster.h"
#include "tests/seed.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;

class LimitedLocks : Cluster {
 public:
  explicit LimitedLocks(std::uint64_t seed) : random_(seed) {
    locks.locks_max = random_.between(2, 4);
    locks.waits_max = random_.between(2, 4);
    bootstrap(1);
    REQUIRE(join(2));
    REQUIRE(join(3));
    world.run_for(kSecond);
  }
  ~LimitedLocks() {
    for (const auto& [id, node] : nodes) crash(id);  // answers the calls while they still exist
  }

  void step() {
    if (random_.chance(1, 12)) is_low_ = !is_low_;
    at(await_leader()).disk->set_database_full(is_low_);
    random_.chance(1, 10) ? send_at_once() : send_one();
    const Counts now = count();
    REQUIRE(std::max({now.held, now.waiting, now.free}) <= locks.locks_max);
  }

 private:
  static constexpr std::uint64_t kNames = 7;
  static constexpr std::uint64_t kLongMs = lock::kWaitMsMax;
  struct Counts {
    std::size_t held = 0, waiting = 0, free = 0;
  };
  struct Call {
    std::uint64_t member = 0;
    std::optional<lock::Answer> answer{};
  };

  Counts count() {
    Counts counts;
    const services::Range all{std::string(lock::kLockPrefix), "", lock::kPageMax};
    for (const services::Record& record : at(await_leader()).replica->state().list(all)) {
      const lock::Lock stored = lock::decode_lock(record.value).value();
      ++(stored.holder ? counts.held : counts.free);
      counts.waiting += stored.queue.size();
    }
    return counts;
  }
  lock::View view(std::uint64_t name) {
    return at(await_leader()).services->locks.table().view(std::to_string(name));
  }
  std::string new_owner() { return std::to_string(calls_.size()); }

  Call& send(std::uint64_t member, const lock::Request& request, std::uint64_t watched = 0) {
    Call& call = calls_.emplace_back(member);
    const auto done = [&call](lock::Answer answer) { call.answer = std::move(answer); };
    const auto stays = [] { return false; };
    lock::Locks& service = at(member).services->locks;
    if (const auto* take = std::get_if<lock::Take>(&request)) {
      service.take(*take, stays, done);
    } else if (const auto* show = std::get_if<lock::Show>(&request)) {
      service.watch(show->name, watched, 500, stays, done);
    } else {
      service.ask(request, done);
    }
    return call;
  }

  /// Requests that the leader has not applied yet count toward the limits too.
  void send_at_once() {
    for (std::uint64_t name = 0; name < kNames; ++name) {
      const lock::View lock = view(name);
      send(random_.between(1, 3),
           lock::Take{lock.name, new_owner(), kLongMs, lock.is_held() ? kLongMs : 0});
    }
    world.run_for(30'000);
  }

  void send_one() {
    const std::uint64_t name = random_.below(kNames), member = random_.between(1, 3);
    const lock::View lock = view(name), next = view((name + 1) % kNames);
    const std::string owner = lock.is_held() && random_.chance(1, 3) ? lock.owner : new_owner();
    const auto put = [&](const lock::View& each) {
      return lock::Step{each.name, each.number, each.expires_us, lock::Step::Action::kPut,
                        owner,     kLongMs};
    };
    struct Choice {
      lock::Request request;
      int new_locks = 0;
      bool is_poll = false, joins_queue = false;
    };
    const int is_free = lock.is_held() ? 0 : 1;
    std::vector<Choice> choices{
        {.request = lock::Take{lock.name, owner, kLongMs, 0}, .new_locks = is_free},
        {.request = lock::Take{lock.name, owner, kLongMs, kLongMs},
         .new_locks = is_free,
         .is_poll = true,
         .joins_queue = lock.is_held() && owner != lock.owner},
        {.request = lock::Commit{{put(lock), put(next)}},
         .new_locks = is_free + (next.is_held() ? 0 : 1)},
        {.request = lock::Show{lock.name}, .is_poll = true},
        {.request = lock::Leave{lock.name, owner}}};
    if (lock.is_held()) {
      choices.push_back({lock::Renew{lock.name, lock.owner, lock.number, kLongMs}});
      choices.insert(choices.end(), 8, {lock::Release{lock.name, lock.owner, lock.number}});
    }
    const Choice& chosen = choices[random_.below(choices.size())];
    const Counts before = count();
    const auto polls = std::ranges::count_if(
        calls_, [&](const Call& call) { return call.member == member && !call.answer; });
    std::optional<Reason> expected;
    if (is_low_ && (chosen.new_locks > 0 || chosen.joins_queue)) expected = Reason::kNoSpace;
    if (before.held + static_cast<std::size_t>(chosen.new_locks) > locks.locks_max ||
        (chosen.joins_queue && before.waiting == locks.locks_max) ||
        (chosen.is_poll && static_cast<std::size_t>(polls) == locks.waits_max)) {
      expected = Reason::kBusy;
    }
    const Call& call = send(member, chosen.request, lock.number);
    world.run_for(30'000);
    const auto* refusal = call.answer ? std::get_if<services::Refusal>(&*call.answer) : nullptr;
    CAPTURE(chosen.request.index());
    REQUIRE((expected == (refusal != nullptr ? std::optional(refusal->why) : std::nullopt)));
  }

  Random random_;
  std::deque<Call> calls_;
  bool is_low_ = false;
};

TEST_CASE("a lock request is refused exactly if it would exceed a limit, or needs missing space") {
  for (std::uint64_t seed = test_seed(); seed < test_seed() + 8; ++seed) {
    CAPTURE(seed);
    LimitedLocks cluster(seed);
    for (int step = 0; step < 250; ++step) cluster.step();
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
