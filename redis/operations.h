// The node operations that RAFT.*, CLUSTER and INFO need, beyond those of the ticket service.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/answer.h"
#include "services/leader.h"

namespace ticketd::redis {

struct MemberId {
  std::uint64_t node = 0;
  std::uint64_t incarnation = 0;

  bool operator==(const MemberId&) const = default;
};

struct Member {
  MemberId id;
  bool voter = false;
  /// False if this node cannot reach the member, or has not heard from it for a while.
  bool alive = true;
  /// Addresses as HOST:PORT. `redis` is empty if the member has no Redis port.
  std::string peer;
  std::string redis;
  /// The applied index that the member last reported to this node.
  std::uint64_t applied_index = 0;
};

/// A node's view of itself and its cluster.
struct NodeView {
  std::uint64_t cluster_id = 0;
  std::uint64_t term = 0;
  MemberId self;
  /// The leader, if this node has heard from it within the last election timeout.
  std::optional<MemberId> leader;
  /// Ordered by id.
  std::vector<Member> members;
  /// The fields of RAFT.STATS.
  std::map<std::string, std::string> stats;

  const Member* find(MemberId id) const;
  /// Returns the leader, or null if it is unknown or not a member.
  const Member* leading() const { return leader ? find(*leader) : nullptr; }
};

/// The arguments of RAFT.ADDVOTER and RAFT.REMOVESERVER.
struct MemberChange {
  std::uint64_t node = 0;
  /// If not empty, the request fails unless the member has this peer address: HOST:PORT, or
  /// :PORT for any host.
  std::string address;
  /// If not 0, the request fails unless the current configuration has this log index.
  std::uint64_t previous_index = 0;
};

struct Outcome {
  /// Unset if the operation was carried out. After kUnknown, it may have been.
  std::optional<services::Reason> failure;
  /// One line for the user, about the failure.
  std::string message;
};

/// Operations on the node and its cluster. Use only on the event loop's thread. Each callback is
/// called exactly once, even during shutdown. It may be called before the function returns, and is
/// called within about two request timeouts.
class Operations {
 public:
  using Done = std::function<void(Outcome)>;
  virtual ~Operations() = default;

  virtual NodeView view() = 0;
  /// Returns true if this node has the sequence in memory. Never waits for the disk, so a sequence
  /// may exist although the result is false.
  virtual bool has_cached_sequence(std::string_view name) = 0;
  /// Calls `done` with the leader as soon as one is known, or with NoLeader after about an election
  /// timeout.
  virtual void find_leader(std::function<void(services::Leader)> done) = 0;
  /// Waits until the learner is a voter. Requires that this node leads.
  virtual void add_voter(MemberChange call, Done done) = 0;
  virtual void remove_server(MemberChange call, Done done) = 0;
  /// Makes a snapshot of the state that this node has applied. Works on every node. Returns
  /// kRefused if the newest snapshot already contains that state.
  virtual void make_snapshot(Done done) = 0;
};

}  // namespace ticketd::redis
