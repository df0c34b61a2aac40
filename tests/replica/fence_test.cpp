// A cluster that a recovery has replaced stays out, unless it has been in service throughout.
#include "replica/members/fence.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

/// Three voters. At the address of their learner, node kNew runs a cluster of the next generation.
/// The two sites cannot reach each other until the network is healed.
struct TwoSites : Cluster {
  static constexpr std::array<std::uint64_t, 3> kVoters{1, 2, 3};
  static constexpr std::uint64_t kNew = 9;

  TwoSites() {
    search_time = 2 * kSecond;
    bootstrap(1);
    REQUIRE((join(2) && join(3) && upgrade() && join(4, false, true)));
    learner = at(4).replica->node().self();
    crash(4);
    separate();
    cluster_id = successor_of(old_id);
    bootstrap(kNew);
    crash(kNew);
    at(kNew).address = at(4).address;
    for (auto& [id, node] : nodes) node.clock_origin_ms = 1'800'000'000'000;
    restart(kNew);
    world.run_for(kSecond);
  }
  void separate() { network.cut(learner.node); }
  void reboot(std::uint64_t id) {
    crash(id);
    restart(id);
  }
  void reboot_old_site() {
    for (const std::uint64_t id : kVoters) crash(id);
    world.run_for(kSecond);
    for (const std::uint64_t id : kVoters) restart(id);
  }
  std::uint64_t old_leader() {
    const auto leads = [this](auto id) { return at(id).replica->node().ready_to_serve(); };
    REQUIRE(world.run_until([&] { return std::ranges::any_of(kVoters, leads); }));
    return *std::ranges::find_if(kVoters, leads);
  }
  Fence& fence(std::uint64_t id) { return at(id).replica->peers().fence(); }
  bool issues(std::uint64_t id) { return std::holds_alternative<ticket::Done>(take(id)); }
  /// Returns the number of fenced voters, once they have exchanged reports.
  std::ptrdiff_t fenced() {
    world.run_for(2 * kSecond);
    return std::ranges::count_if(kVoters,
                                 [this](auto id) { return !fence(id).why_fenced().empty(); });
  }
  /// Lets one voter find a cluster that has served clients for a long time.
  void refuse(std::uint64_t id, std::uint64_t other_cluster) {
    at(id).replica->on_refused(
        learner, {net::Refused::Reason::kWrongCluster, other_cluster, {}, "", UINT64_MAX});
  }

  const std::uint64_t old_id = cluster_id;
  raft::MemberId learner;
};

TEST_CASE_FIXTURE(TwoSites, "a site that returns is fenced, and never pauses its replacement") {
  REQUIRE(issues(kNew));
  reboot(kNew);
  reboot_old_site();
  network.heal();
  CHECK_FALSE(issues(old_leader()));
  CHECK_FALSE(
      world.run_until([this] { return !at(kNew).replica->why_closed().empty(); }, 8 * kSecond));
  CHECK(fenced() == 3);
  separate();
  for (int round = 0; round < 2; ++round) {
    reboot_old_site();
    world.run_for(4 * kSecond);
    CHECK_FALSE(issues(old_leader()));
  }
}

TEST_CASE_FIXTURE(TwoSites, "a site whose link returns late is fenced then, which ends the pause") {
  REQUIRE(issues(kNew));
  reboot_old_site();
  CHECK(issues(old_leader()));
  world.run_for(3 * kSecond);
  SUBCASE("the replacement runs throughout") {}
  SUBCASE("the replacement restarts") { reboot(kNew); }
  network.heal();
  CHECK(fenced() == 3);
  CHECK(issues(kNew));
}

TEST_CASE_FIXTURE(TwoSites,
                  "voters that had no network issue nothing before a far member answers") {
  for (const std::uint64_t id : kVoters) network.cut(raft::NodeId(id));
  SUBCASE("their processes have survived") {}
  SUBCASE("they have started before their network") { reboot_old_site(); }
  network.listening.erase(at(kNew).address);
  world.run_for(9 * kSecond);
  REQUIRE(issues(kNew));
  network.heal();
  world.after(3 * kSecond / 2, [this] { reboot(kNew); });
  CHECK_FALSE(issues(old_leader()));
  CHECK(fenced() == 3);
}

TEST_CASE_FIXTURE(TwoSites, "a later generation that has not served pauses, and fences nobody") {
  reboot_old_site();
  network.heal();
  world.run_for(kSecond / 10);
  CHECK_FALSE(issues(kNew));
  CHECK(fenced() == 0);
  CHECK(issues(old_leader()));
}

TEST_CASE_FIXTURE(TwoSites, "only a later generation fences, and one voter tells the others") {
  const std::uint64_t follower = old_leader() % 3 + 1;
  for (const std::uint64_t other : std::array<std::uint64_t, 4>{
           old_id, old_id | 1ULL << 63, old_id | 0xffULL << 32, successor_of(old_id + 1)}) {
    refuse(follower, other);
    CHECK(fenced() == 0);
  }
  refuse(follower, successor_of(successor_of(old_id)));
  CHECK(fenced() == 3);
}

TEST_CASE_FIXTURE(TwoSites, "a cluster in service throughout is not fenced by rolling restarts") {
  REQUIRE(issues(kNew));
  network.heal();
  for (const std::uint64_t id : kVoters) {
    CHECK(fenced() == 0);
    reboot(id);
    CHECK(fenced() == 0);
    CHECK(at(id).fence.replacement.empty());
    CHECK(issues(old_leader()));
    CHECK_FALSE(issues(kNew));
  }
}

TEST_CASE_FIXTURE(TwoSites,
                  "a long loss of the majority ends the service, but a short one does not") {
  REQUIRE(issues(kNew));
  for (const raft::Micros outage : {3 * kSecond, 3 * kSecond, 9 * kSecond}) {
    for (const std::uint64_t id : kVoters) network.cut(raft::NodeId(id));
    world.run_for(outage);
    network.heal();
    CHECK(fenced() == (outage > 5 * kSecond ? 3 : 0));
  }
}

TEST_CASE_FIXTURE(TwoSites,
                  "after a cold start, a leader waits for a member's search, but not long") {
  for (const bool ends : {true, false}) {
    reboot_old_site();
    const std::uint64_t leader = old_leader();
    net::Hello hello;
    hello.cluster_id = old_id;
    hello.from = learner;
    hello.to = at(leader).replica->node().self();
    hello.addresses.peer = at(4).address;
    REQUIRE_FALSE(at(leader).replica->check_hello(hello));
    net::MemberStatus status;
    status.fence = net::FenceReport{.is_searching = true};
    at(leader).replica->on_status(learner, status);
    world.run_for(kSecond);
    CHECK(fence(leader).delays_requests());
    status.fence->is_searching = !ends;
    at(leader).replica->on_status(learner, status);
    const raft::Time asked = world.now();
    CHECK(issues(leader));
    CHECK((world.now() - asked < kSecond / 10) == ends);
  }
}

TEST_CASE_FIXTURE(TwoSites,
                  "a fenced node still pauses its replacement if another voter is too old") {
  REQUIRE(issues(kNew));
  network.version = net::kOldestVersionOfFences - 1;
  reboot_old_site();
  network.heal();
  CHECK(fenced() == 3);
  CHECK_FALSE(issues(kNew));
}

TEST_CASE_FIXTURE(TwoSites, "a stored fence of another cluster is ignored") {
  at(kNew).fence = {old_id, 1, "elsewhere:1", 1};
  reboot(kNew);
  CHECK(fence(kNew).report() == net::FenceReport{.is_searching = true});
}

TEST_CASE("a member that joins later learns that its cluster has served") {
  Three cluster;
  CHECK(cluster.at(1).fence.served_ms == 0);
  cluster.take(cluster.await_leader());
  REQUIRE(cluster.join(4));
  cluster.world.run_for(kSecond);
  CHECK(cluster.at(4).fence.served_ms != 0);
}

}  // namespace
}  // namespace ticketd::replica::testing
