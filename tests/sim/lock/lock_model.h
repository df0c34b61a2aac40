// A second, simple implementation of the rules for locks.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "services/lock/request.h"

namespace ticketd::sim {

/// Predicts the outcome of every committed lock request, and keeps the history of every lock. In
/// the model, a lock has one holder until it expires or is released, and then passes to the first
/// waiter. Comparing real outcomes with the model thus reveals double grants and waiters that are
/// served out of order.
class LockModel {
 public:
  /// Returns the model of a cluster that was recovered from the state at `index`.
  LockModel recovered(std::uint64_t index) const;

  /// Applies the request at the outcome's index and time. Throws a Violation if the outcome is
  /// wrong, or if a new holder's number is not larger than all earlier numbers.
  void apply(const lock::Request& request, const lock::Outcome& outcome);

  /// Returns the lock as it was after the entry at `index`.
  lock::View view(const std::string& name, std::uint64_t index) const;
  /// Returns true if the lock had this state after the entry at `index`, or after one of the
  /// requests in that entry.
  bool had(const lock::View& view, std::uint64_t index) const;
  /// Returns true if an entry from `first` to `last` has removed the owner from the queue, other
  /// than by the Leave with which a member ends the owner's only wait.
  bool was_dequeued(const lock::Take& take, std::uint64_t first, std::uint64_t last) const;
  /// Returns the locks that were held after the entry at `index`, ordered by name.
  std::vector<lock::View> held(std::uint64_t index) const;
  /// Returns the largest number that any holder has received, or 0.
  std::uint64_t last_number() const { return last_number_; }

  /// Number of grants, number of grants to queued waiters, and number of expired locks.
  std::uint64_t granted = 0, served = 0, expired = 0;
  /// True if a repeated release must succeed for as long as docs/locks/rules.md promises.
  bool remembers_releases = false;
  /// The leader's wall clock in the entry that is being applied.
  std::uint64_t wall_clock_ms = 0;
  /// See lock::Batch::stores_ttl.
  bool stores_ttl = true;

 private:
  struct Owner {
    std::string name;
    std::string text;
    /// Log index of the owner's lock request if a lock::Abandon may still undo it, otherwise 0.
    std::uint64_t only_take = 0;
    /// True for a holder from before a recovery. It gets a new number if it takes the lock again.
    bool is_revoked = false;
    std::uint64_t taken_for_ms = 0;
  };
  struct Waiter {
    Owner owner;
    std::uint64_t ttl_ms = 0, until_us = 0, take_index = 0, poll = 0;
  };
  struct Released {
    std::uint64_t at_us = 0;
    /// The value of Lock::grants at that time.
    std::uint64_t grants = 0;
  };
  struct Lock {
    Owner holder;
    /// 0 if the lock is free.
    std::uint64_t number = 0;
    std::uint64_t since_ms = 0, expires_us = 0;
    std::vector<Waiter> queue;
    /// For each owner, the log index of its last Take that was queued.
    std::map<std::string, std::uint64_t> queued_at;
    /// The queue at the last comparison, and each owner that left it, with the entry's index.
    std::vector<std::string> compared_queue;
    std::set<std::pair<std::string, std::uint64_t>> dequeued;
    std::uint64_t grants = 0;
    /// By owner and number.
    std::map<std::pair<std::string, std::uint64_t>, Released> released;
    /// Each state of the lock, with the index of the entry that led to it.
    std::vector<std::pair<std::uint64_t, lock::View>> history;
  };

  Lock& find(const std::string& name);
  void grant(Lock& lock, Owner owner);
  void extend(Lock& lock, std::uint64_t ttl_ms, bool is_exact) const;
  void note_taken(Lock& lock, std::uint64_t ttl_ms) const;
  void pass_on(Lock& lock);
  lock::Verdict predict(const lock::Take& take);
  lock::Verdict predict(const lock::Renew& renew);
  lock::Verdict predict(const lock::Release& release, lock::Verdict actual);
  lock::Verdict predict(const lock::Leave& leave);
  lock::Verdict predict(const lock::Abandon& abandon);
  lock::Verdict predict(const lock::Commit& commit);
  void compare(const lock::View& actual, std::uint64_t number_before);

  std::map<std::string, Lock> locks_;
  std::uint64_t last_number_ = 0;
  /// The index and the replicated time of the request that is being applied.
  std::uint64_t index_ = 0, now_us_ = 0;
};

std::string text_of(const lock::View& view);

}  // namespace ticketd::sim
