// A cluster of real ticketd processes. Each has its own data directory and log. The processes run
// either on separate virtual hosts or on separate loopback ports.
#pragma once

#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "jepsen/cluster/network.h"
#include "jepsen/cluster/node_shim.h"
#include "jepsen/cluster/node_status.h"
#include "jepsen/cluster/process.h"
#include "jepsen/cluster/security.h"

namespace ticketd::jepsen {

/// Returns the contents of the file from `offset` on, or "" if it cannot be read.
std::string file_text(const std::filesystem::path& path, std::uint64_t offset = 0);
/// Polls `ready` until it returns true. Returns false on timeout.
bool wait_until(std::chrono::nanoseconds timeout, const std::function<bool()>& ready);

struct ClusterOptions {
  /// Path of the ticketd program.
  std::filesystem::path program;
  /// An existing directory. Node n keeps its data in node<n>/ and its log in node<n>.log.
  std::filesystem::path directory;
  std::uint32_t nodes = 3;
  /// The command that creates the cluster on node 1.
  std::vector<std::string> first_start = {"start", "--id", "1", "--at-once"};
  /// True if nodes also serve the ZooKeeper protocol.
  bool zookeeper = false;
  /// True if members have a cluster key, and clients must use TLS.
  bool tls = false;
  /// True if nodes have an access file, so that clients need a token.
  bool access = false;
  /// Permissions of the clients in the access file, such as "take".
  std::vector<std::string> permissions;
  /// Options of every node, such as {"--election-timeout", "500"}.
  std::vector<std::string> options;
  /// Path of libticketd-shim.so, which every node preloads unless this is empty.
  std::filesystem::path shim;
};

/// Nodes are numbered from 1. Use a cluster on one thread only. The kernel kills all nodes when
/// that thread ends (see Process).
class Cluster {
 public:
  using Clock = std::chrono::steady_clock;
  using Duration = std::chrono::milliseconds;

  /// Number of the clients' host. Node n is on host n.
  static constexpr std::size_t kClientHost = 0;
  /// Exit statuses of a node that was removed from the cluster, refused to start, or had a disk
  /// failure.
  static constexpr Ending kRemoved{3, 0}, kRefused{1, 0}, kDiskFailed{74, 0};
  /// How a node ends after kill().
  static constexpr Ending kKilled{0, SIGKILL};

  /// Uses the loopback if `network` is null. `network` must outlive the cluster.
  Cluster(ClusterOptions options, const Network* network);

  std::uint32_t size() const { return static_cast<std::uint32_t>(nodes_.size()); }
  Address http(std::uint32_t node) const;
  Address redis(std::uint32_t node) const;
  /// Returns the address for ZooKeeper clients. Requires ClusterOptions::zookeeper.
  Address zookeeper(std::uint32_t node) const;
  Address peer(std::uint32_t node) const;
  /// Addresses of all nodes, starting with node 1.
  std::vector<Address> http_addresses() const;
  std::vector<Address> redis_addresses() const;
  std::vector<Address> zookeeper_addresses() const;
  /// Credentials of clients. Valid after bootstrap().
  Credentials credentials() const { return {security_ ? security_->context() : nullptr, token_}; }
  std::filesystem::path data(std::uint32_t node) const;
  std::filesystem::path log(std::uint32_t node) const;
  /// Returns the object that controls the node's disk and clocks. Null without
  /// ClusterOptions::shim, and before the first start of the node.
  NodeShim* shim(std::uint32_t node) { return this->node(node).shim.get(); }

  /// Creates a cluster of all nodes. Returns when all of them are voters.
  Status bootstrap(Duration timeout = std::chrono::seconds(30));

  /// Starts a stopped node with its existing data, without waiting until it is ready. If the node
  /// has not become a voter since join(), repeats the join command. `more` are additional options
  /// for this start only. If `log` is not empty, the node writes its log to that path instead of
  /// the usual file.
  Status start(std::uint32_t node, const std::vector<std::string>& more = {},
               const std::filesystem::path& log = {});
  /// Starts the node so that it joins the cluster through `contact`. `more` are additional options,
  /// such as --replace.
  Status join(std::uint32_t node, std::uint32_t contact, const std::vector<std::string>& more = {});

  /// Removes the node from the cluster. The node then exits with kRemoved. Returns false if the
  /// removal was not confirmed in time, although it may still take effect later.
  bool remove(std::uint32_t node, Duration timeout = std::chrono::seconds(10));
  /// Like remove(), but runs `ticketd leave`, which also deletes the node's data. The node exits
  /// with code 0.
  bool leave(std::uint32_t node, Duration timeout = std::chrono::seconds(30));
  /// Returns true if remove() or leave() was called since the node last joined.
  bool removal_requested(std::uint32_t node) const;
  /// Kills the node and deletes its data.
  void wipe(std::uint32_t node);
  /// Waits until the members of the cluster are exactly the running nodes, and all are voters. The
  /// error says what is wrong.
  Status wait_all_voters(Duration timeout);
  /// Like wait_all_voters(), while only `count` nodes run.
  Status wait_voters(std::uint32_t count, Clock::time_point deadline);

  /// Changes whether members with a cluster key use TLS among themselves. kAccept switches to plain
  /// text, so that the harness can read their messages, and kRequire switches back. Sends SIGHUP,
  /// so call this only after all running nodes have finished starting and answered a request.
  Status set_peer_tls(tls::Mode mode);

  /// Sends SIGKILL. Does nothing if the node is not running.
  void kill(std::uint32_t node);
  /// Sends SIGTERM, and then SIGKILL if the node is still running after `timeout`. Returns how the
  /// node exited, or nullopt if it was not running.
  std::optional<Ending> stop(std::uint32_t node, Duration timeout = std::chrono::seconds(15));
  void pause(std::uint32_t node);
  void resume(std::uint32_t node);

  /// Returns true if the process exists, even if it is paused.
  bool running(std::uint32_t node);
  bool paused(std::uint32_t node) const;
  /// Returns how the node's last process ended. Unset until running(), stop() or kill() has noticed
  /// that the process ended.
  std::optional<Ending> ending(std::uint32_t node) const;
  /// Returns true if the node's process has been running since `moment`.
  bool running_since(std::uint32_t node, Clock::time_point moment);

  /// Runs `ticketd status`. Returns nullopt if the node does not answer in time.
  std::optional<NodeStatus> status(std::uint32_t node, Duration timeout = Duration(2000));
  /// Waits until the node answers `ticketd status`. Returns false if it exits first, or on timeout.
  bool wait_responsive(std::uint32_t node, Duration timeout = std::chrono::seconds(30));
  /// Returns the node that leads in the highest term, or 0 if there is none.
  std::uint32_t leader(Duration timeout = Duration(2000));

  /// The result of command(). `ending` is unset if the command was killed because it took longer
  /// than `timeout`.
  struct CommandResult {
    std::string output;
    std::optional<Ending> ending;
  };
  /// Runs `ticketd` with these arguments on the clients' host.
  Result<CommandResult> command(const std::vector<std::string>& arguments, Duration timeout);

  /// Waits until all nodes have applied the log up to the same index, and have the same digest of
  /// their state. The error lists the index and the digest of each node.
  Status wait_converged(Duration timeout);

 private:
  struct Node {
    std::string address;
    std::uint16_t raft_port = 0, http_port = 0, redis_port = 0, zookeeper_port = 0;
    std::unique_ptr<NodeShim> shim;
    std::optional<Process> process;
    Clock::time_point started;
    std::optional<Ending> ending;
    bool paused = false;
    bool removal_requested = false;
    /// Arguments of the node's join command. Empty once the node is known to be a voter.
    std::vector<std::string> joining;
  };

  Status make_security();
  Status make_access();
  Node& node(std::uint32_t number);
  const Node& node(std::uint32_t number) const;
  Status run(std::uint32_t number, std::vector<std::string> arguments,
             const std::filesystem::path& log = {});
  /// Creates the node's shim, unless it already has one.
  Status make_shim(std::uint32_t number);
  /// Returns an empty string if `count` nodes answer and the leader lists exactly those nodes as
  /// voters. Otherwise describes the problem.
  std::string membership_error(std::uint32_t count);

  ClusterOptions options_;
  const Network* network_;
  /// Unset without ClusterOptions::tls.
  std::optional<Security> security_;
  /// Token of the clients. Empty without ClusterOptions::access.
  std::string token_;
  std::vector<Node> nodes_;
};

}  // namespace ticketd::jepsen
