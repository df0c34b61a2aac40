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

/// A callback that returns true if the client has disconnected. Do not call it after the request
/// has been answered.
using HasLeft = std::function<bool()>;

/// A long poll. Waits either for `owner` to get the lock, or for the lock's holder to change.
struct Wait {
  std::string name;
  /// The owner that waits in the lock's queue. Empty if the request only watches the lock.
  std::string owner;
  /// The View::number that the client last saw. Used only if `owner` is empty.
  std::uint64_t number = 0;
  /// Log index at which the wait began. The wait is not fulfilled before this member has applied
  /// that index.
  std::uint64_t index = 0;
  raft::Time until;
  HasLeft has_left;
  Done done;
  /// True if the owner stays in the queue when the wait ends. See Take::poll.
  bool keeps_place = false;

  /// Returns true if the owner has got the lock through a different Take. That request may still
  /// be abandoned, which would release the lock.
  bool needs_confirmation(const Summary* held) const {
    return held != nullptr && held->view.owner == owner && held->only_take != 0 &&
           held->only_take != index;
  }
};

/// Holds each Wait until it is fulfilled, it times out, or its client disconnects. The lock queues
/// are replicated, so a member needs no contact with the leader while it waits. Owned by Locks,
/// which answers the waits that the take_*() functions return.
class Waits {
 public:
  void add(raft::Time now, Wait wait);
  /// Removes and returns the waits for lock `name` that are now fulfilled according to `table`.
  /// `table` must reflect the log up to index `applied`. A wait that needs confirmation is
  /// returned only if it keeps its place: the member with the newest poll may be frozen.
  std::vector<Wait> take_fulfilled(const std::string& name, const Table& table,
                                   std::uint64_t applied);
  /// Like take_fulfilled(), for the waits whose owners neither hold the lock nor are in its queue.
  std::vector<Wait> take_dequeued(const std::string& name, const Table& table,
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
  /// All waits, ordered by the time of their next check.
  ByTime by_time_;
};

}  // namespace ticketd::lock
