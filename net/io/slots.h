// A limited number of slots, shared fairly between client addresses.
#pragma once

#include <asio/ip/address.hpp>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

namespace ticketd::io {

/// Limits how many clients can do something at the same time. A client gets a slot only if the
/// number of free slots exceeds the number that its address already holds. So no address holds more
/// than half of all slots. Clients without a slot wait for one.
///
/// Not thread-safe.
class Slots {
 public:
  explicit Slots(std::size_t count) : free_(count) {}
  Slots(const Slots&) = delete;
  Slots& operator=(const Slots&) = delete;

  /// One slot, occupied until this object is destroyed. Must not outlive its Slots.
  class Slot {
   public:
    Slot(Slots& slots, const asio::ip::address& address) : slots_(slots), address_(address) {}
    ~Slot() { slots_.leave(address_); }
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;

   private:
    Slots& slots_;
    const asio::ip::address address_;
  };
  /// Called when a client gets its slot.
  using Begin = std::function<void(std::unique_ptr<Slot> slot)>;

  /// Calls `begin` with a slot, either immediately or when a slot for that address becomes free.
  void take(const asio::ip::address& address, Begin begin) {
    Clients& clients = clients_[address];
    if (clients.waiting.empty()) turns_.push_back(address);
    clients.waiting.push_back(std::move(begin));
    grant_free_slots();
  }
  /// Number of free slots.
  std::size_t count() const { return free_; }
  /// Returns true if a client is waiting for a slot.
  bool has_waiters() const { return !turns_.empty(); }

 private:
  /// Clients from one address.
  struct Clients {
    std::size_t slots = 0;
    std::deque<Begin> waiting;
  };

  void leave(const asio::ip::address& address) {
    ++free_;
    const auto clients = clients_.find(address);
    --clients->second.slots;
    if (clients->second.slots == 0 && clients->second.waiting.empty()) clients_.erase(clients);
    grant_free_slots();
  }
  /// Hands free slots to waiting clients. Ignores nested calls, which occur when a `begin` callback
  /// releases a slot.
  void grant_free_slots() {
    if (std::exchange(granting_, true)) return;
    // This loop is short: it skips only addresses that hold at least `free_` slots, and there are
    // few of those.
    for (std::size_t passed = 0; free_ > 0 && passed < turns_.size();) {
      const asio::ip::address address = turns_.front();
      turns_.pop_front();
      Clients& clients = clients_.at(address);
      if (clients.slots >= free_) {
        turns_.push_back(address);
        ++passed;
        continue;
      }
      const Begin begin = std::move(clients.waiting.front());
      clients.waiting.pop_front();
      if (!clients.waiting.empty()) turns_.push_back(address);
      ++clients.slots;
      --free_;
      passed = 0;
      begin(std::make_unique<Slot>(*this, address));
    }
    granting_ = false;
  }

  std::size_t free_;
  std::map<asio::ip::address, Clients> clients_;
  /// The addresses that have waiting clients, in the order of their turns.
  std::deque<asio::ip::address> turns_;
  bool granting_ = false;
};

}  // namespace ticketd::io
