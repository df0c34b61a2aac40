// The part of the lock service that runs on every member. Sends requests to the leader, and answers
// long polls from the member's own table of locks.
#include "services/lock/locks.h"

#include <limits>
#include <set>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/metrics/page.h"
#include "services/lock/encoding.h"

namespace ticketd::services {
template class Proposer<lock::Request, lock::Outcome>;
template class LeaderService<lock::Request, lock::Outcome>;
}  // namespace ticketd::services

namespace ticketd::lock {

using services::Reason;
using services::Refusal;
using services::Unknown;

namespace {

constexpr const char* kShuttingDown = "this node is shutting down; try another one";
/// A Leave with this index cancels no Take. It only tells the owner whether it holds the lock.
constexpr std::uint64_t kNoTake = std::numeric_limits<std::int64_t>::max();

/// Returns the answer to a long poll that this member must end early. A client in the lock's queue
/// gets Unknown, because it stays in the queue and may still get the lock.
Answer interrupted(const Wait& wait, std::string why) {
  if (wait.owner.empty()) return Refusal{Reason::kBusy, std::move(why)};
  return Unknown{std::move(why)};
}

/// Rejects the requests that only the cluster itself may make.
std::optional<Request> decode_client_request(std::string_view bytes) {
  std::optional<Request> request = decode_request(bytes);
  const bool is_internal =
      request &&
      (std::holds_alternative<Sweep>(*request) || std::holds_alternative<Resume>(*request) ||
       std::holds_alternative<Raise>(*request) || std::holds_alternative<Revoke>(*request));
  return is_internal ? std::nullopt : std::move(request);
}

/// Runs a committed attempt again with the numbers that its Commit has assigned, so that its result
/// contains them. Returns false if the attempt now makes different changes, so that neither result
/// describes what happened.
bool replay(const std::function<bool(Draft&)>& run, Draft draft, const Outcome& done) {
  const std::string committed = encode(draft.commit());
  draft.rewind(done);
  return run(draft) && encode(draft.commit()) == committed;
}

}  // namespace

Locks::Locks(Options options)
    : LeaderService({encode, decode_client_request}, kOutcomeCodec), options_(std::move(options)) {}

// --- Requests ------------------------------------------------------------------------------------

/// The owner and the number in a request make it safe to repeat. A repeated Commit would be refused
/// because of its own changes.
services::Effect effect_of(const Request& request) {
  using enum services::Effect;
  if (!is_change(request)) return std::holds_alternative<List>(request) ? kLongRead : kRead;
  return std::holds_alternative<Commit>(request) ? kNotIdempotent : kIdempotent;
}

services::Effect Locks::effect_of(const Request& request) const { return lock::effect_of(request); }

bool Locks::is_complete(const Request& request, const Outcome& outcome) const {
  return !outcome.locks.empty() || (std::holds_alternative<List>(request) && !outcome.more);
}

/// For example, a repeated Release is refused if the first attempt succeeded so long ago that the
/// lock has forgotten it.
bool Locks::hides_first_attempt(const Request& change, const Outcome& outcome) const {
  return outcome.verdict == Verdict::kQueueFull ||
         (outcome.verdict == Verdict::kRefused && std::holds_alternative<Release>(change));
}

void Locks::transact(std::function<bool(Draft&)> attempt, Done done) {
  this->attempt(std::move(attempt), {}, host().now() + host().timeout(), std::move(done));
}

/// Runs one attempt of a transaction on the local table. The table may be stale, which is safe
/// because the leader verifies every lock that the attempt read. If a lock has changed, the leader
/// refuses the Commit and returns the current locks for the next attempt.
void Locks::attempt(std::function<bool(Draft&)> run, const Outcome& refused, raft::Time deadline,
                    Done done) {
  const bool knows_time = host().leads() && is_loaded_;
  Draft draft(table_, refused, knows_time ? std::optional(host().time_us()) : std::nullopt);
  // Send a Commit even if the attempt has failed. The failure may be due to stale data, which only
  // the leader can detect.
  Commit commit = draft.commit(!run(draft));
  if (commit.steps.empty()) return done(Outcome{});
  auto answered = [this, alive = lifetime().token(), run = std::move(run), deadline,
                   draft = std::move(draft), done = std::move(done)](Answer answer) {
    const auto* outcome = std::get_if<Outcome>(&answer);
    if (outcome == nullptr) return done(std::move(answer));
    if (outcome->verdict == Verdict::kDone && !draft.has_guessed()) {
      if (!draft.has_read_old_number(*outcome) || (alive && replay(run, draft, *outcome))) {
        return done(std::move(answer));
      }
      return done(Unknown{"the lock has a new number, because the cluster was recovered"});
    }
    if (alive && host().now() < deadline) return attempt(run, *outcome, deadline, done);
    done(Refusal{Reason::kBusy, "other clients kept changing these locks; try again"});
  };
  send(std::move(commit), deadline, std::move(answered));
}

// --- Long polls ----------------------------------------------------------------------------------

void Locks::take(Take take, HasLeft has_left, Done done) {
  if (take.wait_ms == 0) return ask(std::move(take), std::move(done));
  const bool is_brief = take.poll != 0;
  const raft::Time until = host().now() + take.wait_ms * 1'000 / (is_brief ? 2 : 1);
  Wait wait{take.name, take.owner, 0, 0, until, std::move(has_left), std::move(done), is_brief};
  begin_wait(std::move(take), std::move(wait), [](const Wait& /*wait*/, const Outcome& outcome) {
    return outcome.verdict == Verdict::kQueued;
  });
}

void Locks::watch(std::string name, std::uint64_t number, std::uint64_t wait_ms, HasLeft has_left,
                  Done done) {
  Wait wait{name,           "", number, 0, host().now() + wait_ms * 1'000, std::move(has_left),
            std::move(done)};
  begin_wait(Show{std::move(name)}, std::move(wait), [](const Wait& watch, const Outcome& outcome) {
    return outcome.locks.at(0).number == watch.number;
  });
}

void Locks::begin_wait(const Request& request, Wait wait,
                       bool (*must_wait)(const Wait&, const Outcome&)) {
  if (polls_ >= options_.waits_max) {
    return wait.done(Refusal{Reason::kBusy, "too many requests are waiting for locks"});
  }
  ++polls_;
  wait.done = [this, alive = lifetime().token(), done = std::move(wait.done)](Answer answer) {
    if (alive) --polls_;
    done(std::move(answer));
  };
  ask(request,
      [this, alive = lifetime().token(), wait = std::move(wait), must_wait](Answer answer) mutable {
        const auto* outcome = std::get_if<Outcome>(&answer);
        if (outcome == nullptr || !must_wait(wait, *outcome)) return wait.done(std::move(answer));
        if (!alive || host().life() != services::Life::kServing) {
          return wait.done(interrupted(wait, kShuttingDown));
        }
        if (std::string closed = host().why_closed(); !closed.empty()) {
          return wait.done(interrupted(wait, std::move(closed)));
        }
        wait.index = outcome->index;
        if (has_missed_turn(wait, outcome->locks.at(0))) {
          return wait.done(Unknown{"the owner left the queue before the leader's reply arrived"});
        }
        const std::string name = wait.name;
        const bool has_left_queue = !wait.owner.empty() && !table_.holds_or_waits(name, wait.owner);
        waits_.add(host().now(), std::move(wait));
        answer_fulfilled(name);
        if (has_left_queue) answer_dequeued(name);
        wake();
      });
}

/// Returns true if the owner may have got the lock and lost it again while the leader's reply was
/// under way. A wait that has timed out ends as usual.
bool Locks::has_missed_turn(const Wait& wait, const View& when_queued) const {
  return !wait.owner.empty() && is_loaded_ && host().now() < wait.until &&
         wait.index <= host().state().position().index.value &&
         !table_.holds_or_waits(wait.name, wait.owner) &&
         table_.view(wait.name).number != when_queued.number;
}

void Locks::answer_fulfilled(const std::string& name) {
  if (!is_loaded_ || waits_.empty()) return;
  const std::uint64_t applied = host().state().position().index.value;
  answer_waits(waits_.take_fulfilled(name, table_, applied), Verdict::kDone);
}

void Locks::answer_dequeued(const std::string& name) {
  if (!is_loaded_ || waits_.empty()) return;
  const std::uint64_t applied = host().state().position().index.value;
  answer_waits(waits_.take_dequeued(name, table_, applied), Verdict::kRefused);
}

void Locks::answer_waits(std::vector<Wait> waits, Verdict verdict) {
  const services::Position& position = host().state().position();
  for (Wait& wait : waits) {
    if (wait.has_left() || wait.needs_confirmation(table_.find(wait.name))) {
      end_wait(std::move(wait));
    } else {
      wait.done(Outcome{
          verdict, {table_.view(wait.name)}, false, position.index.value, position.time_us});
    }
  }
}

/// Ends a wait that has timed out, needs confirmation, or whose client has disconnected. For an
/// owner, that takes a log entry, which also reveals whether it got the lock at the last moment.
void Locks::end_wait(Wait wait) {
  if (wait.has_left()) {
    const Done done = std::exchange(wait.done, [](const Answer& /*answer*/) {});
    done(interrupted(wait, "the client closed its side of the connection"));
    // A client that closes an overdue poll has only given up on this member.
    const bool is_overdue = wait.keeps_place && host().now() >= wait.until;
    if (!wait.owner.empty() && !is_overdue) abandon(std::move(wait));
    return;
  }
  if (wait.owner.empty()) return ask(Show{wait.name}, std::move(wait.done));
  const Leave leave{wait.name, wait.owner, wait.keeps_place ? kNoTake : wait.index};
  ask(leave, [done = std::move(wait.done)](Answer answer) {
    if (auto* outcome = std::get_if<Outcome>(&answer)) {
      const bool holds = outcome->verdict == Verdict::kRefused;
      outcome->verdict = holds ? Verdict::kDone : Verdict::kRefused;
    } else if (const auto* refusal = std::get_if<Refusal>(&answer)) {
      return done(Unknown{refusal->message});  // the owner is still in the queue
    }
    done(std::move(answer));
  });
}

/// Undoes the Take of a disconnected client. If the request fails, the wait is put back into
/// waits_, so that the next periodic check tries again.
void Locks::abandon(Wait wait) {
  wait.has_left = [] { return true; };
  const Abandon request{wait.name, wait.owner, wait.index};
  ask(request, [this, alive = lifetime().token(), wait = std::move(wait)](const Answer& answer) {
    if (std::holds_alternative<Outcome>(answer) || !alive || host().now() >= wait.until) return;
    waits_.add(host().now(), wait);
    wake();
  });
}

// --- The table -----------------------------------------------------------------------------------

void Locks::start(services::Host& host) {
  LeaderService::start(host);
  replaced(raft::Index(0));
}

void Locks::replaced(raft::Index index) {
  LeaderService::replaced(index);
  table_ = {};
  ++loads_;
  // There is nothing to load if the kNumberKey record is missing, because no lock was ever taken.
  is_loaded_ = !host().state().find(kNumberKey);
  if (!is_loaded_) load("");
}

/// Loads the lock records into table_, one page at a time. Entries may be applied between pages.
/// on_applied() updates table_ as usual, so the table is up to date after the last page.
void Locks::load(std::string after) {
  const services::Range range{std::string(kLockPrefix), std::move(after), options_.records_at_once};
  host().cache(range, [this, range, load_id = loads_] {
    if (load_id != loads_) return;
    const std::vector<services::Record> records = host().state().list(range);
    for (const auto& [key, value] : records) {
      table_.update(summary_of(key.substr(kLockPrefix.size()), decode_lock(value).value()));
    }
    records.size() == range.limit ? load(records.back().key) : finish_loading();
  });
}

/// Called once table_ is loaded. This member may have skipped entries in which a waiting owner got
/// the lock and lost it again. Such an owner is no longer queued, and would wait for nothing. So
/// all owners that are still waiting get the answer Unknown, which makes their clients retry.
void Locks::finish_loading() {
  is_loaded_ = true;
  for (const std::string& name : waits_.names()) answer_fulfilled(name);
  for (Wait& wait : waits_.take_all()) {
    if (wait.owner.empty() || wait.has_left()) {
      waits_.add(host().now(), std::move(wait));
    } else {
      wait.done(Unknown{"this node had fallen behind the cluster"});
    }
  }
  wake();
}

void Locks::on_applied(services::LogPosition place, const services::Command& command) {
  const Effects& effects = static_cast<const BatchCommand&>(command).effects();
  granted_ += effects.granted;
  expired_ += effects.expired;
  for (const Summary& summary : effects.changed) table_.update(summary);
  // Notify the other members, whose long polls may be waiting for this entry.
  if (host().leads() && !effects.changed.empty()) host().announce(place.index);
  answer_entry(place, effects.outcomes);
  if (waits_.empty()) return;
  std::set<std::string> names;
  for (const Summary& summary : effects.changed) names.insert(summary.view.name);
  // An owner that joins and leaves a queue in the same entry changes no record.
  for (const Outcome& outcome : effects.outcomes) {
    if (outcome.verdict == Verdict::kQueued) names.insert(outcome.locks.at(0).name);
  }
  for (const std::string& name : names) {
    answer_fulfilled(name);
    answer_dequeued(name);
  }
}

void Locks::write_metrics(metrics::Page& page) const {
  using metrics::Kind;
  page.only("ticketd_locks_held", Kind::kGauge, "Locks that have a holder.", table_.held());
  page.only("ticketd_lock_waiters", Kind::kGauge, "Owners in the queues of all locks.",
            table_.waiting());
  page.only("ticketd_locks_granted_total", Kind::kCounter,
            "Number of times a lock got a new holder.", granted_);
  page.only("ticketd_locks_expired_total", Kind::kCounter,
            "Number of times a lock expired before its holder released it.", expired_);
}

// --- Time and shutdown ---------------------------------------------------------------------------

services::Wakeup Locks::run(const services::Turn& turn) {
  for (Wait& wait : waits_.take_due(turn.now)) end_wait(std::move(wait));
  const std::optional<raft::Time> next_sweep = turn.may_propose ? sweep(turn.now) : std::nullopt;
  return LeaderService::run(turn).by(next_sweep).by(waits_.next_deadline());
}

void Locks::interrupt_waits(const std::string& why) {
  for (const Wait& wait : waits_.take_all()) wait.done(interrupted(wait, why));
}

void Locks::stop() { interrupt_waits(kShuttingDown); }

void Locks::close() {
  LeaderService::close();
  stop();
}

}  // namespace ticketd::lock
