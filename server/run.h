// Runs a complete node: data directory, disk, transport, replica, front ends and signals.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/durability.h"
#include "base/result.h"
#include "http/options.h"
#include "raft/types.h"
#include "replica/members/standing.h"
#include "server/security/security_options.h"

namespace ticketd::server {

/// Exit codes of the process.
inline constexpr int kExitOk = 0;
inline constexpr int kExitError = 1;
inline constexpr int kExitUsage = 2;
inline constexpr int kExitRemoved = 3;

struct NodeOptions {
  /// Data directory.
  std::string path = "store";
  /// Host name or IP address on which all ports listen.
  std::string host = "127.0.0.1";
  /// The host to advertise to peers and clients. If empty, `host` is advertised.
  std::string advertise;
  /// Each of these addresses overrides `advertise` for one protocol. Port 0 stands for the port on
  /// which the node listens.
  std::optional<Address> advertise_peer;
  std::optional<Address> advertise_http;
  std::optional<Address> advertise_redis;
  std::uint16_t raft_port = 9000;
  std::uint16_t http_port = 8000;
  /// Unset to disable the port for Redis clients.
  std::optional<std::uint16_t> redis_port;
  /// Unset to disable the port for ZooKeeper's clients.
  std::optional<std::uint16_t> zookeeper_port;
  /// Paths of the Unix sockets for clients. Empty if a protocol has none.
  std::string http_socket;
  std::string redis_socket;
  std::string zookeeper_socket;
  /// Owner and permissions of the Unix socket files (see io::UnixEndpoint).
  std::string socket_owner;
  std::uint16_t socket_mode = 0660;
  /// The ZooKeeper super user, who has all permissions: "user:digest", as in an ACL. Empty if there
  /// is none.
  std::string zookeeper_super;
  /// Bounds for the session timeout of clients.
  std::chrono::seconds zookeeper_timeout_min{4};
  std::chrono::seconds zookeeper_timeout_max{40};
  /// Maximum number of connections per address. 0 disables the limit. If unset, one address may use
  /// half of all connections.
  std::optional<std::uint64_t> zookeeper_connections_of_address;
  /// True if all Redis clients may change the cluster, unless there is an access file.
  bool redis_admin = false;
  bool redis_forward = false;
  /// The Redis keys that are counters: names, and prefixes that end with '*'.
  std::vector<std::string> redis_counters;
  /// Origins whose web pages may send requests other than GET and HEAD (--web-pages).
  std::vector<std::string> web_pages;
  /// Connections that send no request for this long are closed. 0 disables this limit.
  std::chrono::milliseconds http_idle_time = http::kIdleTime;
  std::chrono::milliseconds redis_idle_time{0};
  std::uint64_t map_bytes = 1000ull << 20;
  Durability durability = Durability::kHigh;
  /// Upper end of the random election timeout. The lower end is half of it.
  raft::Micros election_timeout = 500'000;
  /// A default grows with the distance between the members, but an operator's value does not.
  bool is_election_timeout_given = false, is_slow_request_given = false;
  raft::Micros heartbeat = 50'000;
  raft::Micros request_timeout = 5'000'000;
  /// How followers answer requests: `redirect` applies to "/", and `redirect_sequences` to "/seq".
  http::RedirectMode redirect = http::RedirectMode::k301;
  http::RedirectMode redirect_sequences = http::RedirectMode::kProxy;
  /// If true, the node never switches to a newer log format automatically.
  bool hold_format = false;
  /// True if clients and commands may delete sequences.
  bool allow_delete = false;
  /// Minimum time for which an idempotency key is remembered.
  raft::Micros idempotency_age = 3'600'000'000;
  /// Maximum number of remembered idempotency keys.
  std::uint64_t idempotency_keys = 2'000'000;
  /// Time between background verifications of all data. 0 disables them.
  raft::Micros verify_interval = 86'400'000'000;
  /// The --cluster list: peer addresses of all nodes, including this one. May be empty.
  std::vector<std::string> cluster;
  /// Whether an empty node may found a cluster. If unset, only Begin::How::kStart founds one.
  std::optional<bool> found;
  /// Delay between the stop signal and the start of the shutdown.
  std::chrono::seconds shutdown_delay{0};
  /// Requests that take at least this long are logged. 0 disables this log.
  std::chrono::milliseconds slow_request{250};
  SecurityOptions security;

  bool serves_redis() const { return redis_port || !redis_socket.empty(); }
  bool serves_zookeeper() const { return zookeeper_port || !zookeeper_socket.empty(); }
  bool operator==(const NodeOptions&) const = default;
};

/// How the node becomes a member.
struct Begin {
  using How = replica::StartMode;
  How how = How::kRejoin;
  /// For kStart and kJoin: the id of this node.
  raft::NodeId node;
  /// For kJoin: the peer address of any member.
  std::string contact;
  /// For kJoin: true if the node takes over the id of a member that lost its data.
  bool replace = false;
  /// For kJoin: true if the node never becomes a voter.
  bool learner = false;
  /// For kStart and kJoin: true if existing data in the directory is destroyed first.
  bool force = false;
  /// For kStart: true if the node founds its cluster without listening for old members first.
  bool at_once = false;
  /// Advice to append to the error if the directory contains no node, or if a Redis `contact` names
  /// no leader. Begins with a space, or is empty.
  std::string advice{};
  /// True if this program has replaced one that met damage (store::restart()).
  bool follows_damage = false;
  /// True for a start line of tidwall's ticketd, which is used for every start. `contact` is then a
  /// Redis address.
  bool is_go_line = false;
  /// The --dir of such a line, which may also hold other nodes. Empty if it is not used.
  std::string parent{};
  /// Set if `contact` is not a peer address. Returns one, and may block.
  std::function<Result<std::string>()> find_contact{};
};

class Signals;

/// Reports that the node has started. `caveat` is empty, or a note for the operator.
using Serving = std::function<void(const std::string& caveat)>;

/// Runs a node until it gets a stop signal, is removed from the cluster, or fails. Returns the exit
/// code.
///
/// `serving` is called once, normally when the node begins to serve clients. With kJoin, the call
/// comes when the node has joined (see JoinProgress). With kByList, the call comes as soon as the
/// node has to wait for other nodes, because those nodes may be started later.
int run_node(const NodeOptions& options, const Begin& begin, Signals& signals, Serving serving);

}  // namespace ticketd::server
