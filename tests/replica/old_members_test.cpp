// Two clusters with the same data: which of them may issue numbers.
#include <doctest/doctest.h>

#include "base/random.h"
#include "replica/members/lineage.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

constexpr std::uint64_t kOld = 0x1234'5678'9abc'def0;

/// Returns what cluster `own` says after a contact with cluster `other`.
std::string after_contact(std::uint64_t own, std::uint64_t other) {
  OldMembers members(own, kSecond);
  members.heard(other, raft::NodeId(3), "other:1", raft::Time(0));
  return members.present(raft::Time(0));
}

TEST_CASE("a cluster pauses for any other cluster with its data, however the two are related") {
  Random random(1);
  std::vector clusters{kOld};
  for (int i = 0; i < 40; ++i) {
    clusters.push_back(successor_of(clusters[random.below(clusters.size())]));
  }
  for (const std::uint64_t own : clusters) {
    for (const std::uint64_t other : clusters) {
      CHECK(after_contact(own, other).empty() == (own == other));
    }
    CHECK(after_contact(own, kOld + 1).empty());
  }
}

TEST_CASE("a cluster advises to drop only the members of an earlier generation, also after 255") {
  std::uint64_t cluster = kOld;
  for (int i = 0; i < 600; ++i) {
    const std::uint64_t next = successor_of(cluster);
    REQUIRE(after_contact(next, cluster).find("ticketd drop") != std::string::npos);
    REQUIRE(after_contact(cluster, next).find("may have higher numbers") != std::string::npos);
    REQUIRE(after_contact(next, next ^ 1ULL << 63).find("ticketd drop") == std::string::npos);
    cluster = next;
  }
}

/// Three members of a cluster that was recovered from cluster kOld.
struct Recovered : Cluster {
  Recovered() {
    cluster_id = successor_of(kOld);
    bootstrap(1);
    REQUIRE(join(2));
    REQUIRE(join(3));
  }
  /// Connects to node `to` as a member of cluster `from_cluster`.
  void connect_to(std::uint64_t to, std::uint64_t from_cluster) {
    net::Hello hello;
    hello.cluster_id = from_cluster;
    hello.from = {raft::NodeId(3), raft::Incarnation(7)};
    hello.to = {raft::NodeId(to), raft::Incarnation(1)};
    hello.addresses.peer = "old3:1";
    CHECK(at(to).replica->check_hello(hello).has_value());
  }
  bool issues_numbers() { return std::holds_alternative<ticket::Done>(take(await_leader())); }
};

TEST_CASE("a leader issues no numbers while a member of the old cluster keeps connecting") {
  Recovered cluster;
  CHECK(cluster.issues_numbers());
  const std::uint64_t leader = cluster.await_leader();
  cluster.connect_to(leader, 78);
  CHECK(cluster.issues_numbers());
  for (int i = 0; i < 10; ++i) {
    cluster.connect_to(leader, kOld);
    const ticket::Answer answer = cluster.take(leader);
    REQUIRE(std::holds_alternative<services::Refusal>(answer));
    CHECK(std::get<services::Refusal>(answer).message.find("stop node 3 at old3:1") !=
          std::string::npos);
    cluster.world.run_for(kSecond);
  }
  const auto status = std::get<net::StatusReply>(cluster.ask(leader, net::StatusCall{}));
  CHECK(status.closed.find("stop node 3 at old3:1") != std::string::npos);
  cluster.world.run_for(10 * kSecond);
  CHECK(cluster.issues_numbers());
}

TEST_CASE("if only a follower detects the old cluster, it takes over from the leader") {
  Recovered cluster;
  const std::uint64_t unaware = cluster.await_leader();
  const std::uint64_t aware = unaware == 1 ? 2 : 1;
  REQUIRE(cluster.world.run_until([&] {
    cluster.connect_to(aware, kOld);
    return cluster.at(aware).replica->leads();
  }));
  CHECK_FALSE(cluster.issues_numbers());
  cluster.world.run_for(10 * kSecond);
  CHECK(cluster.issues_numbers());
}

}  // namespace
}  // namespace ticketd::replica::testing
