// Reads and changes several locks as one transaction.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "services/lock/request.h"
#include "services/lock/table.h"

namespace ticketd::lock {

/// One attempt of a transaction, such as a Redis script. Records which locks the attempt has read,
/// and what it has changed. Nothing takes effect until the resulting Commit is applied, and the
/// Commit is refused if one of those locks has changed since. Created by Locks::transact().
///
/// Every function that takes a name requires that check_name() accepts it, and that has_room_for()
/// returns true.
class Draft {
 public:
  /// `refused` is the outcome of the previous attempt. Its lock states may be newer than `table`.
  /// `now_us` is the replicated time. It is unset on followers, which do not know that time.
  Draft(const Table& table, Outcome refused, std::optional<std::uint64_t> now_us)
      : table_(table), refused_(std::move(refused)), now_us_(now_us) {}

  /// Returns false if the transaction would use more than kStepsMax locks.
  bool has_room_for(std::string_view name) const;
  /// Returns true if this attempt has set or released the lock. Accepts any name.
  bool has_changed(std::string_view name) const;
  /// Returns true if the previous attempt was refused, because a lock had changed.
  bool follows_conflict() const { return refused_.verdict == Verdict::kRefused; }
  /// Returns the lock's owner, or null if the lock is free. Valid until the lock is changed.
  const std::string* owner(std::string_view name);
  /// Returns the holder's fencing number, or 0 if the lock is free. Also returns 0 for a holder
  /// that this attempt has set, because the number is assigned only when the Commit is applied.
  std::uint64_t number(std::string_view name);
  /// Returns the time until the lock expires, or nullopt if it is free or never expires.
  std::optional<std::uint64_t> remaining_ms(std::string_view name);

  /// Gives the lock to `owner` for `ttl_ms` from now. If `ttl_ms` is 0, the lock never expires. A
  /// new holder gets a new fencing number. The arguments must be within the limits in request.h.
  void put(std::string_view name, std::string owner, std::uint64_t ttl_ms);
  /// Releases the lock, whoever holds it.
  void remove(std::string_view name);

  /// Returns true if this member had to estimate the replicated time for this attempt. In that
  /// case, repeat the attempt with the time that the leader reports.
  bool has_guessed() const { return has_guessed_; }
  /// Returns the Commit for this attempt. If `has_failed` or has_guessed() is true, the Commit
  /// makes no changes, and only checks that the attempt has read current data. The steps have the
  /// order of the changes, so that new holders get their numbers in that order.
  Commit commit(bool has_failed = false) const;
  /// Returns true if the Commit, whose outcome is `done`, has replaced a number that this attempt
  /// has read. That happens if it extends a lock from before a recovery.
  bool has_read_old_number(const Outcome& done) const;
  /// Undoes the changes, so that the attempt can run again. It will read the same data as before,
  /// but with the numbers from `done` for the locks that it has extended.
  void rewind(const Outcome& done);

 private:
  struct Used {
    /// The lock before this attempt, and the replicated time at which it was read.
    View view;
    std::optional<std::uint64_t> read_us;
    Step step;
    bool has_read_number = false;
    /// The value of `changes_` after the last change of this lock.
    std::uint64_t changed_at = 0;

    bool is_extended() const {
      return step.action == Step::Action::kPut && step.owner == view.owner;
    }
  };

  Used& use(std::string_view name);

  const Table& table_;
  Outcome refused_;
  const std::optional<std::uint64_t> now_us_;
  std::map<std::string, Used, std::less<>> used_;
  std::uint64_t changes_ = 0;
  bool has_guessed_ = false;
};

}  // namespace ticketd::lock
