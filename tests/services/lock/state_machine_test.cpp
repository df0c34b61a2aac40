#include "services/lock/state_machine.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "services/limits.h"
#include "tests/services/lock/applied.h"

namespace ticketd::lock {
namespace {

constexpr std::uint64_t kTtlMs = 10;
constexpr std::uint64_t kTtlUs = 10'000;
constexpr std::uint64_t kLong = 1'000;

TEST_CASE("a retried take renews the lock and returns the same fencing number") {
  Applied locks;
  const View first = locks.after(Take{"a", "ann", kTtlMs, 0, "10.0.0.1"});
  CHECK(first == View{"a", 7'001, "ann", "10.0.0.1", 7, locks.now_us + kTtlUs, 0});
  locks.now_us += 5'000;
  const View again = locks.after(Take{"a", "ann", kTtlMs});
  CHECK(again.number == first.number);
  CHECK(again.expires_us == first.expires_us + 5'000);
  CHECK(locks.verdict(Take{"a", "bob", kTtlMs}) == Verdict::kRefused);
}

TEST_CASE("a lock can be renewed until the last microsecond before it expires") {
  Applied locks;
  const std::uint64_t number = locks.after(Take{"a", "ann", kTtlMs}).number;
  locks.now_us += kTtlUs - 1;
  CHECK(locks.verdict(Renew{"a", "ann", number, kTtlMs}) == Verdict::kDone);
  locks.now_us += kTtlUs;
  CHECK(locks.verdict(Renew{"a", "ann", number, kTtlMs}) == Verdict::kRefused);
  CHECK(locks.table.held() == 0);
}

TEST_CASE("a renewal with a shorter time to live does not make the lock expire earlier") {
  Applied locks;
  const View taken = locks.after(Take{"a", "ann", kLong});
  CHECK(locks.after(Renew{"a", "ann", taken.number, 1}) == taken);
  CHECK(locks.after(Take{"a", "ann", 1}) == taken);
}

TEST_CASE(
    "a request with an old fencing number is refused, even if its owner holds the lock again") {
  for (const std::string next : {"ann", "bob"}) {
    Applied locks;
    const std::uint64_t old = locks.after(Take{"a", "ann", kTtlMs}).number;
    locks.now_us += kTtlUs;
    const View held = locks.after(Take{"a", next, kTtlMs});
    CHECK(held.number > old);
    CHECK(locks.verdict(Renew{"a", "ann", old, kLong}) == Verdict::kRefused);
    CHECK(locks.verdict(Release{"a", "ann", old}) == Verdict::kRefused);
    CHECK(locks.verdict(Release{"a", "eve", held.number}) == Verdict::kRefused);
    CHECK(locks.table.view("a") == held);
  }
}

TEST_CASE("a retried release succeeds as long as the lock remembers the original release") {
  Applied locks;
  const Release release{"a", "ann", locks.after(Take{"a", "ann", kTtlMs}).number};
  CHECK(locks.verdict(release) == Verdict::kDone);
  CHECK(locks.verdict(Release{"a", "eve", release.number}) == Verdict::kRefused);
  SUBCASE("a lock forgets a release after enough later releases") {
    for (std::size_t i = 0; i < kReleasesKept; ++i) {
      const View held = locks.after(Take{"a", "bob", kTtlMs});
      CHECK(locks.verdict(release) == Verdict::kDone);
      CHECK(locks.table.view("a") == held);
      locks.apply(Release{"a", "bob", held.number});
    }
  }
  SUBCASE("a lock forgets its releases when a sweep deletes its record") {
    locks.apply(Sweep{{"a"}, locks.now_us - 1});
    CHECK(locks.verdict(release) == Verdict::kDone);
    locks.apply(Sweep{{"a"}, locks.now_us});
    CHECK_FALSE(locks.records.find("la"));
  }
  CHECK(locks.verdict(release) == Verdict::kRefused);
}

TEST_CASE("waiters get the lock in the order of their first requests") {
  Applied locks;
  View held = locks.after(Take{"a", "ann", kTtlMs});
  for (const char* owner : {"bob", "cy", "dee", "bob"}) {
    CHECK(locks.verdict(Take{"a", owner, kTtlMs, kLong}) == Verdict::kQueued);
  }
  held = locks.after(Release{"a", "ann", held.number});
  CHECK(held.owner == "bob");
  CHECK(held.waiting == 2);
  locks.now_us += kTtlUs;
  CHECK(locks.after(Take{"a", "dee", kTtlMs}).owner == "cy");
}

TEST_CASE("a waiter whose time is over does not get the lock") {
  Applied locks;
  locks.apply(Take{"a", "ann", kTtlMs});
  locks.apply(Take{"a", "bob", kTtlMs, kTtlMs});
  locks.apply(Take{"a", "cy", kTtlMs, kTtlMs + 1});
  locks.now_us += kTtlUs;
  CHECK(locks.after(Sweep{{"a"}}).owner == "cy");
}

TEST_CASE(
    "a full queue refuses new owners, but accepts a retry from an owner that is already queued") {
  Applied locks;
  std::vector<Request> takes;
  const std::string text(kTextBytesMax, 't');
  for (std::size_t i = 0; i <= kQueueMax; ++i) {
    takes.emplace_back(Take{"a", (std::to_string(i) + text).substr(0, kTextBytesMax), kTtlMsMax,
                            kWaitMsMax, text});
  }
  CHECK(locks.apply_all(takes).outcomes.back().verdict == Verdict::kQueued);
  CHECK(locks.verdict(Take{"a", "late", kTtlMs, kLong}) == Verdict::kQueueFull);
  CHECK(locks.verdict(takes.back()) == Verdict::kQueued);
  CHECK(locks.records.find("la")->size() < services::kMaxValueBytes);
}

TEST_CASE("canceling an old take leaves the owner queued if it has sent a newer take") {
  Applied locks;
  locks.apply(Take{"a", "ann", kTtlMs});
  const std::uint64_t first = locks.apply(Take{"a", "bob", kTtlMs, kLong}).index;
  const std::uint64_t second = locks.apply(Take{"a", "bob", kTtlMs, kLong}).index;
  CHECK(locks.after(Leave{"a", "bob", first}).waiting == 1);
  CHECK(locks.after(Abandon{"a", "bob", second}).waiting == 1);
  CHECK(locks.after(Leave{"a", "bob", second}).waiting == 0);
}

TEST_CASE(
    "an abandoned lock request releases the lock only if its owner has sent no other request") {
  Applied locks;
  const std::uint64_t number = locks.after(Take{"a", "ann", kTtlMs}).number;
  const Abandon abandon{"a", "bob", locks.apply(Take{"a", "bob", kTtlMs, kLong}).index};
  const Release release{"a", "ann", number};
  const std::vector<std::vector<Request>> knowing{{Take{"a", "bob", kTtlMs, kLong}, release},
                                                  {release, Take{"a", "bob", kTtlMs}},
                                                  {release, Renew{"a", "bob", number + 1, kTtlMs}},
                                                  {release, Leave{"a", "bob"}}};
  for (std::size_t i = 0; i < knowing.size(); ++i) {
    SUBCASE(std::to_string(i).c_str()) {
      locks.apply_all(knowing[i]);
      CHECK(locks.after(abandon).owner == "bob");
    }
  }
  SUBCASE("the lock is released if the abandoned request was its owner's only request") {
    CHECK(locks.after(release).owner == "bob");
    CHECK(locks.after(Abandon{"a", "bob", abandon.take_index - 1}).owner == "bob");
    CHECK_FALSE(locks.after(abandon).is_held());
  }
}

TEST_CASE("abandoning a lock request does not undo a later request in the same log entry") {
  Applied locks;
  const std::uint64_t number = locks.after(Take{"a", "ann", kTtlMs}).number;
  const Take take{"a", "bob", kTtlMs, kLong};
  const std::uint64_t index = locks.apply_all({take, Leave{"a", "bob"}, take}).outcomes[0].index;
  CHECK(locks.after(Release{"a", "ann", number}).owner == "bob");
  CHECK(locks.after(Abandon{"a", "bob", index}).owner == "bob");
}

TEST_CASE("only the poll with the highest count can be abandoned, in any order of arrival") {
  Applied locks;
  const std::uint64_t number = locks.after(Take{"a", "ann", kTtlMs}).number;
  const auto poll = [](std::uint64_t count) {
    return Take{.name = "a", .owner = "bob", .ttl_ms = kTtlMs, .wait_ms = kLong, .poll = count};
  };
  const Abandon first{"a", "bob", locks.apply(poll(1)).index};
  const Abandon newest{"a", "bob", locks.apply(poll(3)).index};
  const Abandon overtaken{"a", "bob", locks.apply(poll(2)).index};
  CHECK(locks.after(first).waiting == 1);
  CHECK(locks.after(overtaken).waiting == 1);
  SUBCASE("its owner leaves the queue") { CHECK(locks.after(newest).waiting == 0); }
  SUBCASE("a lock that its owner has just got is released") {
    CHECK(locks.after(Release{"a", "ann", number}).owner == "bob");
    CHECK(locks.after(overtaken).is_held());
    CHECK_FALSE(locks.after(newest).is_held());
  }
  SUBCASE("polls that share a log entry keep the place") {
    for (const std::vector<Request>& both :
         {std::vector<Request>{poll(5), poll(4)}, {poll(6), poll(7)}}) {
      CHECK(locks.after(Abandon{"a", "bob", locks.apply_all(both).outcomes[0].index}).waiting == 1);
    }
  }
}

TEST_CASE("a lock transaction changes nothing if one of its locks has changed since it was read") {
  Applied locks;
  const View held = locks.after(Take{"a", "ann", kTtlMs});
  const Commit commit{
      {{"b", 0, 0, Step::Action::kPut, "bob", 0}, {"a", held.number, held.expires_us}}};
  Verdict expected = Verdict::kRefused;
  SUBCASE("a transaction is refused if a lock that it read was renewed") {
    locks.apply(Renew{"a", "ann", held.number, kLong});
  }
  SUBCASE("a transaction is refused if a lock that it read has expired") { locks.now_us += kTtlUs; }
  SUBCASE("a transaction is refused if a lock that it read was released and taken again") {
    locks.apply_all({Release{"a", "ann", held.number}, Take{"a", "ann", kTtlMs}});
  }
  SUBCASE("a transaction succeeds if the locks that it read are unchanged") {
    expected = Verdict::kDone;
  }
  CHECK(locks.verdict(commit) == expected);
  CHECK(locks.table.view("b").is_held() == (expected == Verdict::kDone));
}

TEST_CASE("a recovery invalidates the fencing numbers that were issued before it") {
  Applied locks;
  const View held = locks.after(Take{"a", "ann", kTtlMs});
  locks.apply(Take{"a", "bob", kTtlMs, kLong});
  const std::uint64_t lost = held.number + 50'000;
  SUBCASE("new fencing numbers exceed the lost ones if the wall clock is correct") {
    locks.wall_clock_ms += 51;
  }
  SUBCASE("new fencing numbers exceed the lost ones even if the wall clock is behind") {
    locks.wall_clock_ms = 1;
  }
  locks.recover();
  CHECK(locks.table.view("a").waiting == 0);
  CHECK(locks.verdict(Renew{"a", "ann", held.number, kTtlMs}) == Verdict::kRefused);
  CHECK(locks.verdict(Take{"a", "bob", kTtlMs}) == Verdict::kRefused);
  CHECK(locks.after(Take{"a", "ann", kTtlMs}).number > lost);
  CHECK(locks.after(Take{"b", "bob", kTtlMs}).number > lost);
}

TEST_CASE("a recovery passes the fencing numbers of other data, even if its clock is fast") {
  bool has_locks = true;
  SUBCASE("this data has locks too") {}
  SUBCASE("this data has none") { has_locks = false; }
  for (const std::uint64_t ahead_ms : {0U, 1U, 86'400'000U}) {
    Applied here;
    Applied there;
    there.wall_clock_ms += ahead_ms;
    if (has_locks) here.apply(Take{"a", "ann", kTtlMs});
    const std::uint64_t theirs = there.after(Take{"a", "bob", kTtlMs}).number;
    const auto records = there.state.list({std::string(kNumberKey), "", 1});
    for (const std::string& entry : here.machine.recovery(records, {0, here.wall_clock_ms})) {
      here.apply_entry(entry);
    }
    CHECK(here.after(Take{"b", "ann", kTtlMs}).number > theirs + 1'000'000);
  }
}

TEST_CASE("an older recovery's entry moves to the clock, or by 2^32 if the clock is behind") {
  Applied locks;
  locks.apply(Take{"a", "ann", kTtlMs});
  locks.wall_clock_ms = 9;
  locks.apply(Resume{});
  CHECK(locks.after(Take{"b", "ann", kTtlMs}).number == 9'001);
  locks.apply(Resume{});
  CHECK(locks.after(Take{"c", "ann", kTtlMs}).number == 9'002 + (std::uint64_t{1} << 32));
}

TEST_CASE("a recovery does not give an expired lock to a waiter") {
  Applied locks;
  locks.apply_all({Take{"a", "ann", kTtlMs}, Take{"a", "bob", kTtlMs, kLong}});
  locks.now_us += kTtlUs;
  locks.recover();
  CHECK_FALSE(locks.table.view("a").is_held());
}

TEST_CASE("restoring the same backup again yields higher fencing numbers than the first restore") {
  for (const bool has_locks : {false, true}) {
    std::uint64_t last = 0;
    for (const std::uint64_t clock_ms : {1'000U, 1'001U}) {
      Applied locks;
      if (has_locks) locks.apply(Take{"a", "ann", kTtlMs});
      locks.wall_clock_ms = clock_ms;
      locks.recover();
      const std::uint64_t number = locks.after(Take{"b", "bob", kTtlMs}).number;
      CHECK(number > std::exchange(last, number));
    }
  }
}

TEST_CASE("a recovery revokes all locks, even if they do not fit into one Revoke request") {
  Applied locks;
  std::vector<Request> takes;
  for (std::size_t i = 0; i <= kPageMax; ++i)
    takes.emplace_back(Take{std::to_string(i), "ann", kTtlMs});
  const Effects taken = locks.apply_all(takes);
  locks.recover();
  std::vector<Request> renewals;
  renewals.reserve(taken.outcomes.size());
  for (const Outcome& outcome : taken.outcomes) {
    renewals.emplace_back(Renew{outcome.locks[0].name, "ann", outcome.locks[0].number, kTtlMs});
  }
  CHECK(std::ranges::count(locks.apply_all(renewals).outcomes, Verdict::kRefused,
                           &Outcome::verdict) == kPageMax + 1);
}

TEST_CASE("missing() lists every uncached record that a lock command reads") {
  Applied locks;
  locks.records.uncached = {"n", "la", "lb", "lc", "ld"};
  std::vector<std::string> keys;
  BatchCommand(
      {0,
       0,
       {Take{"a", "ann", 1}, Commit{{{"b", 0, 0, Step::Action::kRemove}}}, Sweep{{"c", "cached"}}}})
      .missing(locks.state, keys);
  CHECK(keys == std::vector<std::string>{"n", "la", "lb", "lc"});
}

TEST_CASE("the default renewal is for the time that the holder took the lock with, or for 30 s") {
  Applied locks;
  std::uint64_t expected_ms = 90'000;
  SUBCASE("taken at once") { locks.apply(Take{"a", "ann", 90'000}); }
  SUBCASE("taken over the Redis protocol") {
    locks.apply(Commit{{{"a", 0, 0, Step::Action::kPut, "ann", 90'000}}});
  }
  SUBCASE("taken from a holder with a longer time") {
    const std::uint64_t number = locks.after(Take{"a", "bob", 500'000}).number;
    locks.apply_all({Take{"a", "ann", 90'000, kLong}, Release{"a", "bob", number}});
  }
  SUBCASE("taken before a recovery") {
    locks.apply(Take{"a", "ann", 90'000});
    locks.recover();
  }
  SUBCASE("taken for a short time") {
    locks.apply(Take{"a", "ann", 25'000});
    expected_ms = 30'000;
  }
  SUBCASE("taken in an older log format") {
    locks.stores_ttl = false;
    locks.apply(Take{"a", "ann", 40'000});
    expected_ms = 30'000;
  }
  const auto renewed_ms = [&locks](const Request& request) {
    locks.now_us += 20'000'000;
    return locks.after(request).remaining_ms(locks.now_us);
  };
  CHECK(renewed_ms(Take{"a", "ann", kTtlMsDefault}) == expected_ms);
  Renew renew{"a", "ann", locks.table.view("a").number, kTtlMsDefault};
  CHECK(renewed_ms(renew) == expected_ms);
  renew.is_ttl_exact = true;
  CHECK(renewed_ms(renew) == std::max(kTtlMsDefault, expected_ms - 20'000));
}

}  // namespace
}  // namespace ticketd::lock
