// Tests that the checks of locks accept correct histories, and reject similar ones that are wrong.
#include "tests/sim/lock/lock_audit.h"

#include <doctest/doctest.h>

#include "services/lock/encoding.h"
#include "services/lock/state_machine.h"
#include "tests/sim/node/durable_state.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

using lock::Take;
using lock::Verdict;

/// Ann holds the lock "a" with number 7 until 5 ms, and Bob and Cy wait for it in this order.
struct QueuedLock {
  QueuedLock() {
    apply(Take{"a", "ann", 5}, 0, Verdict::kDone, {"a", 7, "ann", "", 0, 5'000, 0});
    apply(Take{"a", "bob", 5, 99}, 0, Verdict::kQueued, {"a", 7, "ann", "", 0, 5'000, 1});
    apply(Take{"a", "cy", 5, 99}, 0, Verdict::kQueued, {"a", 7, "ann", "", 0, 5'000, 2});
  }
  void apply(const lock::Request& request, std::uint64_t now_us, Verdict verdict,
             const lock::View& view) {
    model.apply(request, {verdict, {view}, false, ++index, now_us});
  }
  void sweep(std::uint64_t now_us, const std::string& holder, std::uint64_t number) {
    apply(lock::Sweep{{"a"}}, now_us, Verdict::kDone,
          {"a", number, holder, "", 0, now_us + 5'000, 1});
  }

  LockModel model;
  std::uint64_t index = 0;
};

TEST_CASE_FIXTURE(QueuedLock, "an expired lock must go to the first waiter, with a larger number") {
  SUBCASE("an expired lock may be granted to the first waiter") {
    CHECK_NOTHROW(sweep(5'000, "bob", 8));
  }
  SUBCASE("granting a lock that is still held is a violation") {
    CHECK_THROWS_AS(sweep(4'999, "bob", 8), Violation);
  }
  SUBCASE("skipping the first waiter in the queue is a violation") {
    CHECK_THROWS_AS(sweep(5'000, "cy", 8), Violation);
  }
  SUBCASE("reusing the previous lock number is a violation") {
    CHECK_THROWS_AS(sweep(5'000, "bob", 7), Violation);
  }
}

struct LockHistory {
  LockHistory() {
    raft::Member member;
    member.id = {raft::NodeId(1), raft::Incarnation(1)};
    member.voter = true;
    member.addresses.peer = "10.0.0.1:9000";
    append(raft::EntryType::kConfiguration, raft::Configuration({member}).encode());
  }
  void append(raft::EntryType type, std::string payload) {
    const raft::Entry entry{reference.last() + 1, raft::Term(1), type,
                            raft::Payload(std::move(payload))};
    reference.append(entry, chain_of(0, entry), raft::Term(1));
  }
  lock::Outcome commit(const lock::Request& request) {
    append(raft::EntryType::kCommand, lock::encode(lock::Batch{1'000, 1, {request}}));
    audit.committed(*reference.command());
    return dynamic_cast<const lock::BatchCommand&>(*reference.command()).effects().outcomes.at(0);
  }

  ReferenceLog reference;
  LockAudit audit{reference};
  const Take take{"a", "ann", 5};
};

TEST_CASE_FIXTURE(LockHistory, "the answer to a lock request must match its log entry") {
  audit.sent(take);
  lock::Outcome outcome = commit(take);
  CHECK_NOTHROW(audit.answered(take, 1, outcome));
  SUBCASE("an answer with a wrong lock number is a violation") { ++outcome.locks.at(0).number; }
  SUBCASE("an answer with a wrong verdict is a violation") { outcome.verdict = Verdict::kRefused; }
  SUBCASE("the message names the field that differs") {
    outcome.time_us = 77;
    CHECK_THROWS_WITH(audit.answered(take, 1, outcome), doctest::Contains(": time_us is 77, "));
  }
  CHECK_THROWS_AS(audit.answered(take, 1, outcome), Violation);
}

TEST_CASE_FIXTURE(LockHistory, "a refused lock request must not be in the log") {
  audit.sent(take);
  SUBCASE("refusing a request that is already committed is a violation") {
    commit(take);
    CHECK_THROWS_AS(audit.not_done(take), Violation);
  }
  SUBCASE("committing a request that was already refused is a violation") {
    audit.not_done(take);
    CHECK_THROWS_AS(commit(take), Violation);
  }
}

TEST_CASE_FIXTURE(LockHistory, "a lock read must see every entry committed before it") {
  audit.sent(take);
  const lock::Outcome taken = commit(take);
  const lock::Outcome stale{Verdict::kDone, {{"a"}}, false, 1};
  CHECK_NOTHROW(audit.answered(lock::Show{"a"}, 1, stale));
  CHECK_THROWS_AS(audit.answered(lock::Show{"a"}, 2, stale), Violation);
  CHECK_NOTHROW(audit.answered(lock::List{}, 2, taken));
  CHECK_THROWS_AS(audit.answered(lock::List{}, 2, {Verdict::kDone, {}, false, 2}), Violation);
}

}  // namespace
}  // namespace ticketd::sim
