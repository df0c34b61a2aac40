#include "services/lock/waits.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/hash.h"

namespace ticketd::lock {

namespace {

/// How often to check whether a waiting client is still connected.
constexpr raft::Micros kCheckInterval = 1'000'000;

}  // namespace

void Waits::add(raft::Time now, Wait wait) {
  std::tuple key(wait.name, wait.owner, wait.number);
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
  // Moves each wait of `owner` to `fulfilled` if least <= Wait::number < end.
  const auto take_range = [&](const std::string& owner, std::uint64_t least, std::uint64_t end) {
    const auto last = by_lock_.lower_bound({name, owner, end});
    for (auto at = by_lock_.lower_bound({name, owner, least}); at != last;) {
      const auto each = at++;
      const Wait& wait = each->second.wait;
      const bool may_end = wait.keeps_place || !wait.needs_confirmation(held);
      if (wait.index <= applied && may_end) fulfilled.push_back(take(each));
    }
  };
  const std::uint64_t number = held == nullptr ? 0 : held->view.number;
  if (held != nullptr) take_range(held->view.owner, 0, 1);
  take_range("", 0, number);
  take_range("", number + 1, std::numeric_limits<std::uint64_t>::max());
  return fulfilled;
}

std::vector<Wait> Waits::take_dequeued(const std::string& name, const Table& table,
                                       std::uint64_t applied) {
  // Skip the watchers, which sort first.
  auto at = by_lock_.upper_bound({name, "", std::numeric_limits<std::uint64_t>::max()});
  const auto has_more = [&] { return at != by_lock_.end() && at->second.wait.name == name; };
  // Table::holds_or_waits() for each wait would take quadratic time.
  std::vector<std::uint64_t> owners;
  if (const Summary* held = has_more() ? table.find(name) : nullptr) {
    owners = held->queue;
    owners.push_back(hash64(held->view.owner));
    std::ranges::sort(owners);
  }
  std::vector<Wait> dequeued;
  while (has_more()) {
    const auto each = at++;
    const Wait& wait = each->second.wait;
    if (wait.index <= applied && !std::ranges::binary_search(owners, hash64(wait.owner))) {
      dequeued.push_back(take(each));
    }
  }
  return dequeued;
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
    if (names.empty() || names.back() != held.wait.name) names.push_back(held.wait.name);
  }
  return names;
}

std::optional<raft::Time> Waits::next_deadline() const {
  return by_time_.empty() ? std::nullopt : std::optional(by_time_.begin()->first);
}

}  // namespace ticketd::lock
