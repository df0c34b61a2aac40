// A cluster that a recovery has replaced stays out, unless it has been in service throughout. These
// cases depend on timing or on releases; two_clusters_test.cpp tries all orders of slow steps.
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
    REQUIRE((join(2) && join(3) && join(4, false, true)));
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
  void prevail() {
    REQUIRE(issues(kNew));
    network.heal();
    REQUIRE(fenced() == 0);
    REQUIRE_FALSE(issues(kNew));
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
  world.run_for(9 * kSecond);
  REQUIRE(issues(kNew));
  network.heal();
  network.distance = [](std::uint64_t, std::uint64_t to) { return to == 4 ? 3 * kSecond / 2 : 0; };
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
  raft::Micros last_outage = 0;
  SUBCASE("short") { last_outage = 3 * kSecond; }
  SUBCASE("long") { last_outage = 9 * kSecond; }
  for (const raft::Micros outage : {3 * kSecond, 3 * kSecond, last_outage}) {
    separate();
    world.run_for(2 * kSecond);
    for (const std::uint64_t id : kVoters) network.cut(raft::NodeId(id));
    world.run_for(outage);
    network.heal();
  }
  CHECK(fenced() == (last_outage > 5 * kSecond ? 3 : 0));
}

TEST_CASE_FIXTURE(TwoSites, "a cluster that has prevailed pauses the copy as soon as it restarts") {
  prevail();
  for (const std::uint64_t id : kVoters) crash(id);
  world.run_for(9 * kSecond);
  REQUIRE(issues(kNew));
  restart(1);
  CHECK(fence(1).activity() == net::Activity::kMayIssue);
  world.run_for(kSecond / 10);
  CHECK_FALSE(issues(kNew));
  CHECK(fence(1).why_fenced().empty());
}

TEST_CASE_FIXTURE(TwoSites, "a voter that has just lost its majority does not prevail alone") {
  bool serves_first = false;
  SUBCASE("the copy serves before the loss") { serves_first = issues(kNew); }
  SUBCASE("the copy serves right after the loss") {}
  world.run_for(2 * kSecond);
  crash(1);
  crash(2);
  world.run_for(serves_first ? 3 * kSecond : kSecond / 10);
  REQUIRE(issues(kNew));
  network.heal();
  world.run_for(9 * kSecond);
  CHECK(at(3).fence.prevailed_over.empty());
  CHECK(issues(kNew));
}

TEST_CASE_FIXTURE(TwoSites, "a report that has waited does not bring back an ended service") {
  world.run_for(60 * kSecond);
  const net::MemberStatus old_report = at(1).replica->report().own_status();
  REQUIRE(issues(kNew));
  for (const std::uint64_t id : kVoters) freeze(id);
  world.run_for(9 * kSecond);
  for (const std::uint64_t id : kVoters) thaw(id);
  world.run_for(5 * kSecond);
  at(2).replica->on_status(at(1).replica->node().self(), old_report);
  network.heal();
  CHECK(fenced() == 3);
}

TEST_CASE_FIXTURE(TwoSites, "a leader that wakes up does not lift the fence of the majority") {
  const std::uint64_t sleeper = old_leader();
  freeze(sleeper);
  world.run_for(9 * kSecond);
  refuse(sleeper % 3 + 1, cluster_id);
  world.run_for(9 * kSecond);
  thaw(sleeper);
  world.run_for(9 * kSecond);
  CHECK(fenced() == 3);
}

TEST_CASE_FIXTURE(TwoSites, "a leader waits for the reports of connected members") {
  network.hides_reports = true;
  reboot_old_site();
  const std::uint64_t leader = old_leader();
  world.run_for(kSecond / 5);
  CHECK(fence(leader).delays_requests());
  CHECK_FALSE(fence(leader % 3 + 1).report().in_service_for_us);
}

TEST_CASE_FIXTURE(TwoSites, "missing reports end the proof of service, but delay no request") {
  const std::uint64_t leader = old_leader();
  REQUIRE(issues(kNew));
  network.hides_reports = true;
  CHECK_FALSE(world.run_until([&] { return fence(leader).delays_requests(); }, 9 * kSecond));
  CHECK_FALSE(fence(leader).report().in_service_for_us);
  network.hides_reports = false;
  REQUIRE(fenced() == 0);
  network.heal();
  CHECK(fenced() == 3);
}

TEST_CASE_FIXTURE(TwoSites, "the answers of a learner prove no service") {
  const std::uint64_t leader = old_leader();
  network.hides_reports = true;
  net::MemberStatus status{.applied_index = {}, .newest_format = raft::kNewestLogFormat};
  for (int second = 0; second < 9; ++second) {
    status.links = {{at(leader).replica->node().self(), world.now().value}};
    at(leader).replica->on_status(learner, status);
    world.run_for(kSecond);
  }
  CHECK_FALSE(fence(leader).report().in_service_for_us);
}

TEST_CASE_FIXTURE(TwoSites, "a report that has waited says nothing about a copy's last answer") {
  net::MemberStatus old_report = at(3).replica->report().own_status();
  old_report.fence = net::FenceReport{.replacement = at(4).address,
                                      .replaced_for_us = UINT64_MAX,
                                      .replacement_id = cluster_id,
                                      .replacement_silent_for_us = 0};
  world.run_for(3 * kSecond);
  at(1).replica->on_status(at(3).replica->node().self(), old_report);
  CHECK(fenced() == 0);
  refuse(1, cluster_id);
  at(1).replica->on_status(at(3).replica->node().self(), old_report);
  CHECK(fence(1).report().replacement_silent_for_us == 0);
}

TEST_CASE_FIXTURE(TwoSites,
                  "after a restart, a real recovery is not taken for an earlier rehearsal") {
  prevail();
  for (const std::uint64_t id : kVoters) network.cut(raft::NodeId(id));
  refuse(3, successor_of(cluster_id));
  reboot_old_site();
  network.heal();
  CHECK(fenced() == 3);
}

TEST_CASE_FIXTURE(TwoSites,
                  "a fence that release 1.2.0 has stored holds, unless the site has prevailed") {
  std::ptrdiff_t expected = 3;
  SUBCASE("no verdict") {}
  SUBCASE("the others have prevailed") {
    prevail();
    separate();
    expected = 0;
  }
  at(3).fence = {old_id, 1, at(4).address, 1};
  reboot_old_site();
  CHECK(fenced() == expected);
}

TEST_CASE_FIXTURE(TwoSites, "with release 1.2.0, any member's fence stops a serving majority") {
  net::MemberStatus status = at(3).replica->report().own_status();
  status.fence = net::FenceReport{.replacement = at(4).address, .replaced_for_us = UINT64_MAX};
  at(1).replica->on_status(learner, status);
  CHECK(fenced() == 3);
}

TEST_CASE_FIXTURE(TwoSites, "a cluster that cannot store another verdict still goes on") {
  for (std::uint64_t copy = 1; copy <= net::kPrevailedOverMax; ++copy) {
    at(1).fence.prevailed_over.push_back(copy);
  }
  at(1).fence.cluster_id = old_id;
  reboot(1);
  world.run_for(3 * kSecond);
  prevail();
  CHECK(at(2).fence.prevailed_over.size() == net::kPrevailedOverMax);
}

TEST_CASE_FIXTURE(TwoSites,
                  "after a cold start, a leader waits for a member's search, but not long") {
  // The learner accepts connections, but none of its own reports arrives.
  crash(kNew);
  network.heal();
  network.distance = [](std::uint64_t from, std::uint64_t) { return from == 4 ? 99 * kSecond : 0; };
  restart(4);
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
