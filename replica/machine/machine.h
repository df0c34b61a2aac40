// Watches the machine of this member, so that its troubles do not hold up the cluster.
#pragma once

#include <optional>

#include "net/wire/status.h"
#include "replica/applier.h"
#include "replica/context.h"
#include "replica/machine/clocks.h"
#include "replica/machine/disk_watch.h"
#include "replica/machine/starvation.h"
#include "replica/members/peers.h"

namespace ticketd::replica {

/// A follower in trouble holds up nobody, because the others form a majority. So one rule is
/// enough: a leader in trouble hands over to a voter that has none. If all have trouble, it stays.
/// Slow saves are the Raft core's part (raft::DiskLag). Owned by a Replica. Use only on the event
/// loop's thread.
class Machine {
 public:
  Machine(const Context& context, const Peers& peers, const Applier& applier)
      : context_(context), peers_(peers), disk_(context, applier), clocks_(context) {}

  /// Call this at every alarm, before the Raft core's.
  void expire(raft::Time now);
  /// Call this before each report to the members. `due` is the time for which it was planned.
  void measure(raft::Time due);
  void describe(net::MemberStatus& status) const;

  DiskWatch& disk() { return disk_; }
  Clocks& clocks() { return clocks_; }
  const Clocks& clocks() const { return clocks_; }
  bool holds_nothing() const { return disk_.holds_nothing(); }

 private:
  const char* trouble(raft::Time now) const;
  std::optional<raft::MemberId> untroubled_voter(raft::Time now) const;

  const Context& context_;
  const Peers& peers_;
  DiskWatch disk_;
  Clocks clocks_;
  Starvation starvation_;
  raft::Time next_handover_;
};

}  // namespace ticketd::replica
