// The long polls of one member.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "raft/types.h"
#include "services/lock/request.h"
#include "services/lock/table.h"

namespace ticketd::lock {

/// Returns true if the client has disconnected. Valid until its request is answered.
using HasLeft = std::function<bool()>;

/// A request that waits until its owner holds a lock, or until a lock has a different holder.
struct Wait {
  std::string name;
  /// The owner that waits in the lock's queue. Empty if the request waits for a change.
  std::string owner;
  /// If `owner` is empty: the View::number that the client knows already.
  std::uint64_t number = 0;
  /// The log index at which the wait began. Older states of the lock must not end it.
  std::uint64_t index = 0;
  raft::Time until;
  HasLeft has_left;
  Done done;
};

/// Holds each Wait until the lock's state, the clock or a disconnected client ends it. The queues
/// themselves are replicated, so a member needs no contact with the leader while it waits. Owned by
/// Locks, which answers the waits that these functions remove and return.
class Waits {
 public:
  void add(raft::Time now, Wait wait);
  /// Removes the waits for this lock that its state in `table` ends. `table` must be at the log
  /// index `applied`.
  std::vector<Wait> take_fulfilled(const std::string& name, const Table& table,
                                   std::uint64_t applied);
  /// Removes the waits whose time is over or whose clients have disconnected.
  std::vector<Wait> take_due(raft::Time now);
  std::vector<Wait> take_all();

  bool empty() const { return by_lock_.empty(); }
  /// Returns the locks that have waits.
  std::vector<std::string> names() const;
  /// Returns the time at which to call take_due() next.
  std::optional<raft::Time> next_deadline() const;

 private:
  struct Held;
  /// The key is Wait::name, Wait::owner and Wait::number.
  using ByLock = std::multimap<std::tuple<std::string, std::string, std::uint64_t>, Held>;
  using ByTime = std::multimap<raft::Time, ByLock::iterator>;
  struct Held {
    Wait wait;
    ByTime::iterator check;
  };

  void schedule(raft::Time now, ByLock::iterator held);
  Wait take(ByLock::iterator held);

  ByLock by_lock_;
  /// Every wait, at the time of its next check.
  ByTime by_time_;
};

}  // namespace ticketd::lock
