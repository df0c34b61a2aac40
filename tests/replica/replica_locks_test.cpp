// The lock service in a cluster.
#include <doctest/doctest.h>

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using lock::Outcome;
using lock::Take;
using lock::Verdict;
using services::Reason;
using services::Refusal;

constexpr std::uint64_t kMinuteMs = 60'000;

/// A request and its answer.
struct LockCall {
  lock::Done done() {
    return [this](lock::Answer given) {
      REQUIRE_FALSE(answer);
      answer = std::move(given);
    };
  }
  lock::HasLeft has_left() {
    return [this] { return is_gone; };
  }

  std::optional<lock::Answer> answer;
  bool is_gone = false;
};

struct LockCluster : Cluster {
  explicit LockCluster(lock::Options options = {}) {
    locks = std::move(options);
    bootstrap(1);
    REQUIRE(join(2));
    REQUIRE(join(3));
    world.run_for(200'000);
  }
  lock::Locks& service(std::uint64_t id) { return at(id).services->locks; }
  std::uint64_t follower() { return await_leader() == 1 ? 2 : 1; }

  LockCall& begin(std::uint64_t id, const lock::Request& request) {
    LockCall& asked = all.emplace_back();
    if (const auto* take = std::get_if<Take>(&request)) {
      service(id).take(*take, asked.has_left(), asked.done());
    } else {
      service(id).ask(request, asked.done());
    }
    return asked;
  }
  /// Requests the lock for `owner`, and returns once the leader has queued the request.
  LockCall& enqueue(std::uint64_t id, const std::string& owner, std::uint64_t wait_ms = kMinuteMs) {
    LockCall& asked = begin(id, Take{"a", owner, kMinuteMs, wait_ms});
    world.run_for(20'000);
    REQUIRE_FALSE(asked.answer);
    return asked;
  }
  const lock::Answer& answer(LockCall& asked) {
    REQUIRE(world.run_until([&] { return asked.answer.has_value(); }));
    return *asked.answer;
  }
  Outcome outcome(LockCall& asked) {
    REQUIRE(std::holds_alternative<Outcome>(answer(asked)));
    return std::get<Outcome>(*asked.answer);
  }
  Outcome outcome(std::uint64_t id, const lock::Request& request) {
    return outcome(begin(id, request));
  }
  lock::View hold(const std::string& owner, std::uint64_t ttl_ms = kMinuteMs,
                  const char* name = "a") {
    const Outcome taken = outcome(await_leader(), Take{name, owner, ttl_ms});
    REQUIRE(taken.verdict == Verdict::kDone);
    return taken.locks.at(0);
  }
  void release(const lock::View& held) {
    const lock::Release request{held.name, held.owner, held.number};
    REQUIRE(outcome(await_leader(), request).verdict == Verdict::kDone);
  }
  lock::View show() { return outcome(await_leader(), lock::Show{"a"}).locks.at(0); }
  std::string refusal(std::uint64_t id, const lock::Request& request) {
    const auto* refused = std::get_if<Refusal>(&answer(begin(id, request)));
    return refused == nullptr ? "not refused" : refused->message;
  }

  std::deque<LockCall> all;
};

TEST_CASE("a lock expires on time without any further request") {
  LockCluster cluster;
  const raft::Time sent = cluster.world.now();
  cluster.hold("ann", 500);
  const lock::Table& table = cluster.service(cluster.await_leader()).table();
  REQUIRE(cluster.world.run_until([&] { return table.held() == 0; }));
  CHECK(cluster.world.now() - sent >= 500'000);
  CHECK(cluster.world.now() - sent < 510'000);
}

TEST_CASE("a new leader extends a lock in an idle cluster by a few seconds at most") {
  LockCluster cluster;
  const raft::Time sent = cluster.world.now();
  cluster.hold("ann", 30'000);
  cluster.world.run_for(25'900'000);
  const std::uint64_t leader = cluster.await_leader();
  SUBCASE("a leader that hands over leadership") {
    cluster.at(leader).replica->shut_down([] {});
  }
  SUBCASE("a leader that crashes") { cluster.crash(leader); }
  SUBCASE("all members restart") {
    for (const std::uint64_t id : {1U, 2U, 3U}) cluster.crash(id);
    for (const std::uint64_t id : {1U, 2U, 3U}) cluster.restart(id);
  }
  cluster.world.run_for(sent + 30 * kSecond - cluster.world.now());
  CHECK(cluster.show().is_held());
  cluster.world.run_for(4 * kSecond);
  CHECK_FALSE(cluster.show().is_held());
}

TEST_CASE("an idle cluster writes the time into its log only while a lock can expire") {
  LockCluster cluster;
  const Replica& leader = *cluster.at(cluster.await_leader()).replica;
  const auto entries_in_20_s = [&] {
    const std::uint64_t before = leader.position().index.value;
    cluster.world.run_for(20'500'000);
    return leader.position().index.value - before;
  };
  CHECK(entries_in_20_s() == 0);
  const lock::Step endless{"b", 0, 0, lock::Step::Action::kPut, "bob"};
  REQUIRE(cluster.outcome(1, lock::Commit{{endless}}).verdict == Verdict::kDone);
  const lock::View held = cluster.hold("ann");
  CHECK(entries_in_20_s() == 10);
  cluster.release(held);
  CHECK(entries_in_20_s() == 0);
}

TEST_CASE("replicated time runs from the election, and not from the leader's first command") {
  LockCluster cluster;
  cluster.world.run_for(20 * kSecond);
  CHECK(cluster.hold("ann", 1).expires_us > 20 * kSecond);
}

TEST_CASE("a waiter is answered if it got and lost the lock before the leader's reply arrived") {
  LockCluster cluster;
  cluster.hold("ann", 200);
  cluster.network.reply_delay = kSecond;
  const raft::Time sent = cluster.world.now();
  LockCall& brief = cluster.begin(cluster.follower(), Take{"a", "bob", 100, lock::kWaitMsMax});
  LockCall& next = cluster.enqueue(cluster.follower(), "cy");
  LockCall& last = cluster.enqueue(cluster.follower(), "dee");
  CHECK(std::holds_alternative<services::Unknown>(cluster.answer(brief)));
  CHECK(cluster.world.now() - sent < 2 * kSecond);
  cluster.release(cluster.outcome(next).locks.at(0));
  CHECK(cluster.outcome(last).locks.at(0).owner == "dee");
}

TEST_CASE("a client waiting at a follower gets the lock as soon as it is released") {
  LockCluster cluster;
  const lock::View first = cluster.hold("ann");
  LockCall& waiting = cluster.enqueue(cluster.follower(), "bob");
  const raft::Time sent = cluster.world.now();
  cluster.release(first);
  const Outcome got = cluster.outcome(waiting);
  CHECK(cluster.world.now() - sent < 10'000);
  CHECK(got.verdict == Verdict::kDone);
  CHECK(got.locks.at(0).number == first.number + 1);
}

TEST_CASE("a lock keeps its holder and its queue of waiters when the leader dies") {
  LockCluster cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t follower = cluster.follower();
  const lock::View first = cluster.hold("ann");
  LockCall& interrupted = cluster.enqueue(leader, "bob");
  LockCall& last = cluster.enqueue(follower, "cy");
  cluster.crash(leader);
  CHECK(std::holds_alternative<services::Unknown>(interrupted.answer.value()));
  cluster.await_leader();
  LockCall& repeated = cluster.enqueue(follower, "bob");
  cluster.release(first);
  cluster.release(cluster.outcome(repeated).locks.at(0));
  CHECK(cluster.outcome(last).locks.at(0).owner == "cy");
}

TEST_CASE("a waiter that does not get the lock is refused at its deadline, and leaves the queue") {
  LockCluster cluster;
  cluster.hold("ann");
  const raft::Time sent = cluster.world.now();
  CHECK(cluster.outcome(cluster.enqueue(cluster.follower(), "bob", 300)).verdict ==
        Verdict::kRefused);
  CHECK(cluster.world.now() - sent >= 300'000);
  CHECK(cluster.world.now() - sent < 310'000);
  CHECK(cluster.show().waiting == 0);
}

TEST_CASE("a waiter that has disconnected does not block the next waiter") {
  LockCluster cluster;
  const lock::View first = cluster.hold("ann");
  LockCall& gone = cluster.enqueue(cluster.follower(), "bob");
  LockCall& next = cluster.enqueue(cluster.follower(), "cy");
  gone.is_gone = true;
  SUBCASE("a waiter's disconnect is noticed before the lock is released") {
    cluster.world.run_for(1'100'000);
    CHECK(cluster.show().waiting == 1);
  }
  SUBCASE("a waiter's disconnect is noticed only when it gets the lock") {}
  cluster.release(first);
  cluster.world.run_for(20'000);
  CHECK(std::get<Outcome>(next.answer.value()).locks.at(0).owner == "cy");
  CHECK(gone.answer);
}

TEST_CASE("closing a poll leaves the queue, unless a frozen node has owed its answer") {
  for (const raft::Micros frozen_for : {2 * kSecond, 8 * kSecond}) {
    LockCluster cluster;
    cluster.hold("ann");
    const std::uint64_t follower = cluster.follower();
    LockCall& poll = cluster.begin(
        follower,
        Take{.name = "a", .owner = "bob", .ttl_ms = kMinuteMs, .wait_ms = 12'000, .poll = 1});
    cluster.world.run_for(20'000);
    cluster.freeze(follower);
    cluster.world.run_for(frozen_for);
    poll.is_gone = true;
    cluster.thaw(follower);
    cluster.world.run_for(2 * kSecond);
    CHECK(cluster.show().waiting == (frozen_for > 6 * kSecond ? 1 : 0));
  }
}

TEST_CASE("a waiter that disconnects during a partition is removed once the partition heals") {
  LockCluster cluster;
  cluster.hold("ann");
  const std::uint64_t follower = cluster.follower();
  cluster.enqueue(follower, "bob").is_gone = true;
  cluster.network.cut(raft::NodeId(follower));
  cluster.world.run_for(10'000'000);
  cluster.network.heal();
  cluster.world.run_for(5'000'000);
  CHECK(cluster.show().waiting == 0);
}

TEST_CASE("a waiter's outcome is unknown if it got and lost the lock while its node was cut off") {
  LockCluster cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t follower = cluster.follower();
  const lock::View first = cluster.hold("ann");
  LockCall& waiting = cluster.enqueue(follower, "bob");
  cluster.network.cut(raft::NodeId(follower));
  cluster.release(first);
  cluster.release(cluster.show());
  cluster.at(leader).disk->checkpoint(0);
  cluster.network.heal();
  CHECK(std::holds_alternative<services::Unknown>(cluster.answer(waiting)));
}

TEST_CASE("a watch on a lock fires when the holder changes, but not on a renewal") {
  LockCluster cluster;
  const lock::View first = cluster.hold("ann");
  LockCall changed;
  LockCall unchanged;
  lock::Locks& follower = cluster.service(cluster.follower());
  follower.watch("a", first.number, kMinuteMs, changed.has_left(), changed.done());
  follower.watch("a", first.number, 100, unchanged.has_left(), unchanged.done());
  cluster.world.run_for(20'000);
  cluster.hold("ann");
  CHECK(cluster.outcome(unchanged).locks.at(0).number == first.number);
  CHECK_FALSE(changed.answer);
  cluster.release(first);
  CHECK_FALSE(cluster.outcome(changed).locks.at(0).is_held());
}

TEST_CASE("a member reloads all its locks, even if they need several reads") {
  LockCluster cluster({.records_at_once = 2});
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t follower = cluster.follower();
  for (const char* name : {"b", "c", "d", "e"}) cluster.hold("ann", kMinuteMs, name);
  const lock::View first = cluster.hold("ann");
  SUBCASE("a member reloads its locks after a restart") {
    cluster.world.run_for(100'000);
    cluster.at(follower).disk->checkpoint(0);
    cluster.crash(follower);
    cluster.restart(follower);
  }
  SUBCASE("a member reloads its locks after installing a snapshot") {
    LockCall& waiting = cluster.enqueue(follower, "bob");
    cluster.network.cut(raft::NodeId(follower));
    cluster.release(first);
    cluster.hold("ann", kMinuteMs, "b");
    cluster.at(leader).disk->checkpoint(0);
    cluster.network.heal();
    CHECK(cluster.outcome(waiting).locks.at(0).owner == "bob");
  }
  const auto all_of = [&](std::uint64_t id) { return cluster.service(id).table().list({}).locks; };
  CHECK(cluster.world.run_until([&] { return all_of(follower) == all_of(leader); }));
  CHECK(all_of(follower).size() == 5);
}

TEST_CASE("locks still expire if a new leader has not yet applied the last entries") {
  LockCluster cluster;
  const std::uint64_t old = cluster.await_leader();
  cluster.hold("ann", 1, "early");
  cluster.world.run_for(30'000'000);
  for (const std::uint64_t id : {old % 3 + 1, (old + 1) % 3 + 1}) {
    cluster.at(id).disk->clear_cache();
    cluster.at(id).disk->prefetch_time = 900'000;
  }
  cluster.hold("ann", 1'000);
  cluster.crash(old);
  Replica* leader = nullptr;
  REQUIRE(cluster.world.run_until([&] {
    for (auto& [id, node] : cluster.nodes) {
      if (node.replica != nullptr && node.replica->leads()) leader = node.replica;
    }
    return leader != nullptr;
  }));
  REQUIRE(leader->time_us() < 30'000'000);
  cluster.world.run_for(4'000'000);
  CHECK_FALSE(cluster.show().is_held());
}

TEST_CASE("holders can still renew and release their locks while new locks are refused") {
  LockCluster cluster({.locks_max = 2, .waits_max = 1});
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t follower = cluster.follower();
  const lock::View first = cluster.hold("ann");
  SUBCASE("new locks and waiters are refused once their maximum number is reached") {
    cluster.hold("ann", kMinuteMs, "b");
    CHECK(cluster.refusal(follower, Take{"c", "ann", 1}) == "too many locks are held (limit: 2)");
    cluster.enqueue(follower, "bob");
    CHECK(cluster.refusal(follower, Take{"a", "cy", 1, 1}).starts_with("too many requests"));
    cluster.enqueue(leader, "cy");
    CHECK(cluster.refusal(6 - leader - follower, Take{"a", "dee", 1, 1})
              .starts_with("too many owners"));
  }
  SUBCASE("new locks are refused while the database is full") {
    cluster.at(leader).disk->set_database_full(true);
    const lock::Answer refused = cluster.answer(cluster.begin(follower, Take{"c", "ann", 1}));
    CHECK(std::get<Refusal>(refused).why == Reason::kNoSpace);
  }
  CHECK(cluster.outcome(6 - leader - follower, Take{"a", "ann", 1, 1}).verdict == Verdict::kDone);
  CHECK(cluster.outcome(follower, lock::Renew{"a", "ann", first.number, 1}).verdict ==
        Verdict::kDone);
  cluster.release(first);
}

TEST_CASE("if transactions on all members race for a lock, exactly one gets it") {
  LockCluster cluster;
  int winners = 0;
  int answers = 0;
  for (std::uint64_t client = 0; client < 9; ++client) {
    const auto wins = std::make_shared<bool>();
    const auto attempt = [wins, client](lock::Draft& draft) {
      *wins = draft.owner("a") == nullptr;
      if (*wins) draft.put("a", std::to_string(client), kMinuteMs);
      return true;
    };
    cluster.service(client % 3 + 1).transact(attempt, [&, wins](const lock::Answer& answer) {
      CHECK(std::holds_alternative<Outcome>(answer));
      winners += *wins ? 1 : 0;
      ++answers;
    });
  }
  REQUIRE(cluster.world.run_until([&] { return answers == 9; }));
  CHECK(winners == 1);
}

TEST_CASE("a leader that is cut off refuses to read a lock") {
  LockCluster cluster;
  const std::uint64_t leader = cluster.await_leader();
  cluster.hold("ann");
  cluster.network.cut(raft::NodeId(leader));
  CHECK(std::holds_alternative<Refusal>(cluster.answer(cluster.begin(leader, lock::Show{"a"}))));
}

TEST_CASE("a peer cannot send the lock service's internal requests (Resume, Revoke, Sweep)") {
  LockCluster cluster;
  for (const lock::Request& request : {lock::Request(lock::Resume{}),
                                       {lock::Raise{}},
                                       {lock::Revoke{{"a"}}},
                                       {lock::Sweep{{"a"}}}}) {
    const net::ServiceCall call{lock::kServiceNumber, lock::encode(request), 1'000'000};
    CHECK(std::holds_alternative<net::ErrorReply>(cluster.ask(cluster.await_leader(), call)));
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
