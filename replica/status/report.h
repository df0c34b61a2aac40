// The status of a member and of its cluster.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "net/wire/status.h"
#include "replica/context.h"
#include "replica/health/health.h"
#include "replica/leader_calls.h"
#include "replica/members/peers.h"
#include "replica/services.h"
#include "replica/status/cluster_traffic.h"
#include "replica/status/lag_watch.h"
#include "replica/status/space_advice.h"
#include "replica/verifier.h"

namespace ticketd::replica {

/// Gathers the status of this member and of its cluster, counts the cluster's traffic, and logs
/// when space is low or a follower is behind. Owned by a Replica. Use only on the event loop's
/// thread.
class Report {
 public:
  Report(const Context& context, const Peers& peers, const LeaderCalls& leader,
         const Services& services, const Verifier& verifier, Health& health)
      : context_(context),
        peers_(peers),
        leader_(leader),
        services_(services),
        verifier_(verifier),
        health_(health) {}

  net::StatusReply status() const;
  /// Returns the status that this node reports to the other members.
  net::MemberStatus own_status() const;
  /// Returns true if this node does not apply entries as fast as its leader.
  bool is_behind_leader() const;
  /// Returns the recent traffic of the whole cluster.
  const metrics::TrafficHistory& traffic() const { return traffic_.book(); }
  /// Call this after a backup has been made through this node. `time_s` is the Unix time of the
  /// backup, in seconds.
  void note_backup(std::uint64_t time_s) { last_backup_s_ = time_s; }

  /// Sends this node's status to all members, and logs any changes. Call this a few times a second.
  void send();
  /// Updates the traffic statistics, and checks who is behind, if a new second has begun.
  void expire(raft::Time now);
  raft::Time next_deadline() const { return traffic_.next_due(); }

 private:
  net::MemberView view_of(const raft::Member& member,
                          const std::vector<raft::FollowerStatus>& followers) const;
  raft::Index applied_by_leader() const;
  std::string why_behind(const raft::FollowerStatus& follower) const;
  void watch_followers(raft::Time now);
  void watch_space();

  const Context& context_;
  const Peers& peers_;
  const LeaderCalls& leader_;
  const Services& services_;
  const Verifier& verifier_;
  Health& health_;
  ClusterTraffic traffic_;
  SpaceWatch space_watch_;
  /// At the leader: members that were logged as behind.
  std::set<raft::MemberId> behind_;
  std::map<raft::MemberId, LagWatch> follower_lags_;
  LagWatch own_lag_;
  std::uint64_t last_backup_s_ = 0;
};

}  // namespace ticketd::replica
