// The requests of the lock service, and their outcomes. docs/locks/rules.md describes them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "base/metrics/requests.h"
#include "services/answer.h"

namespace ticketd::lock {

/// Maximum length of the fields `name`, `owner` and `text`. `name` and `text` must be UTF-8, while
/// `owner` may contain any bytes. Only `text` may be empty.
inline constexpr std::size_t kTextBytesMax = 255;
/// Maximum time to live: 30 days.
inline constexpr std::uint64_t kTtlMsMax = 2'592'000'000;
/// The time to live in a request whose client has named none. It renews a lock for the time that
/// the lock was taken with, if that is longer. A client that means exactly this time sets
/// `is_ttl_exact`.
inline constexpr std::uint64_t kTtlMsDefault = 30'000;
/// Maximum time for which one request waits: an hour.
inline constexpr std::uint64_t kWaitMsMax = 3'600'000;
/// Maximum number of owners in the queue of one lock.
inline constexpr std::size_t kQueueMax = 1'000;
/// Maximum number of locks in a List, a Sweep or a Revoke.
inline constexpr std::size_t kPageMax = 1'000;
/// Maximum number of locks in a Commit.
inline constexpr std::size_t kStepsMax = 100;

/// For the metrics: a request that takes, renews or releases a lock, or runs a script; a read; and
/// a request that may wait for a lock or for a new holder.
inline constexpr metrics::Operation kChangeOperation{"lock", metrics::Operation::Type::kChange};
inline constexpr metrics::Operation kReadOperation{"lock_read"};
inline constexpr metrics::Operation kWaitOperation{"lock_wait", metrics::Operation::Type::kWait};

// --- Requests of clients -------------------------------------------------------------------------

/// Takes the lock if it is free. Otherwise joins the queue, unless `wait_ms` is 0. If the owner
/// holds the lock already, the request acts as a renewal. If the owner is in the queue already, it
/// keeps its place.
struct Take {
  std::string name;
  std::string owner;
  std::uint64_t ttl_ms = 0;
  std::uint64_t wait_ms = 0;
  std::string text{};
  /// See kTtlMsDefault.
  bool is_ttl_exact = false;
  /// Counts the owner's waiting requests from 1, or is 0. The one with the highest count replaces
  /// the others, so Abandon can undo it. A counted request is answered after half of `wait_ms`, and
  /// keeps the place for the rest, so that a client never has to close one while it still waits.
  std::uint64_t poll = 0;
};

/// Extends the lock so that it lasts at least `ttl_ms` from now. Never moves the expiry earlier,
/// because an old Renew may arrive late.
struct Renew {
  std::string name;
  std::string owner;
  std::uint64_t number = 0;
  std::uint64_t ttl_ms = 0;
  /// See kTtlMsDefault.
  bool is_ttl_exact = false;
};

struct Release {
  std::string name;
  std::string owner;
  std::uint64_t number = 0;
};

/// Removes the owner from the queue. Refused if the owner has become the holder.
struct Leave {
  std::string name;
  std::string owner;
  /// Log index of the Take to cancel. If the owner has sent a later Take, it stays in the queue. An
  /// index of 0 removes the owner unconditionally.
  std::uint64_t take_index = 0;
};

/// Undoes a Take whose client disconnected before it got an answer. Removes the owner from the
/// queue, or releases the lock. Does nothing if the owner has sent another request since
/// `take_index`, because the owner may then know that it holds the lock.
struct Abandon {
  std::string name;
  std::string owner;
  std::uint64_t take_index = 0;
};

/// The part of a Commit that concerns one lock.
struct Step {
  enum class Action : std::uint8_t { kKeep, kPut, kRemove };
  std::string name;
  /// The lock's expected fencing number and expiry time. The Commit is refused if they differ.
  std::uint64_t number = 0;
  std::uint64_t expires_us = 0;
  Action action = Action::kKeep;
  /// The new owner and time to live, used only with kPut. A `ttl_ms` of 0 means no expiry.
  std::string owner{};
  std::uint64_t ttl_ms = 0;
};

/// Carries out all steps atomically. Does nothing if one of the locks has changed since it was
/// read. Created by Draft::commit().
struct Commit {
  std::vector<Step> steps;
};

struct Show {
  std::string name;
};

/// Lists the held locks whose names start with `prefix` and sort after `after`.
struct List {
  std::string prefix;
  std::string after;
  std::uint64_t limit = kPageMax;
};

// --- Requests that only the cluster itself makes -------------------------------------------------

/// Removes expired holders and waiters from the locks in `names`. Also deletes the record of each
/// free lock that was released at or before `released_us`.
struct Sweep {
  std::vector<std::string> names;
  std::uint64_t released_us = 0;
};

/// Advances the fencing number past all numbers that lost members may have issued. Written by a
/// recovery or a restore up to log format 10.
struct Resume {};

/// Empties the queues of these locks, and prevents their holders from renewing. Written by a
/// recovery, after the Raise.
struct Revoke {
  std::vector<std::string> names;
};

/// Raises the fencing number to the entry's clock. Unlike a Resume, which it replaces from log
/// format 11 on, it can be repeated: `ticketd keep` sends an entry again if the reply was lost.
struct Raise {};

/// The position of a type in this list is its code in the log, so add new types at the end.
using Request = std::variant<Take, Renew, Release, Leave, Abandon, Commit, Show, List, Sweep,
                             Resume, Revoke, Raise>;

/// Returns true if the request can change a lock, so that it needs a log entry.
inline bool is_change(const Request& request) {
  if (const auto* commit = std::get_if<Commit>(&request)) {
    return std::ranges::any_of(commit->steps,
                               [](const Step& step) { return step.action != Step::Action::kKeep; });
  }
  return !std::holds_alternative<Show>(request) && !std::holds_alternative<List>(request);
}

// --- Outcomes ------------------------------------------------------------------------------------

/// A lock as clients see it. If it is free, all fields except the name are 0 or empty.
struct View {
  std::string name;
  /// The holder's fencing number.
  std::uint64_t number = 0;
  std::string owner{};
  std::string text{};
  /// The leader's wall clock when the holder got the lock, in milliseconds since 1970.
  std::uint64_t since_ms = 0;
  /// Replicated time at which the lock expires. 0 if it never does.
  std::uint64_t expires_us = 0;
  /// Number of owners in the queue.
  std::uint64_t waiting = 0;

  bool is_held() const { return number != 0; }
  /// Returns the time from `now_us` (replicated time) until the lock expires. The lock must have an
  /// expiry time.
  std::uint64_t remaining_ms(std::uint64_t now_us) const {
    return expires_us > now_us ? (expires_us - now_us) / 1'000 : 0;
  }
  bool operator==(const View&) const = default;
};

enum class Verdict : std::uint8_t {
  kDone,
  /// The lock is not in the state that the request needs. Nothing was changed.
  kRefused,
  /// The owner is in the queue. Locks::take() waits, so its callers never see this verdict.
  kQueued,
  /// The queue has kQueueMax owners already.
  kQueueFull,
};

struct Outcome {
  Verdict verdict = Verdict::kDone;
  /// The locks named in the request, in their resulting state. For a List, one page of locks.
  std::vector<View> locks{};
  /// True if more locks follow this page.
  bool more = false;
  /// The log index and the replicated time at which the request was evaluated.
  std::uint64_t index = 0;
  std::uint64_t time_us = 0;
};

using Answer = services::Answer<Outcome>;
using Done = std::function<void(Answer)>;

}  // namespace ticketd::lock
