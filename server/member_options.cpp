#include "server/member_options.h"

#include <chrono>
#include <cstdint>
#include <ctime>
#include <memory>
#include <random>

#include "base/random_id.h"
#include "base/text/times.h"
#include "base/version.h"

namespace ticketd::server {

replica::ReplicaOptions replica_options_of(const NodeOptions& options, const store::Opened& opened,
                                           std::uint64_t verified_s) {
  replica::ReplicaOptions replica;
  replica.raft.self = {opened.identity->node, opened.identity->incarnation};
  replica.raft.seed = random_id();
  replica.raft.election_timeout_min = options.election_timeout / 2;
  replica.raft.election_timeout_max = options.election_timeout;
  if (options.is_election_timeout_given) replica.raft.margin_round_trips = 0;
  replica.raft.heartbeat_interval = options.heartbeat;
  replica.cluster_id = opened.identity->cluster_id;
  replica.request_timeout = options.request_timeout;
  replica.durability = options.durability;
  replica.version = version();
  replica.wall_clock_us = now_us;
  replica.processor_us = [] { return static_cast<raft::Micros>(std::clock()); };
  replica.list = options.cluster;
  // A handshake with TLS takes three round trips, which may be 300 ms each.
  replica.search_time = 2'000'000;
  if (options.hold_format) replica.upgrade_after.reset();
  replica.verify_interval = options.verify_interval;
  // A time in the future means that the clock was wrong, and makes the verification due.
  const std::uint64_t since_s = now_s() - verified_s;
  if (since_s < options.verify_interval / 1'000'000) {
    replica.verify_after = options.verify_interval - since_s * 1'000'000;
  }
  return replica;
}

net::TcpOptions peer_options_of(const NodeOptions& options) {
  net::TcpOptions peer;
  peer.host = options.host;
  peer.port = options.raft_port;
  peer.election_timeout = options.election_timeout;
  peer.seed = random_id();
  return peer;
}

replica::ServiceOptions service_options_of(const NodeOptions& options,
                                           const std::function<std::uint64_t()>& wall_clock_ms) {
  const auto milliseconds = [](std::chrono::milliseconds time) {
    return static_cast<std::uint32_t>(time.count());
  };
  replica::ServiceOptions services;
  services.tickets.key_limits = key_limits_of(options);
  services.tickets.allow_delete = options.allow_delete;
  services.tree.serves = options.serves_zookeeper();
  services.tree.timeout_min_ms = milliseconds(options.zookeeper_timeout_min);
  services.tree.timeout_max_ms = milliseconds(options.zookeeper_timeout_max);
  services.tree.random = [device = std::make_shared<std::random_device>()] {
    return std::uint64_t{(*device)()} << 32 | (*device)();
  };
  services.tickets.wall_clock_ms = wall_clock_ms;
  services.tree.wall_clock_ms = wall_clock_ms;
  services.locks.wall_clock_ms = wall_clock_ms;
  services.series.wall_clock_ms = wall_clock_ms;
  return services;
}

ticket::KeyLimits key_limits_of(const NodeOptions& options) {
  return {options.idempotency_age, options.idempotency_keys};
}

}  // namespace ticketd::server
