// The client ports and Unix sockets of a node, with one server for each protocol.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "http/server.h"
#include "net/io/encryption.h"
#include "net/io/slow_requests.h"
#include "raft/configuration.h"
#include "redis/server.h"
#include "replica/local_member.h"
#include "server/redis_operations.h"
#include "server/run.h"
#include "server/status/monitor.h"
#include "zookeeper/server.h"

namespace ticketd::server {

class FrontEnds {
 public:
  /// All arguments must outlive this object.
  FrontEnds(asio::io_context& loop, const NodeOptions& options, Monitor& monitor,
            std::shared_ptr<access::Guard> guard)
      : options_(options),
        monitor_(monitor),
        guard_(std::move(guard)),
        slow_requests_(loop),
        zookeeper_timer_(loop) {
    set_slow_request(options);
  }

  /// Opens the client ports, and adds their addresses to `addresses`. New connections wait in the
  /// backlog until turn_away() or start() is called. `encryption` must outlive this object.
  Status listen(asio::io_context& loop, raft::Addresses& addresses, io::Encryption& encryption);
  /// Tells clients that this node is not ready. May be called more than once.
  void turn_away();
  /// Starts to serve clients. Both arguments must exist until close() calls its callback.
  void start(replica::LocalMember& member, replica::Services& services);
  /// Calls `closed` when all servers are closed.
  void close(const std::function<void()>& closed);

  void set_slow_request(const NodeOptions& options) {
    slow_requests_.set_limit(options.slow_request);
    allowed_round_trips_ = options.is_slow_request_given ? 0 : 2;
  }

  /// Sets the fields about Redis counters and client connections.
  void describe(net::MemberStatus& status) const;

  /// Unset if there is no port for ZooKeeper's clients.
  std::optional<std::uint16_t> zookeeper_port() const;

 private:
  /// The one clock of all replies. Before start(), only the machine's clock is known.
  std::uint64_t cluster_time_ms() const;
  Status listen_for_http(asio::io_context& loop, std::size_t connections);
  Status listen_for_redis(asio::io_context& loop, std::size_t connections);
  Status listen_for_zookeeper(asio::io_context& loop, std::size_t connections);
  /// Starts the ZooKeeper server once the tree is in contact with the leader, or at the deadline.
  void start_zookeeper_by(std::chrono::steady_clock::time_point deadline, const tree::Tree& tree);
  /// `over_tls` is the protocol's name when it is used over TLS, such as "https". `socket` is the
  /// path of its Unix socket, or empty.
  Status add(const std::string& protocol, const std::string& over_tls, const std::string& socket,
             io::Server& server);

  const NodeOptions& options_;
  Monitor& monitor_;
  const std::shared_ptr<access::Guard> guard_;
  io::SlowRequests slow_requests_;
  /// A request may take this many round trips more before it counts as slow.
  raft::Micros allowed_round_trips_ = 0;
  /// Set by start().
  const replica::Clocks* clocks_ = nullptr;
  std::optional<RedisOperations> redis_operations_;
  std::unique_ptr<http::Server> http_;
  /// Null if the Redis protocol is disabled.
  std::unique_ptr<redis::Server> redis_;
  /// Null if ZooKeeper's clients are not served.
  std::unique_ptr<zookeeper::Server> zookeeper_;
  /// Set while the ZooKeeper server is waiting to be started.
  std::function<void()> start_zookeeper_;
  asio::steady_timer zookeeper_timer_;
  /// All enabled servers.
  std::vector<io::Server*> servers_;
  bool turned_away_ = false;
};

}  // namespace ticketd::server
