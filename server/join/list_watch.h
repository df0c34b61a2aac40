// Watches the --cluster list while a member runs. Searches for the other nodes while there is no
// leader, corrects this node's address when names change, and abandons a cluster that will never
// open.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <string>
#include <vector>

#include "replica/replica.h"
#include "server/join/prober.h"
#include "server/run.h"
#include "server/security/peer_security.h"
#include "store/disk.h"

namespace ticketd::server {

/// Returns this node's answer to Probes. `replica` is null until the replica has been created.
net::Probed probe_reply(const store::Opened& opened, const replica::Replica* replica,
                        const std::vector<std::string>& list);

/// Probes the nodes on the list periodically. Use only on the event loop's thread.
class ListWatch {
 public:
  struct Callbacks {
    /// Returns this node's answer to a Probe.
    std::function<net::Probed()> self;
    /// Called if the cluster will never open, so that the node must start over. No callback is
    /// called after this one.
    std::function<void()> forget;
  };

  /// All arguments except the callbacks must outlive this object.
  ListWatch(asio::io_context& loop, const NodeOptions& options, const PeerSecurity& security,
            replica::Replica& replica, Callbacks callbacks);
  void stop() { prober_.stop(); }

  /// The two halves of a round of probes. Public so that tests can supply the results.
  std::vector<std::string> list_to_probe();
  void consider(const std::vector<replica::ProbeResult>& results);

 private:
  bool has_leader_contact() const;
  std::vector<std::string> list_to_find_self();
  void find_self(const std::vector<replica::ProbeResult>& results);

  const NodeOptions& options_;
  replica::Replica& replica_;
  const Callbacks callbacks_;
  /// True if the cluster was not open at the last check.
  bool awaits_opening_;
  raft::Time leader_seen_at_ = replica_.now();
  /// The addresses of the current round of probes. Empty while the cluster is closed.
  std::vector<std::string> probed_;
  /// True if this node's address is on the list, and led to this node when it was last probed.
  bool is_found_ = false;
  raft::Time next_search_;
  Prober prober_;
};

}  // namespace ticketd::server
