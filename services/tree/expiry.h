// Detects expired sessions. Used only at the leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <unordered_map>
#include <vector>

#include "raft/types.h"

namespace ticketd::tree {

/// Tracks when each session was last heard from. A client may assume that its session is alive for
/// a full timeout after its last message. (The reply can take a third of the timeout to arrive, and
/// the client waits for two thirds after that.) As a safety margin, a session expires only after
/// 1.25 times its timeout.
///
/// The timeouts do not run while this process is suspended, because messages from clients may be
/// waiting unread.
class Expiry {
 public:
  struct Silent {
    std::uint64_t session = 0;
    std::uint64_t epoch = 0;

    bool operator==(const Silent&) const = default;
  };

  /// Call this when this member begins to lead. Then call keep() for each session.
  void begin(raft::Time now);
  /// Adds a session, or restarts its timeout.
  void keep(raft::Time now, std::uint64_t session, std::uint64_t epoch, std::uint32_t timeout_ms);
  /// Records that the session's last message arrived at time `now - ago`.
  void heard(raft::Time now, std::uint64_t session, raft::Micros ago);
  void drop(std::uint64_t session) { leases_.erase(session); }
  bool knows(std::uint64_t session) const { return leases_.contains(session); }

  /// Returns the sessions that have expired. Call this at least every kStepMax. An expired session
  /// is returned again every kAgain microseconds, until it is removed with drop().
  std::vector<Silent> advance(raft::Time now);

  static constexpr raft::Micros kStepMax = 1'000'000;
  static constexpr raft::Micros kAgain = 1'000'000;

 private:
  struct Lease {
    std::uint64_t epoch = 0;
    /// Maximum time without a message before the session expires.
    raft::Micros timeout = 0;
    raft::Micros heard = 0;
    /// The session's key in due_.
    raft::Micros due = 0;
  };
  /// Returns how long this process has been running, not counting time spent suspended.
  raft::Micros awake(raft::Time now) const;
  void check_at(std::uint64_t session, Lease& lease, raft::Micros at);

  raft::Time last_;
  /// Running time of this process, without suspensions, as of the time `last_`.
  raft::Micros awake_ = 0;
  std::unordered_map<std::uint64_t, Lease> leases_;
  /// The sessions to check, by due time in tenths of a second. Messages from clients do not update
  /// this map. An entry whose key no longer equals the session's Lease::due is stale and is
  /// ignored.
  std::map<raft::Micros, std::vector<std::uint64_t>> due_;
};

}  // namespace ticketd::tree
