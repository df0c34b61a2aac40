// Decides whether a node that was started with a --cluster list joins an existing cluster,
// bootstraps a new one, or waits. Depends only on the answers of the nodes on the list.
// docs/internals/raft.md explains why nodes with the same list never end up with two working
// clusters.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "net/wire/call.h"
#include "net/wire/handshake.h"
#include "raft/node.h"

namespace ticketd::replica {

/// Result of probing one address of the list.
struct ProbeResult {
  /// Unset if no node answers at the address.
  std::optional<net::Probed> answer;
  /// Short reason why there is no answer.
  std::string silence{};
  /// If the address seems to lead to more than one node, a short reason. Otherwise empty.
  std::string shared{};
};

/// What a node knows about itself.
struct ListedNode {
  /// The answer that this node gives to probes. `self.founders` holds the --cluster list.
  net::Probed self;
  /// Position of this node on the list, counted from 0, if set by an option.
  std::optional<std::size_t> place{};
  /// True if the node's cluster was bootstrapped with a different list.
  bool has_new_list = false;
  /// True if the node may bootstrap a new cluster.
  bool may_found = true;
  /// True if the node has recently heard from the leader of its cluster.
  bool has_leader_contact = false;
};

struct Verdict {
  enum class Act : std::uint8_t {
    kWait,
    /// The list is invalid, because two of its addresses lead to the same node. This may be
    /// temporary, for instance because of a DNS error.
    kRefuse,
    /// Bootstrap a new cluster. It accepts no requests until all initial members have joined
    /// (docs/internals/raft.md).
    kFound,
    /// Join the cluster that `contacts` belong to.
    kJoin,
    /// Delete this node's data, whose cluster has never accepted requests, and start over.
    kForget,
  };
  Act act = Act::kWait;
  /// For kWait and kRefuse: what the node is waiting for, or what is wrong.
  std::string reason{};
  /// For kFound and kJoin: position of this node on the list, counted from 0.
  std::size_t place = 0;
  std::vector<std::string> contacts{};
  /// For kJoin: the member that has answered at each of the contacts.
  std::vector<raft::MemberId> answering{};
};

/// Returns the node's position on the list, counted from 0, or nullopt if no probe has reached the
/// node. `results` must contain a ProbeResult for each address, in the order of the list.
std::optional<std::size_t> place_on_list(const ListedNode& node,
                                         const std::vector<ProbeResult>& results);
/// Returns what the node must do now. Requires the same `results` as place_on_list().
Verdict decide_by_list(const ListedNode& node, const std::vector<ProbeResult>& results);

/// Returns the state of a member's cluster, judging only by the member's own disk. `newest` is the
/// newest configuration in the member's log. `joined_early` is true if the member bootstrapped the
/// cluster, or joined before all initial members had become voters.
net::Probed::State state_of(const raft::Configuration& newest, raft::MemberId self,
                            bool joined_early);

/// The identity with which a node on the list asks to join.
struct Applicant {
  raft::NodeId node;
  /// True if the node replaces a member that has lost its disk.
  bool replace = false;
  /// True if the replaced member was a permanent learner.
  bool learner = false;
};
/// Returns nullopt while the member with this address answers at another one: either names are
/// outdated, or the leader has yet to store that the member has moved. Also while two silent
/// members have the same address.
std::optional<Applicant> applicant(const raft::Configuration& members, const std::string& address,
                                   const Verdict& verdict);

/// Returns the reason why the leader must refuse this join: either the cluster is not open yet, or
/// the member that the node would replace is alive. Returns an empty string if the node may join.
std::string obstacle_to_joining(const raft::Node& leader, raft::Time now,
                                const net::JoinCall& call);

/// Returns a message that explains why the cluster does not issue numbers yet. Returns an empty
/// string if the cluster is open for requests.
std::string why_closed(const raft::Configuration& configuration,
                       const std::function<bool(raft::MemberId)>& is_present);

}  // namespace ticketd::replica
