#include "tests/sim/lock/lock_model.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <variant>

#include "base/text/format.h"
#include "tests/sim/difference.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

using lock::Verdict;

namespace {

/// Placeholder for a new holder's lock number. compare() replaces it with the number in the
/// outcome.
constexpr std::uint64_t kNewNumber = std::numeric_limits<std::uint64_t>::max();

/// Returns the first state in the history that is newer than the entry at `index`.
auto first_after(const auto& history, std::uint64_t index) {
  return std::ranges::partition_point(history,
                                      [index](const auto& state) { return state.first <= index; });
}

}  // namespace

std::string text_of(const lock::View& view) {
  if (!view.is_held()) return view.name + " (free)";
  return formatted("{} (held by {} \"{}\" with number {} since {} ms until {} us, {} waiting)",
                   view.name, view.owner, view.text, view.number, view.since_ms, view.expires_us,
                   view.waiting);
}

// --- Checks --------------------------------------------------------------------------------------

void LockModel::apply(const lock::Request& request, const lock::Outcome& outcome) {
  index_ = outcome.index;
  now_us_ = outcome.time_us;
  const auto predict_any = [&](const auto& typed) {
    if constexpr (requires { predict(typed); }) {
      return predict(typed);
    } else if constexpr (requires { predict(typed, outcome.verdict); }) {
      return predict(typed, outcome.verdict);
    } else {
      require(std::holds_alternative<lock::Sweep>(request), "entry ", index_,
              " has a lock request of kind ", request.index(), ", which no leader may write");
      return Verdict::kDone;  // nothing to do for a Sweep: compare() expires the locks
    }
  };
  const Verdict expected = std::visit(predict_any, request);
  const std::uint64_t number_before = last_number_;
  for (const lock::View& view : outcome.locks) compare(view, number_before);
  require(outcome.verdict == expected, "a lock request of kind ", request.index(), " in entry ",
          index_, " has verdict ", static_cast<int>(outcome.verdict), ", expected ",
          static_cast<int>(expected));
}

void LockModel::compare(const lock::View& actual, std::uint64_t number_before) {
  Lock& lock = find(actual.name);
  const bool is_new = lock.number == kNewNumber;
  if (is_new) lock.number = actual.number;
  const lock::View expected{actual.name,   lock.number,     lock.holder.name, lock.holder.text,
                            lock.since_ms, lock.expires_us, lock.queue.size()};
  if (actual != expected) {
    fail("after entry ", index_, " at ", now_us_, " us, the lock is ", text_of(actual), ": ",
         difference(actual, expected));
  }
  require(!is_new || actual.number > number_before, "entry ", index_, " gives ", actual.name,
          " the number ", actual.number, ", which is not above the earlier number ", number_before);
  last_number_ = std::max(last_number_, actual.number);
  lock.history.emplace_back(index_, actual);
  std::vector<std::string> queue;
  queue.reserve(lock.queue.size());
  for (const Waiter& waiter : lock.queue) queue.push_back(waiter.owner.name);
  for (const std::string& owner : lock.compared_queue) {
    if (std::ranges::count(queue, owner) == 0) lock.dequeued.emplace(owner, index_);
  }
  lock.compared_queue = std::move(queue);
}

// --- History -------------------------------------------------------------------------------------

lock::View LockModel::view(const std::string& name, std::uint64_t index) const {
  const auto lock = locks_.find(name);
  if (lock == locks_.end()) return {name};
  const auto next = first_after(lock->second.history, index);
  return next == lock->second.history.begin() ? lock::View{name} : std::prev(next)->second;
}

bool LockModel::had(const lock::View& view, std::uint64_t index) const {
  if (view == this->view(view.name, index)) return true;
  const auto lock = locks_.find(view.name);
  if (lock == locks_.end()) return false;
  const auto& history = lock->second.history;
  return std::any_of(first_after(history, index - 1), first_after(history, index),
                     [&view](const auto& state) { return state.second == view; });
}

bool LockModel::was_dequeued(const lock::Take& take, std::uint64_t first,
                             std::uint64_t last) const {
  const auto& dequeued = locks_.at(take.name).dequeued;
  return dequeued.lower_bound({take.owner, first}) != dequeued.upper_bound({take.owner, last});
}

std::vector<lock::View> LockModel::held(std::uint64_t index) const {
  std::vector<lock::View> views;
  for (const auto& [name, lock] : locks_) {
    if (lock::View then = view(name, index); then.is_held()) views.push_back(std::move(then));
  }
  return views;
}

LockModel LockModel::recovered(std::uint64_t index) const {
  LockModel next;
  next.last_number_ = last_number_;
  for (const lock::View& view : held(index)) {
    Lock& lock = next.locks_[view.name];
    lock.holder = {.name = view.owner, .text = view.text, .is_revoked = true};
    lock.number = view.number;
    lock.since_ms = view.since_ms;
    lock.expires_us = view.expires_us;
  }
  return next;
}

// --- Rules ---------------------------------------------------------------------------------------

/// Returns the lock. First removes waiters that have timed out, and the holder if it has expired.
LockModel::Lock& LockModel::find(const std::string& name) {
  Lock& lock = locks_[name];
  const auto has_timed_out = [this](const Waiter& waiter) { return waiter.until_us <= now_us_; };
  // compare() would miss an owner that joins the queue again with this request.
  for (const Waiter& waiter : lock.queue) {
    if (has_timed_out(waiter)) lock.dequeued.emplace(waiter.owner.name, index_);
  }
  std::erase_if(lock.queue, has_timed_out);
  if (lock.expires_us != 0 && lock.expires_us <= now_us_) {
    ++expired;
    pass_on(lock);
  }
  return lock;
}

void LockModel::grant(Lock& lock, Owner owner) {
  ++granted;
  ++lock.grants;
  if (owner.name == lock.holder.name) owner.taken_for_ms = lock.holder.taken_for_ms;
  lock.holder = std::move(owner);
  lock.number = kNewNumber;
  lock.since_ms = wall_clock_ms;
}

void LockModel::note_taken(Lock& lock, std::uint64_t ttl_ms) const {
  if (stores_ttl) lock.holder.taken_for_ms = std::max(lock.holder.taken_for_ms, ttl_ms);
}

void LockModel::extend(Lock& lock, std::uint64_t ttl_ms, bool is_exact) const {
  if (ttl_ms == 30'000 && !is_exact) ttl_ms = std::max(ttl_ms, lock.holder.taken_for_ms);
  lock.holder.only_take = 0;
  if (lock.expires_us != 0) lock.expires_us = std::max(lock.expires_us, now_us_ + ttl_ms * 1'000);
}

void LockModel::pass_on(Lock& lock) {
  lock.holder = {};
  lock.number = lock.since_ms = lock.expires_us = 0;
  if (lock.queue.empty()) return;
  ++served;
  grant(lock, lock.queue.front().owner);
  lock.expires_us = now_us_ + lock.queue.front().ttl_ms * 1'000;
  note_taken(lock, lock.queue.front().ttl_ms);
  lock.queue.erase(lock.queue.begin());
}

Verdict LockModel::predict(const lock::Take& take) {
  Lock& lock = find(take.name);
  if (lock.number == 0) {
    grant(lock, {take.owner, take.text});
    lock.expires_us = now_us_ + take.ttl_ms * 1'000;
  }
  if (lock.holder.name == take.owner) {
    if (lock.holder.is_revoked) grant(lock, {take.owner, take.text});
    extend(lock, take.ttl_ms, take.is_ttl_exact);
    note_taken(lock, take.ttl_ms);
    return Verdict::kDone;
  }
  if (take.wait_ms == 0) return Verdict::kRefused;
  auto place = std::ranges::find_if(
      lock.queue, [&take](const Waiter& waiter) { return waiter.owner.name == take.owner; });
  // A lock::Abandon names the request to undo by its log index. If an owner has two requests in one
  // entry, that index is ambiguous, so neither request may be undone.
  const bool is_second = std::exchange(lock.queued_at[take.owner], index_) == index_;
  const bool is_repeated = is_second || (place != lock.queue.end() && take.poll == 0);
  if (place == lock.queue.end()) place = lock.queue.emplace(place);
  place->ttl_ms = std::max(place->ttl_ms, take.ttl_ms);
  if (take.poll != 0 && take.poll < place->poll) {
    if (place->owner.only_take == index_) place->owner.only_take = 0;
    return Verdict::kQueued;
  }
  *place = {{take.owner, take.text, is_repeated ? 0 : index_},
            place->ttl_ms,
            now_us_ + take.wait_ms * 1'000,
            index_,
            take.poll};
  return Verdict::kQueued;
}

Verdict LockModel::predict(const lock::Renew& renew) {
  Lock& lock = find(renew.name);
  if (lock.holder.name != renew.owner || lock.number != renew.number) return Verdict::kRefused;
  if (lock.holder.is_revoked) return Verdict::kRefused;
  extend(lock, renew.ttl_ms, renew.is_ttl_exact);
  return Verdict::kDone;
}

/// A lock remembers its last 16 releases for a minute, less the second by which a sweep may be
/// early. After that, either verdict is accepted for a repeated release.
Verdict LockModel::predict(const lock::Release& release, Verdict actual) {
  Lock& lock = find(release.name);
  if (lock.holder.name != release.owner || lock.number != release.number) {
    const auto first = lock.released.find({release.owner, release.number});
    if (first == lock.released.end()) return Verdict::kRefused;
    const bool is_recent =
        now_us_ - first->second.at_us < 58'000'000 && lock.grants - first->second.grants < 16;
    return remembers_releases && is_recent ? Verdict::kDone : actual;
  }
  lock.released[{release.owner, release.number}] = {now_us_, lock.grants};
  pass_on(lock);
  return Verdict::kDone;
}

Verdict LockModel::predict(const lock::Leave& leave) {
  Lock& lock = find(leave.name);
  const bool is_only_wait =
      leave.take_index != 0 && std::ranges::any_of(lock.queue, [&leave](const Waiter& waiter) {
        return waiter.owner.name == leave.owner && waiter.owner.only_take != 0;
      });
  const std::size_t removed = std::erase_if(lock.queue, [&leave](const Waiter& waiter) {
    return waiter.owner.name == leave.owner &&
           (leave.take_index == 0 || leave.take_index == waiter.take_index);
  });
  if (removed != 0 && is_only_wait) std::erase(lock.compared_queue, leave.owner);
  if (lock.holder.name != leave.owner) return Verdict::kDone;
  lock.holder.only_take = 0;
  return Verdict::kRefused;
}

Verdict LockModel::predict(const lock::Abandon& abandon) {
  Lock& lock = find(abandon.name);
  const auto is_undone = [&abandon](const Owner& owner) {
    return owner.name == abandon.owner && owner.only_take == abandon.take_index;
  };
  std::erase_if(lock.queue, [&](const Waiter& waiter) { return is_undone(waiter.owner); });
  if (is_undone(lock.holder)) pass_on(lock);
  return Verdict::kDone;
}

Verdict LockModel::predict(const lock::Commit& commit) {
  for (const lock::Step& step : commit.steps) {
    const Lock& lock = find(step.name);
    if (lock.number != step.number || lock.expires_us != step.expires_us) return Verdict::kRefused;
  }
  for (const lock::Step& step : commit.steps) {
    Lock& lock = find(step.name);
    if (step.action == lock::Step::Action::kRemove) pass_on(lock);
    if (step.action != lock::Step::Action::kPut) continue;
    if (lock.holder.name != step.owner || lock.holder.is_revoked) {
      grant(lock, {step.owner, ""});
      note_taken(lock, step.ttl_ms);
    }
    std::erase_if(lock.queue,
                  [&step](const Waiter& each) { return each.owner.name == step.owner; });
    lock.holder.only_take = 0;
    lock.expires_us = step.ttl_ms == 0 ? 0 : now_us_ + step.ttl_ms * 1'000;
  }
  return Verdict::kDone;
}

}  // namespace ticketd::sim
