#include "tests/sim/lock/lock_audit.h"

#include <algorithm>
#include <variant>

#include "services/lock/draft.h"
#include "services/lock/encoding.h"
#include "services/lock/state_machine.h"
#include "tests/sim/difference.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

using lock::Verdict;

namespace {

/// Returns true if a client sent the request, and false if a member generated it.
bool is_from_client(const lock::Request& request) {
  if (const auto* leave = std::get_if<lock::Leave>(&request)) return leave->take_index == 0;
  return !std::holds_alternative<lock::Abandon>(request) &&
         !std::holds_alternative<lock::Sweep>(request);
}

}  // namespace

void LockAudit::committed(const services::Command& command) {
  const auto* batch = dynamic_cast<const lock::BatchCommand*>(&command);
  if (batch == nullptr) return;
  const raft::Index index = reference_.last();
  const std::uint64_t time_us = reference_.model().stamp_us();
  const lock::Batch decoded = lock::decode_batch(reference_.payload()).value();
  const std::vector<lock::Request>& requests = decoded.requests;
  model_.wall_clock_ms = decoded.wall_clock_ms;
  require(decoded.stores_ttl, "entry ", index, " has an old version");
  const std::vector<lock::Outcome>& outcomes = batch->effects().outcomes;
  require(outcomes.size() == requests.size(), "entry ", index, " has ", requests.size(),
          " lock requests, but ", outcomes.size(), " outcomes");
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const lock::Outcome& outcome = outcomes[i];
    require(outcome.index == index.value && outcome.time_us == time_us, "a lock outcome has index ",
            outcome.index, " and time ", outcome.time_us, " us, expected index ", index,
            " and time ", time_us, " us");
    model_.apply(requests[i], outcome);
    record(requests[i], outcome);
  }
}

void LockAudit::record(const lock::Request& request, const lock::Outcome& outcome) {
  // Skip a refused Commit: it has no effect, and the transaction is attempted again.
  const bool is_refused_commit =
      std::holds_alternative<lock::Commit>(request) && outcome.verdict != Verdict::kDone;
  if (is_refused_commit || !is_from_client(request)) return;
  Change& change = changes_[lock::encode(request)];
  change.outcomes.push_back(outcome);
  check_count(request, change);
}

void LockAudit::sent(const lock::Request& request) {
  if (lock::is_change(request)) ++changes_[lock::encode(request)].times_sent;
}

void LockAudit::not_done(const lock::Request& request) {
  if (!lock::is_change(request)) return;
  Change& change = changes_.at(lock::encode(request));
  --change.times_sent;
  check_count(request, change);
}

/// Checks how often the request appears in the log. A transaction (lock::Commit) may take effect
/// only as often as it was sent. Other requests may appear more often, because members retry them.
void LockAudit::check_count(const lock::Request& request, const Change& change) {
  if (change.outcomes.empty()) return;
  const lock::Outcome& last = change.outcomes.back();
  require(change.times_sent > 0, "entry ", last.index, " has a request of kind ", request.index(),
          " for ", last.locks.at(0).name, ", but its client was told that nothing was done");
  require(
      !std::holds_alternative<lock::Commit>(request) || change.outcomes.size() <= change.times_sent,
      "entry ", last.index, " executes a transaction a second time");
}

void LockAudit::answered(const lock::Request& request, std::uint64_t committed,
                         const lock::Outcome& outcome) const {
  require(committed <= outcome.index && outcome.index <= reference_.last().value,
          "the answer to a lock request of kind ", request.index(), " reflects entry ",
          outcome.index, ", expected an entry from ", committed, " to ", reference_.last());
  for (const lock::View& view : outcome.locks) {
    if (model_.had(view, outcome.index)) continue;
    fail("a client sees ", text_of(view), " as of entry ", outcome.index, ": ",
         difference(view, model_.view(view.name, outcome.index)));
  }
  if (lock::is_change(request)) return check_change(request, committed, outcome);
  check_read(request, outcome);
}

void LockAudit::check_change(const lock::Request& request, std::uint64_t committed,
                             const lock::Outcome& outcome) const {
  const auto* take = std::get_if<lock::Take>(&request);
  const auto explains = [&](const lock::Outcome& logged) {
    if (logged.index <= committed || logged.index > outcome.index) return false;
    if (logged.verdict == Verdict::kQueued) {
      const bool holds = outcome.locks.at(0).owner == take->owner;
      return outcome.verdict == (holds ? Verdict::kDone : Verdict::kRefused);
    }
    return logged.index == outcome.index && logged.time_us == outcome.time_us &&
           logged.verdict == outcome.verdict && logged.locks == outcome.locks;
  };
  const std::vector<lock::Outcome>& in_log = changes_.at(lock::encode(request)).outcomes;
  if (std::ranges::any_of(in_log, explains)) return;
  const bool is_logged = !in_log.empty() && in_log.back().index > committed;
  fail("a lock request of kind ", request.index(), " is answered as of entry ", outcome.index,
       ", unlike in the log: ",
       is_logged ? difference(outcome, in_log.back()) : "it has no such request");
}

void LockAudit::check_read(const lock::Request& request, const lock::Outcome& outcome) const {
  if (const auto* list = std::get_if<lock::List>(&request)) {
    std::vector<lock::View> expected = model_.held(outcome.index);
    std::erase_if(expected, [list](const lock::View& view) {
      return !view.name.starts_with(list->prefix) || view.name <= list->after;
    });
    const bool more = expected.size() > list->limit;
    if (more) expected.resize(list->limit);
    if (outcome.locks == expected && outcome.more == more) return;
    fail("a lock listing does not match the log at entry ", outcome.index, ": ",
         difference(outcome, {outcome.verdict, expected, more}));
  } else if (const auto* commit = std::get_if<lock::Commit>(&request)) {
    for (const lock::Step& step : commit->steps) {
      const lock::View view = model_.view(step.name, outcome.index);
      require(view.number == step.number && view.expires_us == step.expires_us,
              "a transaction read a wrong lock state at entry ", outcome.index, ": number ",
              step.number, " until ", step.expires_us, " us, expected ", text_of(view));
    }
  }
}

}  // namespace ticketd::sim
