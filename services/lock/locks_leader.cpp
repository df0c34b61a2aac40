// The leader's part: writes the requests of all members into the log, answers reads, and expires
// locks.
#include <algorithm>
#include <utility>
#include <variant>

#include "base/text/format.h"
#include "services/lock/encoding.h"
#include "services/lock/locks.h"

namespace ticketd::lock {

using services::Reason;
using services::Refusal;

namespace {

/// Time to wait before retrying a failed Sweep.
constexpr raft::Micros kSweepAgain = 100'000;
/// Maximum time between two log entries while a lock can expire. A new leader continues from the
/// time of the last entry, so it extends all locks by up to this much.
constexpr std::uint64_t kUnloggedUsMax = 2'000'000;

/// Returns the number of free locks that the request would take.
std::size_t new_locks(const Request& request, const Table& table) {
  if (const auto* take = std::get_if<Take>(&request)) return table.find(take->name) ? 0 : 1;
  const auto* commit = std::get_if<Commit>(&request);
  if (commit == nullptr) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(commit->steps, [](const Step& step) {
    return step.action == Step::Action::kPut && step.number == 0;
  }));
}

}  // namespace

/// Renewals and releases are accepted even if space is low, or if too many locks are held.
std::optional<Refusal> Locks::refuse(const Request& change) const {
  const auto busy = [](std::string why) { return Refusal{Reason::kBusy, std::move(why)}; };
  const std::size_t added = new_locks(change, table_);
  const auto* take = std::get_if<Take>(&change);
  const Summary* held = take != nullptr ? table_.find(take->name) : nullptr;
  const bool waits = held != nullptr && take->wait_ms != 0 && held->view.owner != take->owner;
  // Count pending requests toward the limits, because each of them may add a lock or a waiter.
  const std::size_t pending = request_counts().waiting;
  if (added != 0 && table_.held() + pending + added > options_.locks_max) {
    return busy(formatted("too many locks are held (limit: {})", options_.locks_max));
  }
  if (waits && table_.waiting() + pending >= options_.locks_max) {
    return busy(formatted("too many owners wait for locks (limit: {})", options_.locks_max));
  }
  return full(1, added != 0 || waits);
}

// --- Changes -------------------------------------------------------------------------------------

Locks::Entry Locks::make_entry(Group& group, std::uint64_t time_us) {
  Batch batch{time_us, options_.wall_clock_ms(), std::move(group.requests)};
  return {encode(batch), std::make_unique<BatchCommand>(std::move(batch))};
}

/// Queues a Sweep if one is due. Otherwise returns the time of the next one. In an idle cluster, a
/// Sweep may name no lock, and only write the time into the log.
std::optional<raft::Time> Locks::sweep(raft::Time now) {
  auto due_us = table_.next_sweep_us(options_.locks_max);
  if (!due_us || is_sweeping_ || !is_loaded_) return std::nullopt;
  if (table_.has_expiring()) {
    due_us = std::min(*due_us, host().state().position().time_us + kUnloggedUsMax);
  }
  const std::uint64_t now_us = host().time_us();
  const raft::Time due = std::max(now + (std::max(*due_us, now_us) - now_us), no_sweep_before_);
  if (due > now) return due;
  if (closed() || full(1, false)) return no_sweep_before_ = now + kSweepAgain;
  is_sweeping_ = true;
  const auto done = [this](const Answer& answer) {
    is_sweeping_ = false;
    if (!std::holds_alternative<Outcome>(answer)) no_sweep_before_ = host().now() + kSweepAgain;
    wake();
  };
  enqueue(now, table_.sweep(now_us, options_.locks_max), {done, now + host().timeout()});
  return std::nullopt;
}

// --- Reads ---------------------------------------------------------------------------------------

/// Answers a read from the table. A lock whose time has run out is reported as held until a log
/// entry removes the holder. Until then, a new leader could still accept a renewal.
Answer Locks::read(const Request& request) {
  if (!is_loaded_) return Refusal{Reason::kNoLeader, "the leader is not ready yet; try again"};
  Outcome outcome;
  if (const auto* list = std::get_if<List>(&request)) {
    outcome = table_.list(*list);
  } else if (const auto* show = std::get_if<Show>(&request)) {
    outcome.locks.push_back(table_.view(show->name));
  } else {
    for (const Step& step : std::get<Commit>(request).steps) {
      const View& view = outcome.locks.emplace_back(table_.view(step.name));
      const bool is_same = view.number == step.number && view.expires_us == step.expires_us;
      if (!is_same) outcome.verdict = Verdict::kRefused;
    }
  }
  outcome.index = host().state().position().index.value;
  outcome.time_us = host().time_us();
  return outcome;
}

}  // namespace ticketd::lock
