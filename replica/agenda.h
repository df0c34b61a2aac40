// Decides which services have to run.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "raft/types.h"
#include "replica/loop.h"
#include "services/service.h"

namespace ticketd::replica {

/// Runs a service only if it has work: it was woken, it has received an entry or other news, its
/// services::Wakeup is due, or it has waited to propose and now may. So a ticket costs the other
/// services nothing. Owned by a Replica. Use only on the event loop's thread.
class Agenda {
 public:
  Agenda(std::span<services::Service* const> services, Loop& loop);

  /// Returns null if there is no service with this number. Otherwise the service runs next time.
  services::Service* wake(std::uint8_t number);
  void wake_all() {
    for (Item& item : items_) item.is_woken = true;
  }
  /// Calls `tell` with each service, and wakes all of them.
  template <class Tell>
  void tell_all(const Tell& tell) {
    wake_all();
    for (const Item& item : items_) tell(*item.service);
  }
  /// Call this if a proposal of the service has failed, so that it tries again in later turns.
  void hold_back(std::uint8_t number);
  /// Call this at next_deadline().
  void expire(raft::Time now);
  raft::Time next_deadline() const;

  /// Runs the services that have work. `applied` is the index of the last applied entry.
  void run(bool may_propose, raft::Index applied);
  /// For tests: runs the other services, and aborts if one of them turns out to have had work.
  void check_skipped(bool may_propose, raft::Index applied);

 private:
  struct Item {
    services::Service* service = nullptr;
    services::Wakeup wakeup;
    std::uint8_t number = 0;
    bool is_woken = true;
    bool is_held_back = false;

    bool has_work(bool may_propose, raft::Index applied) const {
      return is_woken || (is_held_back && may_propose) || wakeup.index <= applied;
    }
  };

  Item* find(std::uint8_t number);

  Loop& loop_;
  std::vector<Item> items_;
};

}  // namespace ticketd::replica
