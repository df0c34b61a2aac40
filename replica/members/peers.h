// Keeps track of the other members of the cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "net/transport.h"
#include "replica/context.h"
#include "replica/members/fence.h"
#include "replica/members/member_book.h"

namespace ticketd::replica {

/// Knows the members' addresses, which of them are running, and which one leads. Keeps the
/// transport's list of peers up to date, and asks other members for missing addresses. Owned by a
/// Replica. Use only on the event loop's thread.
class Peers {
 public:
  explicit Peers(const Context& context);

  // --- Events from the transport -----------------------------------------------------------------
  /// Accepts or refuses a handshake. Ends the replica if the caller's cluster shows that this node
  /// must not continue.
  std::optional<net::Refused> check_hello(const net::Hello& hello);
  void refused(raft::MemberId peer, const net::Refused& refused);
  void reported(raft::MemberId member, const net::MemberStatus& status);
  void receiving(raft::MemberId peer) { book_.receiving(peer, context_.now()); }
  void unreachable(raft::MemberId peer) { book_.unreachable(peer); }

  // --- Notifications from the replica ------------------------------------------------------------
  /// Updates the handshake that the transport sends on new connections.
  void introduce();
  /// Call this when ReplicaOptions::addresses has changed.
  void own_addresses_changed();
  /// Call this when the newest or the committed configuration has changed.
  void configured();
  /// Interval at which members report to each other.
  raft::Micros report_interval() const { return 5 * context_.options.raft.heartbeat_interval; }
  /// Call this every report_interval(). Updates the addresses of members that moved, and searches
  /// for a leader.
  void probe_all();

  // --- Reports from other nodes ------------------------------------------------------------------
  void told_of(const std::vector<net::Peer>& peers);
  Fence& fence() { return fence_; }
  const Fence& fence() const { return fence_; }

  // --- The leader --------------------------------------------------------------------------------
  /// Returns the leader if it is another member, and has been heard from within an election
  /// timeout.
  std::optional<raft::Member> other_leader() const;
  /// Like other_leader(), but returns this member if it is the leader.
  std::optional<raft::MemberId> leader() const;
  /// Returns the number of microseconds since this member last led or heard from a leader of any
  /// term. Returns 0 at the leader, and nullopt if there was no leader since this member started.
  std::optional<raft::Micros> last_contact() const;
  /// Sends the call to the leader once, if the leader is another member. Otherwise returns false
  /// and does not call `done`.
  bool call_leader(net::Call call, raft::Micros timeout,
                   std::function<void(net::CallResult)> done) const;
  /// Returns why leaders cannot connect to this node, as reported by other members. Empty if no
  /// problem was reported.
  const std::string& why_unreachable() const { return unreachable_; }

  // --- Each member -------------------------------------------------------------------------------
  /// Returns true if the member seems to be running.
  bool is_present(raft::MemberId member) const;
  /// Returns the number of microseconds since the member last reported or, if it has not reported
  /// yet, since this node started.
  raft::Micros silent_for(raft::MemberId member) const;
  const MemberBook& book() const { return book_; }
  /// Updates the addresses of a joiner, which may have moved since it was admitted.
  void admitted(raft::MemberId member, const raft::Addresses& addresses) {
    book_.note_advertised(member, addresses, context_.node.configuration().index);
  }

 private:
  std::vector<net::Peer> all() const;
  void connect() { context_.transport.set_peers(all()); }
  void warn_of_other_durability(raft::MemberId member, const net::MemberStatus& status) const;
  void update_moved_addresses();
  void ask_for_members();
  void receive(const net::StatusReply& status);
  void learn_about_self(const net::StatusReply& status);
  void take_told(raft::Index committed, const std::vector<net::Peer>& peers);

  const Context& context_;
  MemberBook book_;
  Fence fence_{context_, *this};
  std::string unreachable_;
};

}  // namespace ticketd::replica
