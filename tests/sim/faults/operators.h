// Simulated operators, who add, remove, move, replace and upgrade nodes and transfer leadership.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "net/wire/call.h"
#include "raft/configuration.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

class Operators {
 public:
  explicit Operators(Simulation& simulation);

  void begin();
  /// Asks the cluster to admit a node with an empty disk, retries until the node is admitted, and
  /// starts it.
  void join(Process& joiner, bool replace, bool learner = false);
  /// Decides whether the next node joins as a permanent learner. Most runs have no such nodes.
  bool draw_learner();
  /// Returns true if the node is a permanent learner in the newest committed configuration.
  bool stays_learner(raft::NodeId node) const;
  /// Returns true if an operator asked to promote this permanent learner.
  bool was_promoted(raft::MemberId member) const { return promoted_.contains(member); }
  /// Starts the process from its disk, or resumes joining if it was not admitted yet.
  void restart(Process& process);
  /// Call this when the member has lost its disk, including all data that it acknowledged.
  void mark_lost(raft::MemberId member) { lost_.insert(member); }
  /// A member whose state table is damaged counts as lost too.
  bool is_lost(raft::MemberId member) const;
  /// Call this if the member's faults will never end. The member then counts as lost.
  void mark_unavailable(raft::MemberId member) { unavailable_.insert(member); }
  /// Chooses the release that a stopped process runs next.
  void choose_release(Process& process);
  /// Upgrades a process whose release cannot read the cluster's log format. Only a process that was
  /// downgraded may get into this state.
  void upgrade_outdated(Process& process);
  /// Asks the process `asked` to remove `victim`. With `of_any_incarnation`, the request names only
  /// the node id, so it removes the node even if the node has rejoined in the meantime.
  void request_removal(Process& asked, raft::MemberId victim, bool of_any_incarnation);
  /// Returns true if a removal was requested recently, so that it may still be applied.
  bool is_removing() const;
  /// Returns true if the node cannot join because a member already has the same id, and the node
  /// does not ask to replace that member.
  bool is_permanently_refused(const Process& joiner) const;
  /// Returns true if the cluster can afford to lose this member's disk: in every configuration that
  /// any node may use, a majority of the voters would still have their disks.
  bool can_lose(raft::MemberId member) const;

 private:
  void act();
  void request_join(std::uint32_t joiner, std::string contact);
  void admitted(Process& joiner, const net::JoinReply& reply);
  void join_refused(Process& joiner);
  void retry_later(std::uint32_t joiner, std::string contact);
  void add_node();
  void remove_node();
  bool all_reachable() const;
  void move_node();
  void transfer();
  void promote();
  void upgrade();
  Process* contact_at(const std::string& address);
  bool may_be_removed(raft::NodeId node) const;
  bool enough_live(const raft::Configuration& configuration, raft::MemberId also_lost) const;

  Simulation& simulation_;
  Random& random_;
  Random learners_random_;
  const bool has_learners_;
  std::set<raft::MemberId> promoted_;
  std::set<raft::MemberId> lost_;
  std::set<raft::MemberId> unavailable_;
  /// Processes that the cluster has refused at least once.
  std::set<std::uint32_t> refused_;
  /// When each node's removal was last requested. A delayed request may remove the node even after
  /// it has rejoined.
  std::map<raft::NodeId, Micros> removal_requested_at_;
  std::uint64_t next_node_ = 100;
};

}  // namespace ticketd::sim
