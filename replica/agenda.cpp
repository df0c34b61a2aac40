#include "replica/agenda.h"

#include <algorithm>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::replica {

namespace {

/// A service that asks for a time in the past runs again after this delay.
constexpr raft::Micros kRunAgain = 1'000;

}  // namespace

Agenda::Agenda(std::span<services::Service* const> services, Loop& loop) : loop_(loop) {
  for (services::Service* service : services) {
    items_.push_back({service, {}, service->machine().number()});
  }
}

Agenda::Item* Agenda::find(std::uint8_t number) {
  const auto item = std::ranges::find(items_, number, &Item::number);
  return item == items_.end() ? nullptr : &*item;
}

services::Service* Agenda::wake(std::uint8_t number) {
  Item* item = find(number);
  if (item == nullptr) return nullptr;
  item->is_woken = true;
  return item->service;
}

void Agenda::hold_back(std::uint8_t number) {
  if (Item* item = find(number)) item->is_held_back = true;
}

void Agenda::expire(raft::Time now) {
  for (Item& item : items_) item.is_woken = item.is_woken || item.wakeup.time <= now;
}

raft::Time Agenda::next_deadline() const {
  raft::Time first = services::Wakeup().time;
  for (const Item& item : items_) first = std::min(first, item.wakeup.time);
  return first;
}

void Agenda::run(bool may_propose, raft::Index applied) {
  for (Item& item : items_) {
    if (!item.has_work(may_propose, applied)) continue;
    item.is_woken = false;
    item.is_held_back = !may_propose;
    const raft::Time now = loop_.now();
    item.wakeup = item.service->run({now, may_propose});
    if (item.wakeup.time <= now) item.wakeup.time = now + kRunAgain;
  }
}

void Agenda::check_skipped(bool may_propose, raft::Index applied) {
  const raft::Time now = loop_.now();
  for (const Item& item : items_) {
    const auto expect = [&item](bool holds, const char* what) {
      ENSURE_MSG(holds, formatted("service {} was skipped, but {}", unsigned{item.number}, what));
    };
    expect(!item.has_work(false, applied), "was due");
    if (item.has_work(may_propose, applied) || item.wakeup.time <= now + kRunAgain) continue;
    const std::uint64_t waiting = item.service->request_counts().waiting;
    const services::Wakeup wakeup = item.service->run({now, may_propose});
    expect(!item.is_woken, "has begun work");
    expect(item.service->request_counts().waiting == waiting, "has had answers to give");
    expect(wakeup.time >= item.wakeup.time, "has an earlier deadline");
    expect(wakeup.index >= item.wakeup.index, "has an earlier index");
  }
}

}  // namespace ticketd::replica
