// The replicated state of the lock service. encoding.cpp has the formats.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/lock/request.h"

namespace ticketd::lock {

/// The key of a lock's record is this prefix followed by the lock's name.
inline constexpr std::string_view kLockPrefix = "l";
/// Key of the record that stores the last fencing number issued for any lock.
inline constexpr std::string_view kNumberKey = "n";
/// Number of past releases that a lock remembers, so that it can recognize a retried Release.
inline constexpr std::size_t kReleasesKept = 16;

struct Holder {
  std::string owner;
  std::string text;
  std::uint64_t number = 0;
  std::uint64_t since_ms = 0;
  /// 0 if the lock never expires.
  std::uint64_t expires_us = 0;
  /// If the holder got the lock from the queue and only one request can tell it so, this is the log
  /// index of that Take. Otherwise 0. Abandon can release the lock only if it names this index.
  std::uint64_t only_take = 0;
  /// True if the holder got the lock before a recovery. Its fencing number must never be confirmed
  /// again, because a lost log entry may have given the lock to a different owner.
  bool is_revoked = false;
  /// The longest time that the holder has taken the lock with. 0 unless it exceeds kTtlMsDefault.
  std::uint64_t ttl_ms = 0;
};

struct Waiter {
  std::string owner;
  std::string text;
  std::uint64_t ttl_ms = 0;
  /// The waiter is dropped at this replicated time, even if its member never sends a Leave.
  std::uint64_t until_us = 0;
  /// The log index of the owner's latest Take.
  std::uint64_t take_index = 0;
  /// True if that Take has not replaced all others, so that Abandon must not undo it.
  bool has_repeated = false;
  /// The Take::poll of that Take.
  std::uint64_t poll = 0;
};

/// A past release, remembered so that a retry of the Release gets the same answer.
struct Released {
  std::uint64_t number = 0;
  std::uint64_t owner_hash = 0;

  bool operator==(const Released&) const = default;
};

/// The record of a lock. Exists while the lock has a holder or remembers a release.
struct Lock {
  std::optional<Holder> holder;
  /// The owners that wait for the lock. Always empty if the lock is free.
  std::vector<Waiter> queue;
  /// The oldest release is first.
  std::vector<Released> releases;
  /// Replicated time of the last release.
  std::uint64_t released_us = 0;
};

inline std::string key_of(std::string_view name) { return std::string(kLockPrefix).append(name); }

inline View view_of(std::string name, const Lock& lock) {
  if (!lock.holder) return {std::move(name)};
  const Holder& holder = *lock.holder;
  return {std::move(name), holder.number,     holder.owner,     holder.text,
          holder.since_ms, holder.expires_us, lock.queue.size()};
}

}  // namespace ticketd::lock
