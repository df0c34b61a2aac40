#include "replica/replica.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;
using services::Refusal;
using ticket::Done;

TEST_CASE("a cluster of one node issues tickets, starting at 1") {
  Cluster cluster;
  cluster.bootstrap(9);
  CHECK(cluster.await_leader() == 9);
  for (std::uint64_t expected = 1; expected <= 3; ++expected) {
    const auto answer = cluster.take(9);
    REQUIRE(std::holds_alternative<Done>(answer));
    CHECK(std::get<Done>(answer).first == expected);
  }
  CHECK(std::get<Done>(cluster.take(9, 10)).first == 4);
  CHECK(std::get<Done>(cluster.take(9)).first == 14);
}

TEST_CASE("waiting requests share one log entry") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const raft::Index before = cluster.at(leader).replica->node().last_index();
  std::vector<std::uint64_t> tickets;
  for (int i = 0; i < 50; ++i) {
    cluster.at(leader).tickets->ask(
        ticket::Request{}, ticket::IfFollower::kRefuse,
        [&](const ticket::Answer& answer) { tickets.push_back(std::get<Done>(answer).first); });
  }
  REQUIRE(cluster.world.run_until([&] { return tickets.size() == 50; }));
  for (std::size_t i = 0; i < tickets.size(); ++i) CHECK(tickets[i] == i + 1);
  CHECK(cluster.at(leader).replica->node().last_index() == before + 1);
}

TEST_CASE("an acknowledged ticket survives a crash of all nodes, and is not reissued") {
  Three cluster;
  std::uint64_t last = 0;
  for (int round = 0; round < 5; ++round) {
    const std::uint64_t leader = cluster.await_leader();
    for (int i = 0; i < 20; ++i) {
      const auto answer = cluster.take(leader);
      REQUIRE(std::holds_alternative<Done>(answer));
      CHECK(std::get<Done>(answer).first == ++last);
    }
    for (const std::uint64_t id : {1u, 2u, 3u}) cluster.crash(id);
    for (const std::uint64_t id : {1u, 2u, 3u}) cluster.restart(id);
  }
  cluster.settle();
}

TEST_CASE("a killed leader is replaced within one second, and nothing is lost") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  CHECK(std::get<Done>(cluster.take(leader)).first == 1);
  cluster.crash(leader);
  const raft::Time killed = cluster.world.now();
  const std::uint64_t next = cluster.await_leader();
  CHECK(cluster.world.now() - killed < 1'000'000);
  CHECK(std::get<Done>(cluster.take(next)).first == 2);
}

TEST_CASE("a follower either forwards a request to the leader or refuses it and names the leader") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t follower = cluster.follower();
  cluster.world.run_for(1'000'000);
  std::optional<services::Leader> view;
  cluster.at(follower).replica->find_leader([&](services::Leader v) { view = std::move(v); });
  REQUIRE(view.has_value());
  REQUIRE(std::holds_alternative<services::LeaderThere>(*view));
  CHECK(std::get<services::LeaderThere>(*view).addresses.of("http") ==
        "http-" + cluster.at(leader).address);
  CHECK(is_unavailable(cluster.take(follower)));
  std::optional<ticket::Answer> forwarded;
  cluster.at(follower).tickets->ask(ticket::Request{}, ticket::IfFollower::kForward,
                                    [&](ticket::Answer answer) { forwarded = std::move(answer); });
  REQUIRE(cluster.world.run_until([&] { return forwarded.has_value(); }));
  CHECK(std::get<Done>(*forwarded).first == 1);
}

TEST_CASE("a node waits one election timeout for a new leader, then refuses requests immediately") {
  Three cluster;
  const std::uint64_t follower = cluster.follower();
  const Replica& replica = *cluster.at(follower).replica;
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    if (id != follower) cluster.crash(id);
  }
  REQUIRE(cluster.world.run_until([&] { return !replica.node().leader(); }));
  const raft::Time lost = cluster.world.now();
  std::vector<services::Leader> views;
  const auto ask = [&] {
    cluster.at(follower).replica->find_leader(
        [&](services::Leader view) { views.push_back(std::move(view)); });
  };
  ask();
  cluster.world.run_for(200'000);
  ask();
  CHECK(views.empty());
  REQUIRE(cluster.world.run_until([&] { return !views.empty(); }));
  CHECK(views.size() == 2);
  CHECK(cluster.world.now() - lost <= 500'000);
  cluster.world.run_for(1'000'000);
  ask();
  REQUIRE(views.size() == 3);
  for (const services::Leader& view : views) {
    CHECK(std::holds_alternative<services::NoLeader>(view));
  }
}

TEST_CASE("once a majority is back, requests wait for the election instead of failing at once") {
  Three cluster;
  const std::uint64_t follower = cluster.follower();
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t other = 6 - leader - follower;
  cluster.crash(other);
  cluster.crash(leader);
  cluster.world.run_for(5'000'000);
  Replica& replica = *cluster.at(follower).replica;
  std::optional<services::Leader> view;
  const auto ask = [&] {
    view.reset();
    replica.find_leader([&](services::Leader found) { view = std::move(found); });
  };
  ask();
  REQUIRE(view.has_value());
  CHECK(std::holds_alternative<services::NoLeader>(*view));
  cluster.restart(other);
  const raft::MemberId back = cluster.at(other).replica->options().raft.self;
  REQUIRE(cluster.world.run_until([&] { return replica.peers().is_present(back); }));
  if (!replica.node().leader()) {
    ask();
    REQUIRE(cluster.world.run_until([&] { return view.has_value(); }));
    CHECK(!std::holds_alternative<services::NoLeader>(*view));
  }
}

TEST_CASE("when the quorum is lost, only requests already in the log have an unknown outcome") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    if (id != leader) cluster.crash(id);
  }
  std::optional<ticket::Answer> first;
  cluster.at(leader).tickets->ask(ticket::Request{}, ticket::IfFollower::kRefuse,
                                  [&](ticket::Answer a) { first = std::move(a); });
  cluster.world.run_for(600'000);
  CHECK(is_unavailable(cluster.take(leader)));
  REQUIRE(cluster.world.run_until([&] { return first.has_value(); }));
  CHECK(std::holds_alternative<services::Unknown>(*first));
}

TEST_CASE("a leader that steps down refuses its queued requests, even without a successor") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    if (id != leader) cluster.crash(id);
  }
  Cluster::Node& node = cluster.at(leader);
  node.disk->hang();
  // The first request goes into the log, and the second waits for that save.
  for (int i = 0; i < 2; ++i) {
    node.tickets->ask(ticket::Request{}, ticket::IfFollower::kRefuse, [](const ticket::Answer&) {});
    cluster.world.run_for(10'000);
  }
  const auto waiting = [&] { return node.services->tickets.request_counts().waiting; };
  REQUIRE(waiting() == 2);
  REQUIRE(cluster.world.run_until([&] { return !node.replica->leads(); }));
  cluster.world.run_for(10'000);
  CHECK(waiting() == 1);
}

TEST_CASE("a request gets its ticket if its entry is committed after the leader stepped down") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  CHECK(std::get<Done>(cluster.take(leader)).first == 1);
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    if (id != leader) cluster.crash(id);
  }
  std::optional<ticket::Answer> answer;
  cluster.at(leader).tickets->ask(ticket::Request{}, ticket::IfFollower::kRefuse,
                                  [&](ticket::Answer a) { answer = std::move(a); });
  cluster.world.run_for(1'000'000);
  CHECK_FALSE(answer.has_value());
  // The old leader has a longer log than the restarted node, so it is elected again.
  cluster.restart(leader == 1 ? 2 : 1);
  REQUIRE(cluster.world.run_until([&] { return answer.has_value(); }));
  REQUIRE(std::holds_alternative<Done>(*answer));
  CHECK(std::get<Done>(*answer).first == 2);
}

TEST_CASE("the leader refuses requests while the data fills a voter's database") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  REQUIRE(std::holds_alternative<Done>(cluster.take(leader)));
  cluster.at(cluster.follower()).disk->set_database_full(true);
  cluster.world.run_for(1'000'000);
  const auto answer = cluster.take(leader);
  REQUIRE(std::holds_alternative<Refusal>(answer));
  CHECK(std::get<Refusal>(answer).why == Reason::kNoSpace);
  cluster.at(cluster.follower()).disk->set_database_full(false);
  cluster.world.run_for(1'000'000);
  CHECK(std::holds_alternative<Done>(cluster.take(leader)));
}

TEST_CASE("a busy follower keeps up, but not while it needs seconds for each entry") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t slow = cluster.follower();
  // Takes a ticket every 100 ms, and returns after how many the follower was said to be behind.
  const auto times_behind = [&](raft::Micros flush, int tickets) {
    cluster.at(slow).disk->flush = flush;
    int times = 0;
    for (int i = 0; i < tickets; ++i) {
      cluster.world.run_for(kSecond / 10);
      REQUIRE(std::holds_alternative<Done>(cluster.take(leader)));
      const net::StatusReply status = cluster.at(leader).replica->report().status();
      if (!status.members.at(slow - 1).behind.empty()) ++times;
    }
    return times;
  };
  CHECK(times_behind(kSecond / 2, 100) == 0);
  times_behind(4 * kSecond, 60);
  CHECK(times_behind(4 * kSecond, 200) == 200);
  times_behind(kSecond / 2, 100);
  CHECK(times_behind(kSecond / 2, 100) == 0);
}

TEST_CASE("a leader whose disk hangs is replaced") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  cluster.at(leader).disk->hang();
  cluster.at(leader).tickets->ask(ticket::Request{}, ticket::IfFollower::kRefuse,
                                  [](const ticket::Answer&) {});
  REQUIRE(cluster.world.run_until(
      [&] { return cluster.at(leader).replica->node().role() != raft::Role::kLeader; }));
  REQUIRE(cluster.world.run_until([&] {
    for (auto& [id, node] : cluster.nodes) {
      if (id != leader && node.replica->node().ready_to_serve()) return true;
    }
    return false;
  }));
}

TEST_CASE("a leader that cannot read a snapshot for a follower is replaced") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t victim = cluster.follower();
  cluster.crash(victim);
  for (int i = 0; i < 300; ++i) {  // enough sequences for a snapshot of several chunks
    const std::string name = std::string(200, 'a') + std::to_string(i);
    REQUIRE(std::holds_alternative<Done>(cluster.change(leader, {.sequence = name})));
  }
  cluster.at(leader).disk->checkpoint(0);
  cluster.restart(victim);
  const raft::Node& node = cluster.at(leader).replica->node();
  REQUIRE(cluster.world.run_until([&] {
    const auto followers = node.followers(cluster.world.now());
    return std::any_of(followers.begin(), followers.end(), [](const raft::FollowerStatus& each) {
      return each.state == raft::ReplicationState::kSnapshot;
    });
  }));
  cluster.at(leader).disk->hang_reads();
  REQUIRE(cluster.world.run_until([&] { return node.role() != raft::Role::kLeader; }));
  cluster.settle();
  CHECK(cluster.await_leader() != leader);
}

TEST_CASE("the replicated clock does not advance while a node campaigns") {
  Three cluster;
  cluster.crash(cluster.await_leader());
  Replica* replica = nullptr;
  REQUIRE(cluster.world.run_until([&] {
    for (const auto& [id, node] : cluster.nodes) {
      const bool campaigns =
          node.replica != nullptr && node.replica->node().role() == raft::Role::kCandidate;
      if (campaigns) replica = node.replica;
    }
    return replica != nullptr;
  }));
  const std::uint64_t before = replica->time_us();
  REQUIRE(cluster.world.run_until([&] { return replica->leads(); }));
  CHECK(replica->time_us() == before);
}

TEST_CASE("a node that was down while the log was compacted gets a snapshot") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t victim = cluster.follower();
  cluster.crash(victim);
  for (int i = 0; i < 100; ++i) REQUIRE(std::holds_alternative<Done>(cluster.take(leader)));
  cluster.world.run_for(1'000'000);
  cluster.at(leader).disk->checkpoint(5);
  cluster.world.run_for(1'000);
  cluster.restart(victim);
  cluster.settle();
  CHECK(cluster.at(victim).replica->node().compacted_snapshot().index >
        cluster.at(victim).replica->node().configuration().index);
}

TEST_CASE("once too many requests are uncommitted, further requests wait or are refused") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  Replica& replica = *cluster.at(leader).replica;
  ticket::Api& tickets = *cluster.at(leader).tickets;
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    if (id != leader) cluster.network.cut(raft::NodeId(id));
  }
  std::size_t answered = 0, busy = 0;
  const auto note = [&](const ticket::Answer& answer) {
    ++answered;
    const auto* refused = std::get_if<Refusal>(&answer);
    busy += refused != nullptr && refused->why == Reason::kBusy;
  };
  constexpr std::size_t kRound = 4'096, kRounds = 90, kRequests = kRound * kRounds;
  for (std::size_t i = 0; i < kRequests; ++i) {
    tickets.ask(ticket::Request{}, ticket::IfFollower::kRefuse, note);
    if (i % kRound == kRound - 1) cluster.world.run_for(1'000);
    if (i % (10 * kRound) == 0) replica.check_invariants();
  }
  replica.check_invariants();
  CHECK(busy == kRequests - services::InFlight<ticket::Answer>::kMaxHeld -
                    ticket::Proposer::Queue::kMaxWaiting);
  REQUIRE(cluster.world.run_until([&] { return answered == kRequests; }));
  cluster.network.heal();
  cluster.await_leader();
  CHECK(std::holds_alternative<Done>(cluster.take(cluster.await_leader())));
}

TEST_CASE("close() answers all pending requests") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  int answers = 0;
  for (int i = 0; i < 10; ++i) {
    cluster.at(leader).tickets->ask(ticket::Request{}, ticket::IfFollower::kRefuse,
                                    [&](const ticket::Answer&) { ++answers; });
  }
  cluster.world.run_for(50);
  cluster.at(leader).tickets->ask(ticket::Request{}, ticket::IfFollower::kRefuse,
                                  [&](const ticket::Answer&) { ++answers; });
  cluster.at(leader).replica->close();
  CHECK(answers == 11);
  cluster.at(leader).replica->find_leader([&](const services::Leader&) { ++answers; });
  CHECK(answers == 12);
}

}  // namespace
}  // namespace ticketd::replica::testing
