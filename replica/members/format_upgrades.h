// Activates new log formats.
#pragma once

#include <string>

#include "net/transport.h"
#include "replica/context.h"
#include "replica/leader_calls.h"
#include "replica/members/peers.h"
#include "replica/waits.h"

namespace ticketd::replica {

/// A new log format is activated by a configuration entry, once every member can read it. Until
/// then, members can be downgraded. A member that is downgraded just before the activation receives
/// no more entries, and the others log a warning.
///
/// A format that is older than the last release's is never written. The leader leaves it at once,
/// without waiting for absent members, because any program that can connect reads the new one.
///
/// Owned by a Replica. Use only on the event loop's thread.
class FormatUpgrades {
 public:
  FormatUpgrades(const Context& context, const Peers& peers, const LeaderCalls& leader,
                 Waits& waits)
      : context_(context),
        peers_(peers),
        leader_(leader),
        waits_(waits),
        common_since_(context.began) {}

  void answer(const net::UpgradeCall& call, const net::Responder& respond);
  /// Returns true if the data has a format that this release only reads.
  bool has_unwritten_format() const;
  /// Meanwhile, call this in each turn of a leader that is ready. Returns true while requests must
  /// wait, because the leader is activating the oldest format that it writes.
  bool leave_unwritten_format();
  /// Returns why the leader cannot write commands yet, or an empty string if it can.
  std::string why_unwritable() const;
  /// Call this a few times a second.
  void follow();
  /// Call this before Peers::reported().
  void warn_of_old_program(raft::MemberId member, const net::MemberStatus& status) const;

 private:
  std::string lack_of_space() const;
  std::string obstacle_to(raft::LogFormat format) const;

  const Context& context_;
  const Peers& peers_;
  const LeaderCalls& leader_;
  Waits& waits_;
  /// The newest log format that all members can read, and the time when this node learned of it.
  raft::LogFormat common_format_ = raft::kOldestLogFormat;
  raft::Time common_since_;
};

}  // namespace ticketd::replica
