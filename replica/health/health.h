// Watches the machine of this member, so that its troubles do not hold up the cluster.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "net/wire/status.h"
#include "replica/applier.h"
#include "replica/context.h"
#include "replica/health/backoff.h"
#include "replica/health/clocks.h"
#include "replica/health/disk_watch.h"
#include "replica/health/link_trial.h"
#include "replica/health/links.h"
#include "replica/health/ranking.h"
#include "replica/health/starvation.h"
#include "replica/members/peers.h"

namespace ticketd::replica {

/// A follower in trouble holds up nobody, because the others form a majority. So one rule is
/// enough: a leader hands over to a voter that would do much better. If there is none, it stays.
/// Afterwards it *rests*: other voters are preferred, and further handovers may have to wait.
/// Slow saves are left to the Raft core (raft::DiskLag), and a slow network to LinkTrial.
/// Owned by a Replica. Use only on the event loop's thread.
class Health {
 public:
  /// `report` sends this member's status to the others.
  Health(const Context& context, const Peers& peers, const Applier& applier,
         std::function<void()> report);

  /// Call this at next_deadline(), and before each tick of the Raft core.
  void expire(raft::Time now);
  std::optional<raft::Time> next_deadline() const;
  /// Call this before each report to the members. `due` is the time for which it was planned.
  void measure(raft::Time due);
  void describe(net::MemberStatus& status) const;
  /// Call this with each report that this member sends.
  void sent(const net::MemberStatus& status);
  void reported(raft::MemberId member, const net::MemberStatus& status);
  /// Call this when the leader, the term or this member's role has changed.
  void leader_changed();

  DiskWatch& disk() { return disk_; }
  Links& links() { return links_; }
  LinkTrial& trial() { return trial_; }
  const LinkTrial& trial() const { return trial_; }
  const Clocks& clocks() const { return clocks_; }
  /// Aborts if this object or one of its parts is inconsistent. measure() calls it too.
  void check_invariants() const;
  bool holds_nothing() const { return disk_.holds_nothing(); }

 private:
  const net::MemberStatus* last_report(raft::MemberId member) const;
  void rank_voters();
  raft::Micros reach() const;
  bool has(net::Trouble trouble, raft::Time now) const;
  bool must_wait(net::Trouble trouble, raft::Time now) const;
  std::optional<raft::MemberId> better_voter(net::Trouble trouble, raft::Time now) const;
  void hand_over(net::Trouble trouble, raft::MemberId successor, raft::Time now);
  void log_why_it_stays(raft::Time now);
  void rest(net::Trouble trouble, raft::Time now);

  const Context& context_;
  const Peers& peers_;
  DiskWatch disk_;
  Clocks clocks_;
  Starvation starvation_;
  Links links_;
  const std::function<void()> report_;
  LinkTrial trial_;
  net::MemberStatus sent_;
  Ranking ranking_{std::vector<Voter>()};
  /// When this leader hands over if it stays far from a majority.
  std::optional<raft::Time> too_far_at_;
  /// A lost contact is often a single stall, so the rest after it is shorter.
  Backoff rest_, short_rest_;
  /// Never kNone while a rest lasts, or the other voters would not hear of the rest.
  net::Trouble rests_after_ = net::Trouble::kNone;
  /// Unlike a rest, the pause after a handover does not grow, because requests may be waiting.
  raft::Time pause_ends_at_;
  /// True from the start of a handover until another member leads.
  bool awaits_successor_ = false;
  /// Follows raft::Node::deposed_in(), so that each loss of leadership begins one rest.
  raft::Term deposed_in_;
  /// The last line of log_why_it_stays(), which is not repeated.
  std::string logged_stay_;
};

}  // namespace ticketd::replica
