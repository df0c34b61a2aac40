#include "services/ticket/issuer.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/metrics/page.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "services/ticket/import.h"
#include "services/ticket/records.h"
#include "services/ticket/troubles.h"

namespace ticketd::ticket {
namespace {

void advise_on(Reason why, std::string advice, Waiter& waiter) {
  waiter.done = [why, advice = std::move(advice), done = std::move(waiter.done)](Answer answer) {
    auto* refusal = std::get_if<Refusal>(&answer);
    if (refusal != nullptr && refusal->why == why) refusal->message += advice;
    done(std::move(answer));
  };
}

/// Adds the advice that depends on the request, which its outcome does not show. `beginning` is the
/// start value of new sequences, by which a sequence that does not exist can already be ahead.
void add_advice(const Request& request, std::uint64_t beginning, Waiter& waiter) {
  if (request.highest == 0U) advise_on(Reason::kSequenceBehind, empty_table_advice(0), waiter);
  const bool moves = request.kind == Kind::kAdvance || request.kind == Kind::kExceed;
  if (!moves || request.sequence.empty() || request.value >= beginning) return;
  advise_on(Reason::kBehind,
            formatted(". Since a recovery or a restore, new sequences start at {}. If this name "
                      "was never used, run `ticketd import --never-used FILE`",
                      beginning),
            waiter);
}

}  // namespace

void Issuer::start(services::Host& host) {
  Proposer::start(host);
  queries_.emplace(host);
}

// --- From the request to the log -----------------------------------------------------------------

[[gnu::flatten]] void Issuer::change(raft::Time now, Request&& request, raft::Micros timeout,
                                     AnswerDone done) {
  if (auto refusal = refusal_of({&request, 1})) return done(std::move(*refusal));
  Waiter waiter{std::move(done), now + timeout, request.times};
  add_advice(request, counters().beginning, waiter);
  has_queued_ = true;
  enqueue(now, std::move(request), std::move(waiter));
}

void Issuer::change(raft::Time now, std::vector<Request>&& requests, raft::Micros timeout,
                    GroupDone done) {
  if (auto refusal = refusal_of(requests)) return done(std::move(*refusal));
  Waiters waiters = wait_for_group(requests, now + timeout, std::move(done));
  const std::uint64_t beginning = counters().beginning;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    add_advice(requests[i], beginning, waiters[i]);
  }
  has_queued_ = true;
  enqueue_together(std::move(requests), std::move(waiters));
}

/// Returns the reason if these requests cannot be queued, or nullopt if they can.
std::optional<Refusal> Issuer::refusal_of(std::span<const Request> requests) {
  if (auto refusal = has_queued_ ? not_serving() : closed()) return refusal;
  for (const Request& request : requests) {
    if (request.kind == Kind::kRemove && !options_.allow_delete) {
      return Refusal{Reason::kForbidden,
                     "deleting is disabled, because a deleted sequence starts over and repeats its "
                     "numbers; to allow it, start the nodes with --allow-delete"};
    }
    const std::uint32_t times = request.times;
    ENSURE(times == 1 || (times > 1 && takes_numbers(request.kind) && request.key.empty()));
    ENSURE_LE(times, kMaxTimes);
  }
  const bool checks_space = !has_queued_;
  return full(count(requests), checks_space);
}

services::Wakeup Issuer::run(const services::Turn& turn) {
  queries_->answer_changed();
  queries_->expire(turn.now);
  has_queued_ = false;
  return Proposer::run(turn).by(queries_->next_expiry());
}

Issuer::Entry Issuer::make_entry(Group& group, std::uint64_t time_us) {
  Batch& batch = builder_.build(group, time_us, options_.key_limits);
  batch.wall_clock_s = batch.has_highest() ? wall_clock_s() : 0;
  Entry entry{encode(batch), nullptr};
  const auto may_need_disk = [this](const Operation& operation) {
    return !operation.key.empty() || !host().state().is_cached(sequence_key(operation.sequence));
  };
  if (std::any_of(batch.operations.begin(), batch.operations.end(), may_need_disk)) {
    entry.command = std::make_unique<const BatchCommand>(std::exchange(batch, {}));
  }
  return entry;
}

// --- From the log to the answer ------------------------------------------------------------------

void Issuer::on_applied(services::LogPosition place, const services::Command& command) {
  const auto& batch = static_cast<const BatchCommand&>(command);
  queries_->note_changes(batch.batch());
  note_applied(batch);
  watch_refusals(batch);
  watch_keys(batch);
  answer_entry(place, batch.outcomes(),
               [](std::span<const Outcome> run) { return to_answer(run); });
}

void Issuer::note_applied(const BatchCommand& batch) {
  std::uint64_t numbers = 0;
  auto outcome = batch.outcomes().begin();
  for (const Operation& operation : batch.batch().operations) {
    for (std::size_t i = 0; i < operation.values.size(); ++i, ++outcome) {
      const bool given = takes_numbers(operation.kind) && !outcome->replayed;
      if (given) numbers += outcome->count;
    }
  }
  numbers_applied_ += numbers;
  if (host().leads()) numbers_issued_ += numbers;
}

void Issuer::watch_refusals(const BatchCommand& applied) {
  std::span<const Outcome> outcomes = applied.outcomes();
  for (const Operation& operation : applied.batch().operations) {
    for (std::size_t i = 0; i < operation.highest.size(); ++i) {
      if (outcomes[i].result != Outcome::Result::kSequenceBehind) continue;
      const std::string message = formatted(
          "sequence '{}', highest {}: {}{}", escaped(operation.sequence), operation.highest[i],
          behind_text(outcomes[i].first), empty_table_advice(operation.highest[i]));
      behind_.add(operation.sequence, message, applied.batch().wall_clock_s, wall_clock_s());
    }
    outcomes = outcomes.subspan(operation.values.size());
  }
}

/// Expired keys stay until new ones replace them, so their number does not tell whether the table
/// has room. The oldest key does. Read it now, because the status must not wait for the disk.
void Issuer::watch_keys(const BatchCommand& applied) {
  // Under a steady overload, the oldest key is always about to expire.
  constexpr std::uint64_t kFullAfterRefusalUs = 1'000'000;
  const std::uint64_t limit = applied.batch().limits.keys;
  if (limit == 0 || counters().keys() < limit) return;
  const services::StateStore& state = host().state();
  if (const std::string oldest = ordinal_key(counters().oldest_key); state.is_cached(oldest)) {
    const KeyRecord record = decode_key_record(state.find(oldest).value()).value();
    keys_full_until_us_ = std::max(keys_full_until_us_, record.expires_us);
  }
  if (std::ranges::count(applied.outcomes(), Outcome::Result::kKeysFull, &Outcome::result) > 0) {
    keys_full_until_us_ = std::max(keys_full_until_us_, applied.time_us() + kFullAfterRefusalUs);
  }
}

void Issuer::replaced(raft::Index index) {
  Proposer::replaced(index);
  queries_->note_all_changed();
}

// --- Imports and shutdown ------------------------------------------------------------------------

/// Handles an import request. A sequence that is already past the requested number is left
/// unchanged, without an error.
bool Issuer::serve(std::string_view request, raft::Micros timeout,
                   std::function<void(services::LeaderReply)> reply) {
  Result<std::vector<Request>> moves = decode_import(request);
  if (!moves) {
    reply(encode(Imported{0, moves.error().message}));
    return true;
  }
  change(host().now(), *std::move(moves), timeout,
         [reply = std::move(reply)](const GroupAnswer& all) { reply(encode(imported(all))); });
  return true;
}

void Issuer::close() {
  Proposer::close();
  queries_->close();
}

// --- Views ---------------------------------------------------------------------------------------

void Issuer::write_metrics(metrics::Page& page) const {
  using metrics::Kind;
  const Counters now = counters();
  page.only("ticketd_tickets_total", Kind::kCounter,
            "Numbers of sequences that this node has issued as the leader. Timestamps and series "
            "do not count.",
            numbers_issued_);
  page.only("ticketd_sequences", Kind::kGauge, "Number of sequences.", now.sequences);
  page.only("ticketd_idempotency_keys", Kind::kGauge, "Idempotency keys currently remembered.",
            now.keys());
  page.only("ticketd_sequences_behind", Kind::kGauge,
            "Sequences that were behind their application in the last hour.",
            behind_.names(wall_clock_s()).size());
  page.only("ticketd_sequences_behind_refusals_total", Kind::kCounter,
            "Takes of the whole cluster that were refused as sequence-behind.", behind_.refusals());
}

std::string Issuer::status() const {
  const std::uint64_t limit = options_.key_limits.keys;
  const bool are_keys_full = limit != 0 && counters().keys() >= limit && host().leads() &&
                             host().time_us() < keys_full_until_us_;
  return encode(Troubles{are_keys_full, behind_.names(wall_clock_s())});
}

void Issuer::check_invariants() const {
  Proposer::check_invariants();
  queries_->check_invariants();
}

}  // namespace ticketd::ticket
