// Tests the Cluster class with real nodes, on virtual hosts and on the loopback interface.
#include "jepsen/cluster/cluster.h"

#include <doctest/doctest.h>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <csignal>
#include <future>
#include <optional>
#include <string>

#include "jepsen/nemesis/peer_frames.h"
#include "jepsen/ticket/node_client.h"
#include "tests/jepsen/hosts.h"
#include "tests/jepsen/scratch.h"

namespace ticketd::jepsen {
namespace {

using std::chrono::seconds;

constexpr seconds kTimeout(60);

ClusterOptions options_in(const Scratch& scratch) {
  ClusterOptions options;
  options.program = TICKETD_PROGRAM;
  options.directory = scratch.path;
  // Use a long election timeout, so that load on a slow machine does not cause elections.
  options.options = {"--election-timeout", "1000", "--heartbeat", "100"};
  return options;
}

void require(const Status& done) { REQUIRE_MESSAGE(done.ok(), done.error().message); }

Reply ask_once(NodeClient& client, asio::io_context& loop, std::uint32_t node,
               const TicketRequest& request = {}) {
  std::optional<Reply> reply;
  client.ask(node, {request}, TicketClient::Clock::now() + kTimeout,
             [&](std::size_t, const Reply& result) { reply = result; });
  loop.restart();
  while (!reply && loop.run_one() > 0) {
  }
  REQUIRE(reply);
  return *reply;
}

Reply ask(NodeClient& client, asio::io_context& loop, std::uint32_t node,
          const TicketRequest& request = {}) {
  const Reply reply = ask_once(client, loop, node, request);
  INFO(reply.error);
  REQUIRE(reply.type == EventType::kOk);
  return reply;
}

std::uint32_t wait_leader(Cluster& cluster, std::uint32_t except = 0) {
  const auto deadline = Cluster::Clock::now() + kTimeout;
  while (Cluster::Clock::now() < deadline) {
    const std::uint32_t leader = cluster.leader();
    if (leader != 0 && leader != except) return leader;
  }
  FAIL("there is no leader");
  return 0;
}

/// Checks that the cluster serves requests at each node, survives the loss of its leader, and
/// converges.
void check_service(Cluster& cluster) {
  asio::io_context loop;
  NodeClient client(loop, kHttp, cluster.http_addresses(), cluster.credentials());
  NodeClient redis(loop, kRedis, cluster.redis_addresses(), cluster.credentials());
  TicketRequest three;
  three.sequence = "orders";
  three.count = 3;
  std::uint64_t next = 0;
  for (std::uint32_t node = 1; node <= cluster.size(); ++node) {
    CHECK(ask(client, loop, node).end == 2 * node);
    CHECK(ask(redis, loop, node).end == 2 * node + 1);
    CHECK(ask(client, loop, node, three).begin == next);
    CHECK(ask(redis, loop, node, three).begin == next + 3);
    next += 6;
  }
  const std::uint32_t leader = wait_leader(cluster);
  cluster.kill(leader);
  CHECK_FALSE(cluster.running(leader));
  CHECK(cluster.ending(leader) == Ending{0, SIGKILL});
  const std::uint32_t other = wait_leader(cluster, leader);
  CHECK(ask(client, loop, other, three).begin == next);
  require(cluster.start(leader));
  require(cluster.wait_converged(kTimeout));
  cluster.pause(leader);
  CHECK(cluster.paused(leader));
  CHECK_FALSE(cluster.status(leader));
  cluster.resume(leader);
  require(cluster.wait_converged(kTimeout));
  for (std::uint32_t node = 1; node <= cluster.size(); ++node) {
    CHECK(cluster.stop(node) == Ending{0, 0});
  }
}

TEST_CASE("on the loopback interface, a cluster with TLS recovers from the loss of its leader") {
  const Scratch scratch;
  ClusterOptions options = options_in(scratch);
  options.tls = true;
  Cluster cluster(options, nullptr);
  require(cluster.bootstrap(kTimeout));
  {
    asio::io_context loop;
    NodeClient plain(loop, kHttp, cluster.http_addresses());
    CHECK(ask_once(plain, loop, 1).malformed);  // the node asks for HTTPS
  }
  check_service(cluster);
}

TEST_CASE("on virtual hosts, a cluster with an access file recovers from the loss of its leader") {
  const auto network = network_or_skip(4);
  if (!network) return;
  require(network->enter(Cluster::kClientHost));
  const Scratch scratch;
  ClusterOptions options = options_in(scratch);
  options.tls = true;
  options.access = true;
  options.permissions = {"take", "read"};
  Cluster cluster(options, network.get());
  require(cluster.bootstrap(kTimeout));
  {
    asio::io_context loop;
    NodeClient anonymous(loop, kHttp, cluster.http_addresses(), {cluster.credentials().tls});
    CHECK(ask_once(anonymous, loop, 1).malformed);  // the node asks for a token
  }
  check_service(cluster);
}

TEST_CASE("an isolated leader is replaced, and follows the new leader once it is reconnected") {
  const auto network = network_or_skip(4);
  if (!network) return;
  require(network->enter(Cluster::kClientHost));
  const Scratch scratch;
  Cluster cluster(options_in(scratch), network.get());
  require(cluster.bootstrap(kTimeout));
  const std::uint32_t leader = wait_leader(cluster);
  LinkFaults cut;
  cut.cut = true;
  for (std::size_t host = 0; host < network->size(); ++host) {
    network->links().set_faults(leader, host, cut);
    network->links().set_faults(host, leader, cut);
  }
  asio::io_context loop;
  NodeClient client(loop, kHttp, cluster.http_addresses());
  const std::uint32_t other = wait_leader(cluster, leader);
  CHECK(ask(client, loop, other).begin == 1);
  network->heal();
  require(cluster.wait_converged(kTimeout));
  CHECK(ask(client, loop, leader).begin == 2);
}

TEST_CASE("a test can recognize a vote in the traffic between real nodes") {
  const auto network = network_or_skip(4);
  if (!network) return;
  const Scratch scratch;
  Cluster cluster(options_in(scratch), network.get());
  require(cluster.bootstrap(kTimeout));
  const auto deadline = Cluster::Clock::now() + kTimeout;
  bool heard = false;
  while (!heard && Cluster::Clock::now() < deadline) {
    // Provoke a vote by transferring leadership: the old leader votes for its successor.
    const std::uint32_t leader = wait_leader(cluster), next = leader % cluster.size() + 1;
    auto vote = std::async(std::launch::async, [&] {
      return network->links().wait_for_packet(leader, grants_vote, seconds(2));
    });
    REQUIRE(
        cluster
            .command({"transfer", std::to_string(next), "--peer", to_string(cluster.peer(leader))},
                     kTimeout)
            .ok());
    heard = vote.get();
  }
  CHECK(heard);
}

TEST_CASE("the harness runs a command, and returns its output or kills it on timeout") {
  const Scratch scratch;
  Cluster cluster(options_in(scratch), nullptr);
  const auto version = cluster.command({"--version"}, kTimeout);
  REQUIRE(version.ok());
  CHECK(version->ending == Ending{0, 0});
  CHECK_FALSE(version->output.empty());
  const auto wrong = cluster.command({"guess"}, kTimeout);
  REQUIRE(wrong.ok());
  CHECK(wrong->ending == Ending{2, 0});
  // This server accepts connections, but never answers, so the command would wait for an hour.
  asio::io_context loop;
  const asio::ip::tcp::acceptor silent(loop, {asio::ip::address_v4::loopback(), 0});
  const std::string peer = "127.0.0.1:" + std::to_string(silent.local_endpoint().port());
  const auto status = cluster.command({"status", "--peer", peer, "--request-timeout", "3600000"},
                                      Cluster::Duration(0));
  REQUIRE(status.ok());
  CHECK_FALSE(status->ending.has_value());
}

TEST_CASE("the harness records the exit code of a node that exits by itself") {
  const Scratch scratch;
  Cluster cluster(options_in(scratch), nullptr);
  require(cluster.start(1));
  while (cluster.running(1)) {
  }
  CHECK(cluster.ending(1) == Ending{1, 0});  // the directory is empty, so there is no node to start
}

}  // namespace
}  // namespace ticketd::jepsen
