// Startup with a --cluster list: the node founds a cluster with the other listed nodes, or joins
// their existing cluster.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/transport.h"
#include "replica/members/callers.h"
#include "replica/members/founding.h"
#include "server/join/admission.h"
#include "server/security/peer_security.h"
#include "store/lmdb_disk.h"

namespace ticketd::server {

/// Returns the index of this node's advertised address in the --cluster list. Returns nullopt if
/// the address is not listed, or if the options do not set it.
std::optional<std::size_t> own_list_index(const NodeOptions& options);

/// Founds or joins a cluster with the nodes on the --cluster list. Use only on the event loop's
/// thread.
class ListEntry {
 public:
  /// The node's addresses, and the members that admitted it.
  struct Entered {
    raft::Addresses addresses;
    std::vector<net::Peer> members{};
  };

  /// `process` is the random id that this process reports to probes. `waits` is called with the
  /// reason for waiting whenever that changes, and with an empty string when the wait is over.
  /// `take_permission` returns true if `ticketd found` has asked since its previous call.
  ListEntry(const NodeOptions& options, const PeerSecurity& security, std::uint64_t process,
            replica::Callers& callers, RunBlocking run_blocking,
            std::function<void(const std::string&)> waits, std::function<bool()> take_permission);

  /// Founds or joins a cluster, and returns once the membership is stored on the disk.
  Result<Entered> enter(store::LmdbDisk& disk, const raft::Addresses& listening);
  /// Call this if the node is already a member. Returns the address on the list that leads to this
  /// node or, if there is none, the node's previous address. A node without a usable previous
  /// address calls `must_wait`, and waits until it finds itself.
  std::string find_again(const store::Opened& opened, const std::function<void()>& must_wait);

 private:
  using Clock = std::chrono::steady_clock;

  /// Probes all addresses in `list`. Pauses briefly beforehand, except on the first call.
  std::vector<replica::ProbeResult> probe(const std::vector<std::string>& list);
  /// Probes the list until the node can found or join a cluster. Fails if the list is wrong.
  Result<replica::Verdict> next_step();
  /// For a --cluster list with a single address: returns true once that address is known to lead
  /// only to this node. This takes several probes, because DNS or a load balancer may alternate
  /// between nodes. Sets `result.shared` if a different node has ever answered at the address.
  bool is_settled(replica::ProbeResult& result);
  void wait_for(const std::string& reason);
  /// Returns nullopt if the node cannot join now.
  std::optional<net::JoinReply> ask(const replica::Verdict& verdict,
                                    const raft::Addresses& addresses);

  const NodeOptions& options_;
  const PeerSecurity& security_;
  replica::ListedNode node_;
  replica::Callers& callers_;
  const RunBlocking run_blocking_;
  const std::function<void(const std::string&)> waits_;
  const std::function<bool()> take_permission_;
  std::string reason_;
  Clock::time_point logged_at_;
  /// The time at which probes first showed that two listed addresses lead to the same node.
  std::optional<Clock::time_point> wrong_since_;
  /// Start of the period in which probes have found no other node at our address. Used only if the
  /// list has a single address (see is_settled()).
  std::optional<Clock::time_point> alone_since_;
  bool saw_other_node_ = false;
  bool has_probed_ = false;
};

}  // namespace ticketd::server
