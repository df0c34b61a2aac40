// Stops a cluster that has met another one, which may have issued the same numbers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/transport.h"
#include "replica/context.h"
#include "replica/members/probes.h"
#include "replica/members/search.h"
#include "services/fence/state_machine.h"
#include "services/marks.h"

namespace ticketd::replica {

/// Collects the marks of other clusters, and applies the rule in services/marks.h. A mark is *seen*
/// in a handshake or a probe, and *accepted* by an entry of `recover`, `restore` or `keep`. Members
/// share both in their reports, take the maximum, and store it in the file `fence`. So the order of
/// events makes no difference, and only an operator ends a fence. See docs/internals/members.md.
///
/// Owned by Peers. Use only on the event loop's thread.
class Fence {
 public:
  Fence(const Context& context, const Peers& peers);

  /// Call this once, before the first entry is applied. `log` ends with the unapplied entries.
  void start(const raft::Restored& log, const services::StateMachines& machines);
  /// Call this when an entry of fence::StateMachine or a snapshot has changed the state.
  void read_decisions();

  /// Call this when a member of another cluster has dialed this node, or has refused it. Returns
  /// true if that cluster has the same origin. Other clusters count only if this node probes them,
  /// so that a stranger cannot stop this one.
  bool met(std::uint64_t cluster_id, const std::string& address, const net::Introduction& theirs);
  void refused(const net::Peer& peer, const net::Refused& refused);
  /// Call this after the MemberBook has got the report.
  void reported(raft::MemberId member, const net::MemberStatus& status);
  /// Call this before each periodic report.
  void tick();
  /// Call this in each turn, unless is_at_rest() and no tick is due. Returns true if the members
  /// need a report now.
  bool advance();
  bool is_at_rest() const { return search_.is_open() && !search_.is_searching() && !has_news_; }

  fence::Stop stop() const { return stop_; }
  /// Returns true while requests must wait, because another cluster may still be found.
  bool delays_requests() const { return !search_.is_open() && stop_ != fence::Stop::kEverything; }
  /// Returns false if the candidate may not know of this node's fence yet. So once a majority is
  /// fenced, every later leader is too.
  bool may_vote_for(raft::MemberId candidate) const;
  /// Returns a message for clients and operators. Requires that something is stopped.
  std::string why_fenced() const;
  net::Introduction introduction() const;
  /// Returns Probed::related for a member of that cluster.
  std::vector<std::string> related_for(std::uint64_t prober) const;
  net::FenceReport report() const;
  void check_invariants() const;

 private:
  fence::Mark mark() const;
  std::vector<std::string> listed_addresses() const;
  bool probe(raft::Time since);
  void share_old_addresses();
  void probed(const std::string& address, const net::Probed& answer);
  void see(std::uint64_t cluster_id, const std::string& address, const net::Introduction& theirs);
  void note(const fence::OtherCluster& news);
  fence::OtherCluster known(std::uint64_t cluster_id) const;
  void accept(const fence::Decisions& decisions);
  void follow_stop();
  void store();
  fence::Stop stored_stop() const;

  const Context& context_;
  const Peers& peers_;
  Probes probes_;
  Search search_;
  /// The last change in the log at the start. It may have been acknowledged to a client, although
  /// this node cannot apply it without a leader.
  fence::Mark logged_;
  fence::Decisions decisions_;
  /// At most kOthersMax clusters, with different ids. A mark in here never decreases.
  std::vector<fence::OtherCluster> others_;
  /// Equal to fence::stop_for(others_).
  fence::Stop stop_ = fence::Stop::kNothing;
  /// See store::FenceFile.
  bool was_replaced_ = false;
  /// When this node last heard from each of `others_` itself.
  std::map<std::uint64_t, raft::Time> met_at_;
  /// Addresses at which related clusters have met further ones.
  std::set<std::string> rumors_;
  /// ReplicaOptions::old_addresses, until the state has all of them.
  std::vector<std::string> unshared_;
  raft::Time next_sharing_;

  /// The value of `others_` in the file.
  std::vector<fence::OtherCluster> stored_;
  bool needs_storing_ = false;
  bool is_storing_ = false;
  bool has_news_ = false;
};

}  // namespace ticketd::replica
