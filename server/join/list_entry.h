// Brings a node with a --cluster list into a cluster: founds one with the other nodes on the list,
// or joins theirs.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/transport.h"
#include "replica/founding.h"
#include "server/join/admission.h"
#include "server/security/peer_security.h"
#include "store/lmdb_disk.h"

namespace ticketd::server {

/// Returns the index of the entry on the list that equals this node's advertised address. Returns
/// nullopt if there is none, or if the options do not set that address.
std::optional<std::size_t> place_said(const NodeOptions& options);

/// Founds or joins a cluster with the nodes on the --cluster list. Use only on the event loop's
/// thread. Blocking work runs through `aside`.
class ListEntry {
 public:
  /// The node's address, and the members that admitted it.
  struct Entered {
    std::string address;
    std::vector<net::Peer> members{};
  };

  /// `process` is the id by which Probes recognize this process. `waits` is called whenever the
  /// reason for waiting changes, and with an empty string when the wait is over.
  ListEntry(const NodeOptions& options, const PeerSecurity& security, std::uint64_t process,
            RunAside aside, std::function<void(const std::string&)> waits);

  /// Returns true if the node on this disk has never been a member of an open cluster, and so must
  /// call enter().
  static bool is_needed(const store::Opened& opened);
  /// Fails if the node could found an unprotected cluster without --open-access. An existing
  /// cluster may be joined even if it is unprotected.
  Status check_protection();
  /// Founds or joins a cluster, and returns once the disk belongs to a member. `addresses` returns
  /// the node's addresses for a given entry.
  Result<Entered> enter(store::LmdbDisk& disk,
                        const std::function<raft::Addresses(const std::string& entry)>& addresses);
  /// Call this if the node is already a member. Returns the address on the list that leads to this
  /// node or, if there is none, the node's previous address.
  std::string find_again(const store::Opened& opened);

 private:
  using Clock = std::chrono::steady_clock;

  /// Probes all addresses of the list. All calls except the first one wait a moment before they
  /// probe.
  std::vector<replica::ProbeResult> probe(const std::vector<std::string>& list);
  /// Probes the list until the node can found or join a cluster. Fails if the list is wrong.
  Result<replica::Verdict> next_step();
  /// Used if the list has only one address. Returns true once the address is known to lead only to
  /// this node. One probe is not enough, because DNS or a load balancer may alternate between
  /// nodes. Sets `result.shared` if a different node has ever answered at the address.
  bool is_settled(replica::ProbeResult& result);
  void wait_for(const std::string& reason);
  Status found(store::LmdbDisk& disk, std::size_t place, const raft::Addresses& addresses);
  /// Returns nullopt if the node cannot join now.
  std::optional<net::JoinReply> ask(const replica::Verdict& verdict,
                                    const raft::Addresses& addresses);

  const NodeOptions& options_;
  const PeerSecurity& security_;
  replica::Listed node_;
  const RunAside aside_;
  const std::function<void(const std::string&)> waits_;
  std::string reason_;
  Clock::time_point said_at_;
  /// When two addresses on the list were first found to lead to the same node.
  std::optional<Clock::time_point> wrong_since_;
  /// Used if the list has only one address. No probe has found another node at that address since
  /// this time. See is_settled().
  std::optional<Clock::time_point> alone_since_;
  bool led_elsewhere_ = false;
  bool looked_ = false;
};

}  // namespace ticketd::server
