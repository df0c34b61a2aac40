#include "services/lock/waits.h"

#include <algorithm>

namespace ticketd::lock {

namespace {

/// How often to check whether a waiting client is still connected.
constexpr raft::Micros kCheckInterval = 1'000'000;

/// `held` is null if the lock is free.
bool is_fulfilled(const Wait& wait, const Summary* held) {
  if (wait.owner.empty()) return wait.number != (held == nullptr ? 0 : held->view.number);
  // If a different Take has won the lock, an Abandon of that Take may still release it.
  return held->only_take == 0 || held->only_take == wait.index;
}

}  // namespace

void Waits::add(raft::Time now, Wait wait) {
  std::pair key(wait.name, wait.owner);
  schedule(now, by_lock_.emplace(std::move(key), Held{std::move(wait), {}}));
}

void Waits::schedule(raft::Time now, ByLock::iterator held) {
  const raft::Time check = std::min(held->second.wait.until, now + kCheckInterval);
  held->second.check = by_time_.emplace(check, held);
}

Wait Waits::take(ByLock::iterator held) {
  by_time_.erase(held->second.check);
  return std::move(by_lock_.extract(held).mapped().wait);
}

std::vector<Wait> Waits::take_fulfilled(const std::string& name, const Table& table,
                                        std::uint64_t applied) {
  std::vector<Wait> fulfilled;
  const Summary* held = table.find(name);
  const auto take_of = [&](const std::string& owner) {
    for (auto [at, end] = by_lock_.equal_range({name, owner}); at != end;) {
      const auto each = at++;
      const Wait& wait = each->second.wait;
      if (wait.index <= applied && is_fulfilled(wait, held)) fulfilled.push_back(take(each));
    }
  };
  if (held != nullptr) take_of(held->view.owner);
  take_of("");
  return fulfilled;
}

std::vector<Wait> Waits::take_due(raft::Time now) {
  std::vector<Wait> due;
  while (!by_time_.empty() && by_time_.begin()->first <= now) {
    const auto held = by_time_.begin()->second;
    if (held->second.wait.until <= now || held->second.wait.has_left()) {
      due.push_back(take(held));
    } else {
      by_time_.erase(by_time_.begin());
      schedule(now, held);
    }
  }
  return due;
}

std::vector<Wait> Waits::take_all() {
  std::vector<Wait> all;
  while (!empty()) all.push_back(take(by_lock_.begin()));
  return all;
}

std::vector<std::string> Waits::names() const {
  std::vector<std::string> names;
  for (const auto& [key, held] : by_lock_) {
    if (names.empty() || names.back() != key.first) names.push_back(key.first);
  }
  return names;
}

std::optional<raft::Time> Waits::next_deadline() const {
  return by_time_.empty() ? std::nullopt : std::optional(by_time_.begin()->first);
}

}  // namespace ticketd::lock
