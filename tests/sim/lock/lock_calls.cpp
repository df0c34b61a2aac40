#include "tests/sim/lock/lock_calls.h"

#include <string>
#include <utility>
#include <variant>

#include "base/text/format.h"
#include "services/lock/locks.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Time limit for a call, in request timeouts. The slowest call is a long poll, which reads from
/// the leader twice. Each read may take two timeouts if it is retried just before the first one
/// ends.
constexpr Micros kTimeoutsPerCall = 4;

/// Returns how long the call asks to wait.
Micros wait_of(const LockCall& call) {
  const auto* take = std::get_if<lock::Take>(&call.request);
  return 1'000 * (take != nullptr ? take->wait_ms : call.watch_ms);
}

}  // namespace

Micros LockCalls::timeout(const Knobs& knobs, Micros wait) {
  const Micros limit = wait + kTimeoutsPerCall * knobs.request_timeout;
  return limit + limit / 16;  // allows for the slowest clock
}

/// Holders can renew and release at every limit. Other clients may keep a transaction from ending.
/// A wait fails if its client leaves, or gets the lock and loses it before the member can tell.
RequestTraits LockCalls::traits_of(const LockCall& call) const {
  if (call.attempt) return {.may_be_busy = true, .may_conflict = true};
  if (std::holds_alternative<lock::Take>(call.request)) {
    return {Need::kSpace, has_small_limits, wait_of(call) != 0};
  }
  return {lock::is_change(call.request) ? Need::kChange : Need::kLeader, call.watch_ms != 0};
}

void LockCalls::send(Process& process, const std::shared_ptr<LockCall>& call) {
  call->process = &process;
  if (call->attempt) call->request = lock::Commit{};
  simulation_.calls.send<lock::Outcome>(
      process, formatted("a lock request of kind {}", call->request.index()), traits_of(*call),
      timeout(simulation_.knobs, wait_of(*call)),
      [this, call](const lock::Done& reply) { receive(call, reply); },
      [this, call](lock::Answer answer) {
        call->answer = std::move(answer);
        check_answer(*call);
        if (const lock::Done done = std::exchange(call->done, nullptr)) done(*call->answer);
      });
}

void LockCalls::receive(const std::shared_ptr<LockCall>& call, const lock::Done& reply) {
  call->received_local = call->process->local_now();
  call->committed = simulation_.oracle.reference.last().value;
  call->received_time = simulation_.oracle.leader_time();
  const auto done = [call, reply](lock::Answer answer) {
    call->answer = answer;
    reply(std::move(answer));
  };
  const auto has_left = [call] {
    require(!call->answer, "a member uses a client's connection after answering its lock request");
    return call->has_left;
  };
  lock::Locks& locks = call->process->service<lock::Locks>();
  if (call->attempt) {
    locks.transact([this, call](lock::Draft& draft) { return run_attempt(*call, draft); }, done);
    return;
  }
  audit_.sent(call->request);
  if (const auto* take = std::get_if<lock::Take>(&call->request)) {
    locks.take(*take, has_left, done);
  } else if (call->watch_ms != 0) {
    locks.watch(std::get<lock::Show>(call->request).name, call->watched_number, call->watch_ms,
                has_left, done);
  } else {
    locks.ask(call->request, done);
  }
}

/// Runs one attempt of a transaction. A new attempt implies that the previous one had no effect, so
/// the audit is told that. An attempt that returns false must not change any lock.
bool LockCalls::run_attempt(LockCall& call, lock::Draft& draft) {
  require(!call.answer, "a transaction is attempted again after it was answered");
  audit_.not_done(call.request);
  const bool succeeded = call.attempt(draft);
  lock::Commit commit = draft.commit();
  if (!succeeded) {
    for (lock::Step& step : commit.steps) step.action = lock::Step::Action::kKeep;
  }
  call.request = std::move(commit);
  audit_.sent(call.request);
  return succeeded;
}

void LockCalls::check_answer(const LockCall& call) {
  if (std::holds_alternative<services::Refusal>(*call.answer)) {
    ++refused;
    return audit_.not_done(call.request);
  }
  const auto* outcome = std::get_if<lock::Outcome>(&*call.answer);
  if (outcome == nullptr) {
    ++unknown;
    return;
  }
  ++outcomes;
  audit_.answered(call.request, call.committed, *outcome);
  check_time(call, *outcome);
  const bool has_timed_out = call.watch_ms != 0 ? outcome->locks.at(0).number == call.watched_number
                                                : outcome->verdict == lock::Verdict::kRefused;
  const Micros waited = call.process->local_now() - call.received_local;
  const auto* take = std::get_if<lock::Take>(&call.request);
  if (take != nullptr && audit_.model().was_dequeued(*take, call.committed + 1, outcome->index))
    return;
  const Micros least = wait_of(call) / (take != nullptr && take->poll != 0 ? 2 : 1);
  require(!has_timed_out || waited >= least, "a lock request asked to wait for ", least,
          " us, but timed out after only ", waited, " us");
}

/// Clients compute the time that is left from the outcome's time. So it must be the leader's time
/// at some moment of the call. A wait that a member ends itself has the time of the entry instead.
void LockCalls::check_time(const LockCall& call, const lock::Outcome& outcome) const {
  const ReferenceLog& reference = simulation_.oracle.reference;
  const raft::Index index(outcome.index);
  require(outcome.time_us >= reference.time_us(index), "a lock outcome has time ", outcome.time_us,
          " us, but its entry has ", reference.time_us(index), " us");
  if (wait_of(call) != 0 && outcome.time_us == reference.time_us(index)) return;
  const auto& first = call.received_time;
  const auto last = simulation_.oracle.leader_time();
  if (!first || !last || first->term != last->term || reference.term(index) != last->term) return;
  require(first->time_us <= outcome.time_us && outcome.time_us <= last->time_us,
          "a lock request of kind ", call.request.index(), " is answered as of ", outcome.time_us,
          " us, expected ", first->time_us, " to ", last->time_us, " us");
}

}  // namespace ticketd::sim
