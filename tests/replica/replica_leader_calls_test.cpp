// Requests to any member while leadership moves and connections break.
#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using services::Unknown;
using ticket::Done;

/// Sends requests to any member, and collects the answers.
struct LeaderRequests : Three {
  void take(std::uint64_t id, std::string key = "") {
    ++asked;
    at(id).tickets->ask(ticket::Request{.key = std::move(key)}, ticket::IfFollower::kForward,
                        [this](const ticket::Answer& answer) {
                          const auto* done = std::get_if<Done>(&answer);
                          done != nullptr ? static_cast<void>(numbers.insert(done->first))
                                          : others.push_back(answer);
                        });
  }
  void read(std::uint64_t id) {
    ++asked;
    at(id).tickets->ask(ticket::Read{ticket::Lookup{{"a"}}}, ticket::IfFollower::kForward,
                        [this](const ticket::QueryAnswer& answer) {
                          reads += std::holds_alternative<ticket::QueryResult>(answer);
                        });
  }
  bool wait_answered() {
    return world.run_until([&] { return numbers.size() + reads + others.size() == asked; });
  }

  std::size_t asked = 0;
  std::set<std::uint64_t> numbers;
  std::size_t reads = 0;
  std::vector<ticket::Answer> others;
};

TEST_CASE("a leader that is removed answers its last requests, however slow its disk is") {
  for (const raft::Micros flush : {300U, 5'000U, 50'000U}) {
    CAPTURE(flush);
    LeaderRequests cluster;
    const std::uint64_t leader = cluster.await_leader();
    const auto remove = [&](std::uint64_t id) {
      return cluster.ask(cluster.await_leader(), net::RemoveCall{raft::NodeId(id), std::nullopt});
    };
    REQUIRE(std::holds_alternative<net::DoneReply>(remove(cluster.follower())));
    cluster.at(leader).disk->flush = flush;
    cluster.take(leader);
    cluster.world.run_for(50);
    REQUIRE(std::holds_alternative<net::ErrorReply>(remove(leader)));
    CHECK(cluster.numbers.size() == 1);
    CHECK(std::holds_alternative<net::DoneReply>(remove(leader)));
  }
}

TEST_CASE("a leader that is removed answers the requests that it passes to its successor") {
  for (const raft::Micros reply_delay : {100U, 5'000U, 50'000U}) {
    CAPTURE(reply_delay);
    LeaderRequests cluster;
    const std::uint64_t leader = cluster.await_leader();
    cluster.world.run_for(kSecond);
    cluster.network.reply_delay = reply_delay;
    bool may_be_removed = false;
    cluster.at(leader).replica->on_request(
        net::RemoveCall{raft::NodeId(leader), std::nullopt},
        [&](const net::Reply& /*busy*/) { may_be_removed = true; });
    cluster.take(leader);
    REQUIRE(cluster.world.run_until([&] { return may_be_removed; }));
    CHECK(cluster.numbers.size() == 1);
  }
}

TEST_CASE("no request to any member fails while leadership is transferred") {
  LeaderRequests cluster;
  for (int round = 0; round < 10; ++round) {
    const std::uint64_t leader = cluster.await_leader();
    std::optional<net::Reply> moved;
    cluster.at(leader).replica->on_request(net::TransferCall{},
                                           [&](net::Reply reply) { moved = std::move(reply); });
    while (!moved) {
      for (const std::uint64_t id : {1u, 2u, 3u}) {
        cluster.take(id);
        cluster.read(id);
      }
      cluster.world.run_for(50);
    }
    CHECK(std::holds_alternative<net::DoneReply>(*moved));
  }
  CHECK(cluster.wait_answered());
  CHECK(cluster.others.empty());
  CHECK(cluster.reads == cluster.asked / 2);
  CHECK(*cluster.numbers.rbegin() == cluster.asked / 2);  // no request was carried out twice
}

TEST_CASE("every request gets its ticket while the leader shuts down") {
  LeaderRequests cluster;
  const std::uint64_t leader = cluster.await_leader();
  bool stopped = false;
  cluster.at(leader).replica->shut_down([&] { stopped = true; });
  CHECK_FALSE(cluster.at(leader).tickets->leads());  // front ends send clients to the successor
  while (!stopped) {
    for (const std::uint64_t id : {1u, 2u, 3u}) cluster.take(id);
    cluster.world.run_for(50);
  }
  CHECK(cluster.wait_answered());
  CHECK(cluster.others.empty());
  CHECK(*cluster.numbers.rbegin() == cluster.asked);
}

TEST_CASE("a request whose reply is lost is sent again, but carried out once") {
  LeaderRequests cluster;
  const std::uint64_t follower = cluster.follower();
  cluster.world.run_for(1'000'000);
  cluster.network.lost_replies = 3;
  const raft::Time asked = cluster.world.now();
  cluster.take(follower);
  REQUIRE(cluster.wait_answered());
  CHECK(cluster.network.lost_replies == 0);
  CHECK(cluster.world.now() - asked < 100'000);
  CHECK(cluster.numbers == std::set<std::uint64_t>{1});
  cluster.take(follower);
  REQUIRE(cluster.wait_answered());
  CHECK(cluster.numbers == std::set<std::uint64_t>{1, 2});
}

TEST_CASE("a request has an unknown outcome if its reply is lost and the leader changes") {
  LeaderRequests cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t follower = cluster.follower();
  cluster.world.run_for(1'000'000);
  cluster.network.lost_replies = 1'000;
  cluster.take(follower);
  REQUIRE(cluster.world.run_until([&] { return cluster.network.lost_replies < 990; }));
  cluster.at(leader).replica->on_request(net::TransferCall{}, [](const net::Reply&) {});
  REQUIRE(cluster.wait_answered());
  REQUIRE(cluster.others.size() == 1);
  REQUIRE(std::holds_alternative<Unknown>(cluster.others[0]));
  CHECK(std::get<Unknown>(cluster.others[0]).message ==
        "the leader changed before a reply arrived");
  cluster.network.lost_replies = 0;
  cluster.take(follower);
  REQUIRE(cluster.wait_answered());
  CHECK(cluster.numbers == std::set<std::uint64_t>{2});
}

/// Sends changes to the leader, as another member would forward them.
struct Asked : LeaderRequests {
  Asked() : leader(await_leader()), term(at(leader).replica->node().current_term()) {}
  net::ForwardCall change(std::uint64_t number) const {
    return {{{.sequence = "a"}}, 1'000'000, net::CallId{99, number, term}};
  }
  static std::uint64_t first(const net::Reply& reply) {
    return std::get<net::ChangeReply>(std::get<net::ForwardReply>(reply).answers.at(0)).first;
  }
  std::uint64_t ticket(std::uint64_t number) { return first(ask(leader, change(number))); }

  std::uint64_t leader;
  raft::Term term;
};

TEST_CASE("a forwarded change is carried out once, even if it arrives repeatedly or late") {
  Asked cluster;
  CHECK(cluster.ticket(1) == 0);
  CHECK(cluster.ticket(1) == 0);
  CHECK(cluster.ticket(2) == 1);
  CHECK(cluster.ticket(1) == 0);

  std::vector<net::Reply> replies;
  const auto respond = [&](const net::Reply& reply) { replies.push_back(reply); };
  cluster.at(cluster.leader).replica->on_request(cluster.change(3), respond);
  cluster.at(cluster.leader).replica->on_request(cluster.change(3), respond);
  CHECK(replies.empty());
  REQUIRE(cluster.world.run_until([&] { return replies.size() == 2; }));
  for (const net::Reply& reply : replies) CHECK(Asked::first(reply) == 2);
  CHECK(cluster.ticket(3) == 2);
  CHECK(cluster.ticket(4) == 3);
}

TEST_CASE("a leader refuses a change that was sent to the leader of a different term") {
  Asked cluster;
  for (const std::uint64_t term : {cluster.term.value - 1, cluster.term.value + 1}) {
    net::ForwardCall change = cluster.change(1);
    change.id.term = raft::Term(term);
    const auto refused = std::get<net::ErrorReply>(cluster.ask(cluster.leader, change));
    CHECK(refused.code == services::Reason::kNoLeader);
  }
  CHECK(cluster.ticket(1) == 0);
}

TEST_CASE("a read, or a request with an idempotency key, is repeated if its reply is lost") {
  LeaderRequests cluster;
  const std::uint64_t follower = cluster.follower();
  cluster.world.run_for(1'000'000);
  cluster.network.lost_replies = 3;
  cluster.take(follower, "once");
  cluster.read(follower);
  REQUIRE(cluster.wait_answered());
  CHECK(cluster.network.lost_replies == 0);
  CHECK(cluster.others.empty());
  CHECK(cluster.numbers == std::set<std::uint64_t>{1});
  CHECK(cluster.reads == 1);
}

TEST_CASE("a request that may have been carried out is never reported as refused") {
  LeaderRequests cluster;
  const std::uint64_t follower = cluster.follower();
  const std::uint64_t leader = cluster.await_leader();
  cluster.world.run_for(1'000'000);
  cluster.network.lost_replies = 1;
  cluster.take(follower, "once");
  REQUIRE(cluster.world.run_until([&] { return cluster.network.lost_replies == 0; }));
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    if (id != follower) cluster.crash(id);
  }
  REQUIRE(cluster.wait_answered());
  REQUIRE(cluster.others.size() == 1);
  CHECK(std::holds_alternative<Unknown>(cluster.others[0]));
  CHECK(leader != follower);
}

TEST_CASE("a request waits until the leader is reachable, and a timeout says how long it waited") {
  LeaderRequests cluster;
  const std::uint64_t follower = cluster.follower();
  cluster.world.run_for(1'000'000);
  cluster.network.unsent_calls = 10;
  cluster.take(follower);
  REQUIRE(cluster.wait_answered());
  CHECK(cluster.network.unsent_calls == 0);
  CHECK(cluster.numbers == std::set<std::uint64_t>{1});

  cluster.network.silent = true;
  const raft::Time asked = cluster.world.now();
  cluster.take(follower);
  REQUIRE(cluster.wait_answered());
  const raft::Micros waited = cluster.world.now() - asked;
  REQUIRE(cluster.others.size() == 1);
  CHECK(std::get<Unknown>(cluster.others[0]).message ==
        "no reply from the leader within " + std::to_string(waited / 1'000) + " ms");
}

TEST_CASE("requests that wait for a leader are carried out in the order in which they came") {
  Three cluster;
  const std::uint64_t leader = cluster.await_leader();
  cluster.crash(leader);
  std::map<std::uint64_t, std::string> order;
  std::size_t open = 0;
  const auto take = [&](std::uint64_t id, char name) {
    ++open;
    cluster.at(id).tickets->ask(ticket::Request{}, ticket::IfFollower::kRefuse,
                                [&, id, name](const ticket::Answer& answer) {
                                  --open;
                                  if (std::holds_alternative<Done>(answer)) order[id] += name;
                                });
  };
  for (const std::uint64_t id : {leader % 3 + 1, (leader + 1) % 3 + 1}) {
    Replica& replica = *cluster.at(id).replica;
    REQUIRE(cluster.world.run_until([&] { return !replica.peers().leader(); }));
    take(id, 'a');
    // The callback runs as soon as a leader is known, while request 'b' is still waiting.
    cluster.at(id).replica->find_leader([&, id](const services::Leader&) { take(id, 'c'); });
    take(id, 'b');
  }
  REQUIRE(cluster.world.run_until([&] { return open == 0; }));
  REQUIRE(order.size() == 1);
  CHECK(order.begin()->second == "abc");
}

}  // namespace
}  // namespace ticketd::replica::testing
