// Background verification, and the blame for different states, on replicas in virtual time.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "tests/replica/sequences.h"

namespace ticketd::replica::testing {
namespace {

/// Three nodes with more sequences than one step of a verification reads.
struct Verifying : Sequences {
  explicit Verifying(raft::Micros interval) {
    for (int i = 0; i < 700; ++i) done(testing::take(name(i)));
    verify_interval = interval;
    for (const std::uint64_t id : {1U, 2U, 3U}) change_while_stopped(id, [](DurableState&) {});
  }

  static std::string name(int number) { return std::to_string(1'000 + number); }

  template <class Change>
  void change_while_stopped(std::uint64_t id, Change change) {
    settle();
    at(id).disk->checkpoint(1'000);
    crash(id);
    change(*at(id).durable);
    restart(id);
  }

  /// Gives a node a state that differs from the others', and matches its own digest.
  void diverge(std::uint64_t id) {
    change_while_stopped(id, [](DurableState& durable) {
      std::string& value = durable.records.at("s" + name(5));
      durable.applied.position.digest -= services::record_hash("s" + name(5), value);
      value[0] = 9;
      durable.applied.position.digest += services::record_hash("s" + name(5), value);
    });
  }

  int ended() {
    return static_cast<int>(std::ranges::count_if(
        nodes, [](const auto& each) { return each.second.ended.has_value(); }));
  }
};

TEST_CASE("intact nodes verify themselves at each interval, while their records change" *
          doctest::test_suite("slow")) {
  Verifying cluster(kSecond);
  const raft::Time end = cluster.world.now() + 10 * kSecond;
  for (int i = 0; cluster.world.now() < end; ++i) cluster.done(take(Verifying::name(i * 37 % 900)));
  CHECK(cluster.ended() == 0);
  for (const auto& [id, node] : cluster.nodes) {
    CHECK(node.verifications >= 8);
    CHECK(node.verifications <= 12);
    CHECK(node.disk->verify_steps >= node.verifications * FakeDisk::kStepsPerVerification);
  }
}

TEST_CASE("a verification ends although clients add records faster than a plain step reads them") {
  Verifying cluster(kSecond);
  const std::uint64_t leader = cluster.await_leader();
  Cluster::Node& node = cluster.at(leader);
  node.disk->prefetch_time = 25'000;  // a step and its pause take 250 ms
  const int before = node.verifications;
  for (int round = 0, number = 100'000; round < 100; ++round) {
    for (int i = 0; i < 100; ++i) {
      node.tickets->ask(take("z" + std::to_string(++number)), ticket::IfFollower::kForward,
                        [](const ticket::Answer&) {});
    }
    cluster.world.run_for(70'000);
  }
  CHECK(node.verifications > before);
  CHECK(cluster.ended() == 0);
}

TEST_CASE("only the node with a changed or missing record stops, although no client reads it") {
  for (const bool is_missing : {false, true}) {
    Verifying cluster(kSecond);
    cluster.change_while_stopped(2, [&](DurableState& durable) {
      const auto record = durable.records.find("s" + Verifying::name(600));
      is_missing ? void(durable.records.erase(record)) : void(record->second[0] ^= 4);
    });
    cluster.world.run_for(5 * kSecond);
    CHECK(cluster.at(2).ended == End::kDamaged);
    CHECK(cluster.ended() == 1);
  }
}

TEST_CASE("records are verified again when they get checksums, unless the node is new") {
  enum Age : std::uint8_t { kNew, kRunsForMinutes, kRestarted };
  for (const Age age : {kNew, kRunsForMinutes, kRestarted}) {
    CAPTURE(age);
    Cluster cluster;
    cluster.verify_interval = 3'600 * kSecond;
    cluster.bootstrap(1);
    cluster.take(cluster.await_leader());
    if (age == kRunsForMinutes) cluster.world.run_for(120 * kSecond);
    if (age == kRestarted) {
      cluster.at(1).disk->checkpoint(1'000);
      cluster.crash(1);
      cluster.restart(1);
    }
    cluster.at(1).disk->counted.has_checksums = true;
    cluster.world.run_for(2 * kSecond);
    CHECK(cluster.at(1).verifications == (age == kNew ? 0 : 1));
  }
}

TEST_CASE("a step ends at its limit of records or of bytes, and a longer pause follows") {
  for (const bool limits_bytes : {false, true}) {
    Verifying cluster(0);
    cluster.verify_interval = 10 * kSecond;
    cluster.verify_step_records = limits_bytes ? 1'000 : 10;
    cluster.verify_step_bytes = limits_bytes ? 80 : 1'000'000;
    cluster.change_while_stopped(2, [](DurableState&) {});
    Cluster::Node& node = cluster.at(2);
    node.disk->prefetch_time = 10'000;  // 70 steps and their pauses take 7 s
    cluster.world.run_for(16 * kSecond);
    CHECK(node.verifications == 0);
    cluster.world.run_for(2 * kSecond);
    CHECK(node.verifications == 1);
    CHECK(cluster.ended() == 0);
  }
}

TEST_CASE("a verification is repeated once if records get their checksums while it runs") {
  Verifying cluster(20 * kSecond);
  Cluster::Node& node = cluster.at(2);
  node.disk->prefetch_time = 25'000;
  while (node.disk->verify_steps == 0) cluster.world.run_for(100'000);
  node.disk->counted.has_checksums = true;
  cluster.world.run_for(10 * kSecond);
  CHECK(node.verifications == 2);
}

TEST_CASE("a snapshot at any moment of a verification causes no false alarm" *
          doctest::test_suite("slow")) {
  for (raft::Micros moment = 0; moment < 8; ++moment) {
    Verifying cluster(0);
    cluster.verify_interval = 1;
    cluster.verify_step_records = 10;
    cluster.settle();
    cluster.at(2).disk->checkpoint(1'000);
    cluster.crash(2);
    cluster.done(take(Verifying::name(0)));
    for (const std::uint64_t id : {1U, 3U}) cluster.at(id).disk->checkpoint(0);
    cluster.world.run_for(moment * 7'000);
    cluster.restart(2);
    cluster.world.run_for(4 * kSecond);
    CHECK(cluster.at(2).verifications > 0);
    CHECK(cluster.ended() == 0);
  }
}

TEST_CASE("a node does not look for damage while the majority depends on it") {
  Verifying cluster(kSecond);
  cluster.change_while_stopped(2, [](DurableState& durable) { durable.records.erase("s1600"); });
  cluster.crash(3);
  cluster.world.run_for(5 * kSecond);
  CHECK(cluster.done(take("1001")).first == 1);
  cluster.restart(3);
  cluster.world.run_for(5 * kSecond);
  CHECK(cluster.at(2).ended == End::kDamaged);
}

TEST_CASE("the node that differs from the majority stops, whether it leads or follows") {
  for (const bool leads : {false, true}) {
    Verifying cluster(0);
    cluster.network.hides_reports = true;
    cluster.diverge(2);
    cluster.world.run_for(kSecond);
    cluster.ask(cluster.await_leader(), net::TransferCall{raft::NodeId(leads ? 2 : 1)});
    REQUIRE(cluster.await_leader() == (leads ? 2 : 1));
    cluster.network.hides_reports = false;
    cluster.world.run_for(5 * kSecond);
    CHECK(cluster.at(2).ended == End::kOutvoted);
    CHECK(cluster.ended() == 1);
  }
}

TEST_CASE("two intact nodes that differ verify themselves, go on, and are not called healthy") {
  Verifying cluster(0);
  cluster.diverge(2);
  cluster.crash(3);
  cluster.world.run_for(5 * kSecond);
  CHECK(cluster.ended() == 0);
  CHECK(cluster.at(1).verifications == 1);
  CHECK(cluster.at(2).verifications == 1);
  const std::uint64_t leader = cluster.await_leader();
  const net::StatusReply status = cluster.at(leader).replica->report().status();
  CHECK(status.members.at(leader == 1 ? 1 : 0).behind == "has a different state than the leader");
}

TEST_CASE("a survivor stops if a majority runs on old copies, whatever has been compacted") {
  for (const std::size_t kept_entries : {0U, 1'000U}) {
    Sequences cluster;
    cluster.settle();
    const std::uint64_t survivor = cluster.await_leader();
    std::map<std::uint64_t, DurableState> copies;
    for (const auto& [id, node] : cluster.nodes) copies.emplace(id, *node.durable);
    copies.erase(survivor);
    for (int i = 0; i < 30; ++i) cluster.done(take("a"));
    cluster.at(survivor).disk->checkpoint(kept_entries);
    for (const std::uint64_t id : {1U, 2U, 3U}) cluster.crash(id);
    for (const auto& [id, copy] : copies) {
      *cluster.at(id).durable = copy;
      cluster.restart(id);
    }
    CHECK(cluster.done(take("a")).first == 0);
    cluster.restart(survivor);
    cluster.world.run_for(2 * kSecond);
    CHECK(cluster.at(survivor).ended == End::kLeaderLostEntries);
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
