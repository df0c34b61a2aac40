#include "services/lock/table.h"

#include <algorithm>

#include "base/hash.h"

namespace ticketd::lock {

void Table::update(Summary summary) {
  remove(summary.view.name);
  std::string name = summary.view.name;
  if (summary.view.is_held()) {
    const auto& [key, held] = *held_.emplace(std::move(name), std::move(summary)).first;
    if (held.due_us != 0) expiring_.emplace(held.due_us, key);
    waiting_ += held.view.waiting;
  } else if (summary.has_record) {
    const auto& [key, released_us] = *free_.emplace(std::move(name), summary.released_us).first;
    released_.emplace(released_us, key);
  }
}

void Table::remove(std::string_view name) {
  if (const auto held = held_.find(name); held != held_.end()) {
    expiring_.erase({held->second.due_us, name});
    waiting_ -= held->second.view.waiting;
    held_.erase(held);
  } else if (const auto free = free_.find(name); free != free_.end()) {
    released_.erase({free->second, name});
    free_.erase(free);
  }
}

const Summary* Table::find(std::string_view name) const {
  const auto held = held_.find(name);
  return held == held_.end() ? nullptr : &held->second;
}

View Table::view(std::string_view name) const {
  const Summary* held = find(name);
  return held == nullptr ? View{std::string(name)} : held->view;
}

bool Table::holds_or_waits(std::string_view name, std::string_view owner) const {
  const Summary* held = find(name);
  if (held == nullptr) return false;
  return held->view.owner == owner || std::ranges::contains(held->queue, hash64(owner));
}

Outcome Table::list(const List& list) const {
  Outcome page;
  auto at =
      list.after < list.prefix ? held_.lower_bound(list.prefix) : held_.upper_bound(list.after);
  for (; at != held_.end() && at->first.starts_with(list.prefix); ++at) {
    page.more = page.locks.size() == list.limit;
    if (page.more) break;
    page.locks.push_back(at->second.view);
  }
  return page;
}

std::optional<std::uint64_t> Table::next_sweep_us(std::size_t free_max) const {
  if (free_.size() > free_max) return 0;
  std::optional<std::uint64_t> next;
  if (!released_.empty()) next = released_.begin()->first + kRememberedUs;
  if (expiring_.empty()) return next;
  return std::min(expiring_.begin()->first, next.value_or(expiring_.begin()->first));
}

Sweep Table::sweep(std::uint64_t now_us, std::size_t free_max) const {
  // Delete the records of released locks up to this many microseconds early, so that one Sweep can
  // delete many records.
  constexpr std::uint64_t kEarlyUs = 1'000'000;
  Sweep sweep;
  for (const auto& [due_us, name] : expiring_) {
    if (due_us > now_us || sweep.names.size() == kPageMax) break;
    sweep.names.emplace_back(name);
  }
  const bool is_full = free_.size() > free_max;
  for (const auto& [released_us, name] : released_) {
    const bool is_due = is_full || released_us + kRememberedUs <= now_us + kEarlyUs;
    if (!is_due || sweep.names.size() == kPageMax) break;
    sweep.names.emplace_back(name);
    sweep.released_us = released_us;
  }
  return sweep;
}

}  // namespace ticketd::lock
