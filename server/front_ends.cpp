#include "server/front_ends.h"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <utility>

#include "base/log/logger.h"
#include "http/routes/locks.h"
#include "http/routes/series.h"
#include "http/routes/tickets.h"
#include "http/routes/timestamps.h"
#include "net/io/limits.h"
#include "server/join/advertised.h"
#include "server/register/routes.h"

namespace ticketd::server {

namespace {

/// File descriptors reserved for peers and files.
constexpr rlim_t kOwnDescriptors = 2'000;
/// The ZooKeeper server disconnects clients while it has no contact with the leader. So the first
/// clients of a node wait in the backlog for this contact, for at most kFirstContactMax.
constexpr std::chrono::seconds kFirstContactMax{3};
constexpr std::chrono::milliseconds kFirstContactPoll{5};

/// Raises the limit of open files to `needed`, if possible. Returns the new limit.
rlim_t raise_descriptor_limit(rlim_t needed) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= needed) return needed;
  // Also raise the hard limit, which only root may do.
  const rlimit wanted{needed, std::max(limit.rlim_max, needed)};
  if (setrlimit(RLIMIT_NOFILE, &wanted) == 0) return needed;
  const rlimit most{limit.rlim_max, limit.rlim_max};
  return setrlimit(RLIMIT_NOFILE, &most) == 0 ? limit.rlim_max : limit.rlim_cur;
}

/// Returns the connection limit for each front end. The limit leaves enough descriptors for peers
/// and files.
std::size_t connection_limit(rlim_t front_ends) {
  const rlim_t needed = kOwnDescriptors + front_ends * io::kConnectionsMax;
  const rlim_t descriptors = raise_descriptor_limit(needed);
  if (descriptors >= needed) return io::kConnectionsMax;
  const rlim_t others = std::min<rlim_t>(kOwnDescriptors, descriptors / 2);
  const rlim_t each = (descriptors - others) / front_ends;
  logger::warn("the limit of {} open files (ulimit -n) allows only {} connections per protocol",
               descriptors, each);
  return each;
}

/// Returns this node's role in ZooKeeper's terms, for its `srvr` and `mntr` commands.
zookeeper::Role zookeeper_role(replica::Replica& replica) {
  const std::size_t voters = replica.node().configuration().configuration.voter_count();
  if (!replica.leads()) return {"follower", voters, 0, 0};
  zookeeper::Role role{voters == 1 ? "standalone" : "leader", voters, 0, 0};
  for (const raft::FollowerStatus& follower : replica.node().followers(replica.now())) {
    if (!replica.peers().is_present(follower.id)) continue;
    ++role.followers;
    role.synced += follower.match_index >= replica.node().commit_index() ? 1U : 0U;
  }
  return role;
}

}  // namespace

Status FrontEnds::listen(asio::io_context& loop, raft::Addresses& addresses,
                         io::Encryption& encryption) {
  const std::size_t connections = connection_limit(1 + (options_.serves_redis() ? 1U : 0U) +
                                                   (options_.serves_zookeeper() ? 1U : 0U));
  if (auto listening = listen_for_http(loop, connections); !listening) return listening;
  addresses.set("http", advertised_to_clients(options_, options_.advertise_http, http_->port()));
  if (options_.serves_redis()) {
    if (auto listening = listen_for_redis(loop, connections); !listening) return listening;
  }
  if (options_.redis_port) {
    addresses.set("redis",
                  advertised_to_clients(options_, options_.advertise_redis, redis_->port()));
  }
  if (options_.serves_zookeeper()) {
    if (auto listening = listen_for_zookeeper(loop, connections); !listening) return listening;
  }
  for (io::Server* server : servers_) server->use(encryption);
  return {};
}

Status FrontEnds::listen_for_http(asio::io_context& loop, std::size_t connections) {
  http::Options http_options;
  http_options.host = options_.host;
  http_options.port = options_.http_port;
  http_options.redirect = options_.redirect;
  http_options.redirect_sequences = options_.redirect_sequences;
  http_options.allow_delete = options_.allow_delete;
  http_options.web_pages = options_.web_pages;
  http_options.wall_clock_ms = [this] { return cluster_time_ms(); };
  http_options.error_page = register_pages::error_page;
  http_options.guard = guard_;
  http_options.slow_requests = &slow_requests_;
  http_options.limits.connections = connections;
  http_options.limits.idle_time = options_.http_idle_time;
  auto server = http::Server::open(loop, http_options, monitor_);
  if (!server) return server.error();
  http_ = std::move(*server);
  return add("http", "https", options_.http_socket, *http_);
}

Status FrontEnds::listen_for_redis(asio::io_context& loop, std::size_t connections) {
  redis::Options redis_options;
  redis_options.host = options_.redis_port ? options_.host : "";
  redis_options.port = options_.redis_port.value_or(0);
  redis_options.remote_admin = options_.redis_admin;
  redis_options.forward = options_.redis_forward;
  redis_options.counters = redis::CounterKeys(options_.redis_counters, options_.allow_delete);
  redis_options.wall_clock_ms = [this] { return cluster_time_ms(); };
  redis_options.is_clock_settled = [this] { return clocks_->is_settled(); };
  redis_options.guard = guard_;
  redis_options.slow_requests = &slow_requests_;
  redis_options.limits.connections = connections;
  redis_options.limits.idle_time = options_.redis_idle_time;
  auto redis_server = redis::Server::open(loop, redis_options);
  if (!redis_server) return redis_server.error();
  redis_ = std::move(*redis_server);
  return add("redis", "rediss", options_.redis_socket, *redis_);
}

Status FrontEnds::listen_for_zookeeper(asio::io_context& loop, std::size_t connections) {
  zookeeper::Options options;
  options.host = options_.zookeeper_port ? options_.host : "";
  options.port = options_.zookeeper_port.value_or(0);
  options.limits.connections = connections;
  options.limits.connections_of_address =
      options_.zookeeper_connections_of_address.value_or((connections + 1) / 2);
  options.limits.idle_time = options.limits.stalled_time = std::max<std::chrono::milliseconds>(
      options.limits.idle_time, options_.zookeeper_timeout_max * 5 / 4);
  options.super = options_.zookeeper_super;
  options.guard = guard_;
  options.slow_requests = &slow_requests_;
  auto server = zookeeper::Server::open(loop, options);
  if (!server) return server.error();
  zookeeper_ = std::move(*server);
  return add("zookeeper", "zookeepers", options_.zookeeper_socket, *zookeeper_);
}

Status FrontEnds::add(const std::string& protocol, const std::string& over_tls,
                      const std::string& socket, io::Server& server) {
  servers_.push_back(&server);
  monitor_.add({protocol, &server, io::Transport::kPlain});
  monitor_.add({over_tls, &server, io::Transport::kTls});
  if (socket.empty()) return {};
  return server.listen_on({socket, options_.socket_owner, options_.socket_mode});
}

std::uint64_t FrontEnds::cluster_time_ms() const {
  return clocks_ != nullptr ? clocks_->now_ms() : now_ms();
}

void FrontEnds::turn_away() {
  if (std::exchange(turned_away_, true)) return;
  for (io::Server* server : servers_) server->turn_away();
}

void FrontEnds::start(replica::LocalMember& member, replica::Services& services) {
  replica::Replica& replica = member.replica();
  clocks_ = &replica.clocks();
  slow_requests_.set_entry([&replica] { return replica.answering(); });
  slow_requests_.set_allowance([this, &replica] {
    return std::chrono::microseconds(allowed_round_trips_ * replica.node().distances().reach);
  });
  std::vector<http::Route> routes = http::ticket_routes(member.tickets(), http_->options());
  routes.push_back(http::timestamp_route(services.timestamps));
  std::ranges::move(http::lock_routes(services.locks), std::back_inserter(routes));
  std::ranges::move(http::series_routes(services.series), std::back_inserter(routes));
  const register_pages::Source source{
      services.series, std::bind_front(&replica::Replica::catch_up, &replica),
      [this] { return cluster_time_ms(); },
      [&replica] { return replica.peers().fence().stop() != fence::Stop::kNothing; }};
  std::ranges::move(register_pages::routes(source), std::back_inserter(routes));
  monitor_.set(std::bind_front(register_pages::write_status_section, source));
  http_->start(std::move(routes));
  if (redis_) {
    redis_->start(member.tickets(), services.timestamps, redis_operations_.emplace(replica),
                  std::bind_front(&lock::Locks::transact, &services.locks),
                  {std::bind_front(&series::Series::ask, &services.series),
                   std::bind_front(&series::Series::ask_together, &services.series)});
  }
  if (!zookeeper_) return;
  start_zookeeper_ = [this, &replica, &services] {
    zookeeper_->start(services.tree, [&replica] { return zookeeper_role(replica); });
  };
  start_zookeeper_by(std::chrono::steady_clock::now() + kFirstContactMax, services.tree);
}

void FrontEnds::start_zookeeper_by(std::chrono::steady_clock::time_point deadline,
                                   const tree::Tree& tree) {
  if (turned_away_ || tree.is_serving() || std::chrono::steady_clock::now() >= deadline) {
    return std::exchange(start_zookeeper_, nullptr)();
  }
  zookeeper_timer_.expires_after(kFirstContactPoll);
  zookeeper_timer_.async_wait([this, deadline, &tree](asio::error_code error) {
    if (!error && start_zookeeper_) start_zookeeper_by(deadline, tree);
  });
}

void FrontEnds::close(const std::function<void()>& closed) {
  if (start_zookeeper_) std::exchange(start_zookeeper_, nullptr)();
  const auto open = std::make_shared<std::size_t>(servers_.size());
  for (io::Server* server : servers_) {
    server->close([open, closed] {
      if (--*open == 0) closed();
    });
  }
}

void FrontEnds::describe(net::MemberStatus& status) const {
  status.is_at_connection_limit = std::ranges::any_of(servers_, &io::Server::is_at_limit);
  if (redis_) status.counters_hash = redis_->options().counters.hash();
}

std::optional<std::uint16_t> FrontEnds::zookeeper_port() const {
  return options_.zookeeper_port ? std::optional(zookeeper_->port()) : std::nullopt;
}

}  // namespace ticketd::server
