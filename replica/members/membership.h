// Changes of the cluster: its members and its leader.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "net/transport.h"
#include "replica/context.h"
#include "replica/leader_calls.h"
#include "replica/members/peers.h"
#include "replica/waits.h"

namespace ticketd::replica {

/// Changes the cluster at the request of operators, joiners and members: nodes join, leave and are
/// promoted, and leadership is handed over. Also tracks how this node itself joins and leaves.
/// Owned by a Replica. Use only on the event loop's thread.
class Membership {
 public:
  Membership(const Context& context, Peers& peers, const LeaderCalls& leader, Waits& waits)
      : context_(context), peers_(peers), leader_(leader), waits_(waits) {}

  // --- Calls on the peer port --------------------------------------------------------------------
  void answer(const net::MembersCall& call, net::Responder respond);
  void answer(const net::JoinCall& call, const net::Responder& respond);
  void answer(const net::RemoveCall& call, const net::Responder& respond);
  void answer(const net::TransferCall& call, const net::Responder& respond);
  void answer(const net::LeaveCall& call, const net::Responder& respond);

  // --- From other front ends, at the leader ------------------------------------------------------
  /// Answers once the learner with that node id has become a voter. The leader promotes it when it
  /// has caught up. Refused if no node is joining from that peer address.
  void await_voter(raft::NodeId node, const std::string& address, net::Responder respond);
  /// Handles a net::RemoveCall. Refuses it if `address` is set and differs from the member's peer
  /// address. Also refuses it if `expected` is outdated (see outdated()).
  void remove_server(raft::NodeId node, const std::string& address, raft::Index expected,
                     const net::Responder& respond);
  /// Returns an error if the newest configuration is not the one at `expected`. If `expected` is 0,
  /// any configuration is accepted.
  std::optional<net::ErrorReply> outdated(raft::Index expected) const;

  // --- This node ---------------------------------------------------------------------------------
  /// Returns true if this node is a voter, or a permanent learner that has caught up since it
  /// started.
  bool has_joined() const { return voting_ || learning_; }
  /// Describes what a joining node is waiting for.
  std::string progress() const;
  /// Asks the leader to promote this node if it is a permanent learner.
  void ask_to_vote() const;
  /// Returns true if this node was asked to leave, so that its removal is expected.
  bool leaving() const { return context_.now() < leaving_until_; }
  /// Call this when the Raft core's standing has changed, and after each turn until has_joined().
  /// Ends the replica if the cluster has removed this node.
  void follow();

 private:
  bool keeps_up_as_learner() const;
  void begin_removal(const raft::Member& member, raft::Index expected,
                     const net::Responder& respond);
  void remove(raft::MemberId member, raft::Index expected, const net::Responder& respond);
  bool heard_majority_since(const raft::Configuration& next, raft::Time since) const;
  void hand_over_before_removal(const net::Responder& respond);

  const Context& context_;
  Peers& peers_;
  const LeaderCalls& leader_;
  Waits& waits_;
  bool voting_ = false;
  bool learning_ = false;
  raft::Time leaving_until_;
};

}  // namespace ticketd::replica
