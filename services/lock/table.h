// A copy of all locks in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "services/lock/state_machine.h"

namespace ticketd::lock {

/// Holds a Summary of every lock record, so that reads, scripts and the status never wait for the
/// disk, and so that the leader knows which lock expires next. Every member keeps one. Owned by
/// Locks, which loads it from the records and then updates it after each entry.
class Table {
 public:
  /// How long the record of a free lock is kept, so that a retried Release is recognized.
  static constexpr std::uint64_t kRememberedUs = 60'000'000;

  /// Adds, replaces or removes the lock.
  void update(Summary summary);

  /// Returns null if the lock is free. The pointer is valid until the next update().
  const Summary* find(std::string_view name) const;
  View view(std::string_view name) const;
  /// Returns true if `owner` holds the lock or is in its queue.
  bool holds_or_waits(std::string_view name, std::string_view owner) const;
  /// Returns one page of locks. Sets only Outcome::locks and Outcome::more.
  Outcome list(const List& list) const;
  /// Number of held locks.
  std::size_t held() const { return held_.size(); }
  /// Number of owners in all queues.
  std::size_t waiting() const { return waiting_; }
  /// Returns true if a holder or a waiter has an expiry time.
  bool has_expiring() const { return !expiring_.empty(); }

  /// Returns the replicated time at which the next Sweep is due, or nullopt if none is needed. If
  /// more than `free_max` free locks have records, a Sweep is due immediately.
  std::optional<std::uint64_t> next_sweep_us(std::size_t free_max) const;
  Sweep sweep(std::uint64_t now_us, std::size_t free_max) const;

 private:
  /// Pairs of a replicated time and a name. The names point into the keys of held_ and free_.
  using Schedule = std::set<std::pair<std::uint64_t, std::string_view>>;

  void remove(std::string_view name);

  std::map<std::string, Summary, std::less<>> held_;
  /// The free locks that have a record, with the time of their last release.
  std::map<std::string, std::uint64_t, std::less<>> free_;
  /// The locks whose holder or waiters can expire, ordered by the next expiry (Summary::due_us).
  Schedule expiring_;
  /// The free locks that have a record, ordered by the time of their last release.
  Schedule released_;
  /// Number of owners in all queues.
  std::size_t waiting_ = 0;
};

}  // namespace ticketd::lock
