// Named sequences, idempotency keys and reads, on replicas in virtual time.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using ticket::Done;
using ticket::Kind;
using ticket::Listing;
using ticket::Lookup;
using services::Reason;
using services::Refusal;
using ticket::QueryResult;

/// A cluster whose leader receives the requests.
struct Sequences : Three {
  Done done(ticket::Request request) {
    const auto answer = change(await_leader(), std::move(request));
    REQUIRE(std::holds_alternative<Done>(answer));
    return std::get<Done>(answer);
  }
  Reason refused(ticket::Request request) {
    const auto answer = change(await_leader(), std::move(request));
    REQUIRE(std::holds_alternative<Refusal>(answer));
    return std::get<Refusal>(answer).why;
  }
  std::optional<std::uint64_t> last(const std::string& sequence) {
    const auto answer = read(await_leader(), Lookup{{sequence}});
    REQUIRE(std::holds_alternative<QueryResult>(answer));
    return std::get<QueryResult>(answer).found.at(0).last;
  }
};

ticket::Request take(std::string sequence, std::uint64_t count = 1, std::string key = {}) {
  return {Kind::kTake, std::move(sequence), count, std::move(key)};
}

// --- Changes -------------------------------------------------------------------------------------

TEST_CASE("a named sequence supports taking numbers, advancing and deleting") {
  Sequences cluster;
  CHECK(cluster.done(take("orders")).first == 0);
  CHECK(cluster.done(take("orders", 5)).first == 1);
  CHECK(cluster.done({Kind::kAdvance, "orders", 99, ""}).first == 99);
  CHECK(cluster.done(take("orders")).first == 100);
  CHECK(cluster.refused({Kind::kAdvance, "orders", 99, ""}) == Reason::kBehind);
  CHECK(cluster.refused({Kind::kRemove, "orders", 0, ""}) == Reason::kForbidden);
  CHECK(cluster.last("orders") == 100);
  cluster.allow_delete = true;
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    cluster.crash(id);
    cluster.restart(id);
  }
  CHECK(cluster.done({Kind::kRemove, "orders", 0, ""}).count == 1);
  CHECK(cluster.last("orders") == std::nullopt);
  cluster.settle();
}

TEST_CASE("a retry gets the original answer from any leader, even after all nodes crashed") {
  Sequences cluster;
  CHECK(cluster.done(take("a", 3, "key")).first == 0);
  cluster.done(take("a"));
  const std::uint64_t leader = cluster.await_leader();
  cluster.crash(leader);
  Done again = cluster.done(take("a", 3, "key"));
  CHECK(again.first == 0);
  CHECK(again.count == 3);
  CHECK(again.replayed);
  cluster.restart(leader);
  for (const std::uint64_t id : {1u, 2u, 3u}) cluster.crash(id);
  for (const std::uint64_t id : {1u, 2u, 3u}) cluster.restart(id);
  again = cluster.done(take("a", 3, "key"));
  CHECK(again.first == 0);
  CHECK(again.replayed);
  CHECK(cluster.refused(take("a", 4, "key")) == Reason::kKeyReused);
  CHECK(cluster.last("a") == 3);
  cluster.settle();
}

TEST_CASE("a retry gets the original answer from a node that caught up through a snapshot") {
  Sequences cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t away = cluster.follower();
  cluster.crash(away);
  cluster.done(take("a", 3, "key"));
  for (int i = 0; i < 100; ++i) cluster.done(take("b"));
  cluster.world.run_for(1'000'000);
  cluster.at(leader).disk->checkpoint(5);
  cluster.world.run_for(1'000);
  cluster.restart(away);
  cluster.settle();
  cluster.ask(leader, net::TransferCall{raft::NodeId(away)});
  REQUIRE(cluster.await_leader() == away);
  CHECK(cluster.done(take("a", 3, "key")).replayed);
  CHECK(cluster.done(take("b")).first == 100);
}

TEST_CASE(
    "when too many idempotency keys are remembered, new ones are refused until old ones expire") {
  Cluster cluster;
  cluster.key_limits = {.age_us = 10'000'000, .keys = 2};
  cluster.bootstrap(1);
  cluster.await_leader();
  const auto why = [&](std::string key) -> std::optional<Reason> {
    const auto answer = cluster.change(1, take("a", 1, std::move(key)));
    const auto* refused = std::get_if<Refusal>(&answer);
    return refused == nullptr ? std::nullopt : std::optional(refused->why);
  };
  CHECK_FALSE(why("1"));
  CHECK_FALSE(why("2"));
  CHECK(why("3") == Reason::kKeysFull);
  cluster.world.run_for(5'000'000);
  CHECK(why("3") == Reason::kKeysFull);
  cluster.world.run_for(6'000'000);
  CHECK_FALSE(why("3"));
}

TEST_CASE("a node stops at a command that it does not know, without applying it") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  CHECK(std::get<Done>(cluster.change(1, take("a"))).first == 0);
  cluster.crash(1);
  DurableState& durable = *cluster.at(1).durable;
  const raft::Index next = durable.log.back().index + 1;
  const raft::Term term = durable.hard_state.current_term;
  durable.log.push_back({next, term, raft::EntryType::kCommand, raft::Payload("\x63\x01")});
  cluster.restart(1);
  REQUIRE(cluster.world.run_until([&] { return cluster.at(1).ended.has_value(); }));
  CHECK(*cluster.at(1).ended == End::kDamaged);
  CHECK(cluster.at(1).end_message.find("service 99") != std::string::npos);
  CHECK(cluster.at(1).replica->position().index < next);
}

// --- Reads ---------------------------------------------------------------------------------------

TEST_CASE("concurrent reads share one heartbeat round instead of appending to the log") {
  Sequences cluster;
  cluster.done(take("a", 7));
  const std::uint64_t leader = cluster.await_leader();
  const raft::Index before = cluster.at(leader).replica->node().last_index();
  int answered = 0;
  for (int i = 0; i < 100; ++i) {
    cluster.at(leader).tickets->ask(ticket::Read{Lookup{{"a", "b"}}}, ticket::IfFollower::kRefuse,
                                    [&](ticket::QueryAnswer answer) {
                                      const auto& found = std::get<QueryResult>(answer).found;
                                      REQUIRE(found.size() == 2);
                                      CHECK(found[0] == ticket::Found{"a", 6});
                                      CHECK(found[1] == ticket::Found{"b", std::nullopt});
                                      ++answered;
                                    });
  }
  REQUIRE(cluster.world.run_until([&] { return answered == 100; }));
  CHECK(cluster.at(leader).replica->node().last_index() == before);
}

TEST_CASE("sequences are listed in pages, in byte order") {
  Sequences cluster;
  for (const char* name : {"b", "ab", "a", "\xff", "aa"}) cluster.done(take(name));
  cluster.done(take(""));
  const std::uint64_t leader = cluster.await_leader();
  const auto page = [&](Listing listing) {
    const auto answer = cluster.read(leader, std::move(listing));
    const auto& result = std::get<QueryResult>(answer);
    std::string names;
    for (const auto& found : result.found) names += found.sequence + ",";
    return names + (result.more ? "more" : "end");
  };
  CHECK(page({"", "", 10}) == "a,aa,ab,b,\xff,end");
  CHECK(page({"", "", 2}) == "a,aa,more");
  CHECK(page({"", "aa", 2}) == "ab,b,more");
  CHECK(page({"", "b", 1}) == "\xff,end");
  CHECK(page({"a", "", 10}) == "a,aa,ab,end");
  CHECK(page({"a", "aa", 10}) == "ab,end");
  CHECK(page({"c", "", 10}) == "end");
}

TEST_CASE("a follower forwards reads to the leader, but answers stale reads itself") {
  Sequences cluster;
  cluster.done(take("a", 7));
  cluster.settle();
  const std::uint64_t follower = cluster.follower();
  Replica& replica = *cluster.at(follower).replica;
  ticket::Api& tickets = *cluster.at(follower).tickets;
  std::optional<ticket::QueryAnswer> answer;
  const auto note = [&](ticket::QueryAnswer a) { answer = std::move(a); };
  tickets.ask(ticket::Read{Lookup{{"a"}}}, ticket::IfFollower::kForward, note);
  REQUIRE(cluster.world.run_until([&] { return answer.has_value(); }));
  CHECK(std::get<QueryResult>(*answer).found.at(0).last == 6);
  tickets.ask(ticket::Read{Lookup{{"a"}}}, ticket::IfFollower::kRefuse, note);
  CHECK(std::get<Refusal>(*answer).why == Reason::kNoLeader);
  tickets.ask(ticket::Read{Lookup{{"a"}}, true}, ticket::IfFollower::kForward, note);
  CHECK(std::get<QueryResult>(*answer).found.at(0).last == 6);
  CHECK(std::get<QueryResult>(*answer).applied_index == replica.position().index.value);
}

TEST_CASE("a leader that is cut off does not answer reads from its own state") {
  Sequences cluster;
  cluster.done(take("a"));
  const std::uint64_t old_leader = cluster.await_leader();
  cluster.network.cut(raft::NodeId(old_leader));
  std::optional<ticket::QueryAnswer> answer;
  cluster.at(old_leader)
      .tickets->ask(ticket::Read{Lookup{{"a"}}}, ticket::IfFollower::kRefuse,
                    [&](ticket::QueryAnswer a) { answer = std::move(a); });
  const std::uint64_t new_leader = cluster.await_leader();
  CHECK(std::get<Done>(cluster.change(new_leader, take("a"))).first == 1);
  REQUIRE(cluster.world.run_until([&] { return answer.has_value(); }));
  CHECK(std::holds_alternative<Refusal>(*answer));
}

TEST_CASE("reads without a quorum are refused within the request timeout") {
  Sequences cluster;
  const std::uint64_t leader = cluster.await_leader();
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    if (id != leader) cluster.crash(id);
  }
  const raft::Time asked = cluster.world.now();
  const auto answer = cluster.read(leader, Lookup{{"a"}});
  CHECK(std::holds_alternative<Refusal>(answer));
  CHECK(cluster.world.now() - asked <= 5'000'000);
}

TEST_CASE("close() answers all pending reads, whatever stage they have reached") {
  Sequences cluster;
  const std::uint64_t leader = cluster.await_leader();
  for (auto& [id, node] : cluster.nodes) node.disk->clear_cache();
  int answers = 0;
  const auto count = [&](const ticket::QueryAnswer&) { ++answers; };
  Replica& replica = *cluster.at(leader).replica;
  ticket::Api& tickets = *cluster.at(leader).tickets;
  tickets.ask(ticket::Read{Lookup{{"cold"}}, true}, ticket::IfFollower::kForward, count);
  tickets.ask(ticket::Read{Lookup{{"a"}}}, ticket::IfFollower::kRefuse, count);
  cluster.world.run_for(50);
  tickets.ask(ticket::Read{Lookup{{"a"}}}, ticket::IfFollower::kRefuse, count);
  replica.close();
  CHECK(answers == 3);
}

// --- Uncached records ----------------------------------------------------------------------------

TEST_CASE("every member reads uncached records before it applies the entry that needs them") {
  Sequences cluster;
  cluster.done(take("a", 3, "key"));
  cluster.settle();
  for (auto& [id, node] : cluster.nodes) node.disk->clear_cache();
  const std::uint64_t leader = cluster.await_leader();
  std::vector<std::uint64_t> firsts;
  const auto note = [&](const ticket::Answer& answer) {
    firsts.push_back(std::get<Done>(answer).first);
  };
  cluster.at(leader).tickets->ask(take("a"), ticket::IfFollower::kRefuse, note);
  cluster.world.run_for(20);
  cluster.at(leader).tickets->ask(take("a", 3, "key"), ticket::IfFollower::kRefuse, note);
  cluster.at(leader).tickets->ask(take("b"), ticket::IfFollower::kRefuse, note);
  REQUIRE(cluster.world.run_until([&] { return firsts.size() == 3; }));
  CHECK(firsts == std::vector<std::uint64_t>{3, 0, 0});
  cluster.settle();
  for (auto& [id, node] : cluster.nodes) CHECK(node.disk->prefetched > 0);
}

TEST_CASE("a leader prefetches records while the entry that needs them is being committed") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  FakeDisk& disk = *cluster.at(1).disk;
  disk.clear_cache();
  disk.flush = disk.prefetch_time = 10'000;
  const raft::Time asked = cluster.world.now();
  CHECK(std::holds_alternative<Done>(cluster.change(1, take("a"))));
  CHECK(cluster.world.now() - asked < 15'000);
}

TEST_CASE("a long lookup reads its records in parts, so that it does not hold up log entries") {
  Sequences cluster;
  cluster.done(take("name-7", 5));
  cluster.settle();
  const std::uint64_t leader = cluster.await_leader();
  FakeDisk& disk = *cluster.at(leader).disk;
  disk.clear_cache();
  Lookup lookup;
  for (int i = 0; i < 10'000; ++i) lookup.sequences.push_back("name-" + std::to_string(i));
  const auto answer = cluster.read(leader, lookup);
  const auto& found = std::get<QueryResult>(answer).found;
  REQUIRE(found.size() == 10'000);
  CHECK(found[7].last == 4);
  CHECK(found[9'999] == ticket::Found{"name-9999", std::nullopt});
  CHECK(disk.largest_prefetch == 1'024);
}

TEST_CASE("many small concurrent queries are answered quickly, because they share disk reads") {
  Sequences cluster;
  const std::uint64_t leader = cluster.await_leader();
  FakeDisk& disk = *cluster.at(leader).disk;
  disk.clear_cache();
  std::size_t answered = 0;
  const auto count = [&](const ticket::QueryAnswer& answer) {
    if (std::holds_alternative<QueryResult>(answer)) ++answered;
  };
  for (int i = 0; i < 300; ++i) {
    cluster.at(leader).tickets->ask(ticket::Read{Lookup{{"a" + std::to_string(i), "b"}}},
                                    ticket::IfFollower::kRefuse, count);
    if (i % 100 == 0)
      cluster.at(leader).tickets->ask(ticket::Read{Listing{"", "", 10}},
                                      ticket::IfFollower::kRefuse, count);
  }
  const raft::Time asked = cluster.world.now();
  REQUIRE(cluster.world.run_until([&] { return answered == 303; }));
  CHECK(cluster.world.now() - asked < 50'000);
}

TEST_CASE("if disk reads hang, the leader hands over leadership, and every request is answered") {
  Sequences cluster;
  const std::uint64_t leader = cluster.await_leader();
  FakeDisk& disk = *cluster.at(leader).disk;
  disk.clear_cache();
  disk.hang_reads();
  std::optional<ticket::Answer> change;
  std::optional<net::Reply> members;
  std::optional<ticket::QueryAnswer> read;
  Replica& replica = *cluster.at(leader).replica;
  ticket::Api& tickets = *cluster.at(leader).tickets;
  tickets.ask(take("a"), ticket::IfFollower::kRefuse,
              [&](ticket::Answer a) { change = std::move(a); });
  cluster.world.run_for(100'000);
  replica.on_request(net::MembersCall{}, [&](net::Reply r) { members = std::move(r); });
  tickets.ask(ticket::Read{Lookup{{"b"}}}, ticket::IfFollower::kRefuse,
              [&](ticket::QueryAnswer a) { read = std::move(a); });
  const raft::Time asked = cluster.world.now();
  REQUIRE(cluster.world.run_until([&] { return change && members && read; }));
  CHECK(cluster.world.now() - asked <= 5'000'000);
  CHECK(std::holds_alternative<services::Unknown>(*change));
  CHECK(std::holds_alternative<net::ErrorReply>(*members));
  CHECK(std::holds_alternative<Refusal>(*read));
  REQUIRE(cluster.world.run_until([&] { return replica.node().role() != raft::Role::kLeader; }));
  CHECK(std::get<Done>(cluster.change(cluster.await_leader(), take("a"))).first == 1);
}

TEST_CASE("the number of waiting queries is limited, even while disk reads hang") {
  constexpr std::size_t kMaxWaiting = 65'536;
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  cluster.at(1).disk->clear_cache();
  cluster.at(1).disk->hang_reads();
  Replica& replica = *cluster.at(1).replica;
  ticket::Api& tickets = *cluster.at(1).tickets;
  std::size_t refused = 0, expired = 0;
  const auto note = [&](const ticket::QueryAnswer& answer) {
    const bool full = std::get<Refusal>(answer).message.find("too many") != std::string::npos;
    ++(full ? refused : expired);
  };
  for (int round = 1; round <= 2; ++round) {
    for (std::size_t i = 0; i < kMaxWaiting + 100; ++i) {
      if (i % 2 == 0)
        tickets.ask(ticket::Read{Lookup{{"cold"}}, true}, ticket::IfFollower::kForward, note);
      if (i % 2 == 1)
        tickets.ask(ticket::Read{Lookup{{"cold"}}}, ticket::IfFollower::kRefuse, note);
    }
    CHECK(refused == static_cast<std::size_t>(round) * 100);
    replica.check_invariants();
    cluster.world.run_for(1'000'000);
    replica.check_invariants();
    cluster.world.run_for(5'000'000);
    replica.check_invariants();
    CHECK(expired == static_cast<std::size_t>(round) * kMaxWaiting);
  }
}

TEST_CASE("the queue of confirmed reads is limited while entries cannot be applied") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  cluster.at(1).disk->clear_cache();
  cluster.at(1).disk->hang_reads();
  Replica& replica = *cluster.at(1).replica;
  ticket::Api& tickets = *cluster.at(1).tickets;
  tickets.ask(take("a"), ticket::IfFollower::kRefuse, [](const ticket::Answer&) {});
  cluster.world.run_for(100'000);
  REQUIRE(replica.node().commit_index() > replica.position().index);
  std::size_t answered = 0;
  constexpr std::size_t kRounds = 20'000;
  for (std::size_t i = 0; i < kRounds; ++i) {
    tickets.ask(ticket::Read{Lookup{{"b"}}}, ticket::IfFollower::kRefuse,
                [&](const ticket::QueryAnswer& answer) {
                  CHECK(std::holds_alternative<Refusal>(answer));
                  ++answered;
                });
    cluster.world.run_for(10);
    if (i % 1'000 == 0) replica.check_invariants();
  }
  bool is_full = false;
  for (std::size_t reads = kRounds; !is_full; ++reads) {
    REQUIRE(reads < 1'000'000);
    replica.confirm_read([&is_full](bool /*confirmed*/) { is_full = true; });
  }
  replica.check_invariants();
  std::optional<net::Reply> members;
  replica.on_request(net::MembersCall{}, [&](net::Reply r) { members = std::move(r); });
  REQUIRE(members.has_value());
  CHECK(std::get<net::ErrorReply>(*members).code == Reason::kBusy);
  REQUIRE(cluster.world.run_until([&] { return answered == kRounds; }));
  replica.close();  // the remaining callbacks refer to local variables
}

TEST_CASE("reads are confirmed in order, and fail in time if the majority is gone") {
  Cluster cluster;
  cluster.bootstrap(1);
  REQUIRE(cluster.join(2));
  REQUIRE(cluster.join(3));
  const std::uint64_t leader = cluster.await_leader();
  std::string results;
  const auto read = [&](std::uint64_t id, char name) {
    cluster.at(id).replica->confirm_read(
        [&results, name](bool confirmed) { results += {name, confirmed ? '+' : '-'}; });
  };
  read(leader % 3 + 1, 'a');
  read(leader, 'b');
  read(leader, 'c');
  CHECK(results == "a-");
  cluster.world.run_for(100'000);
  CHECK(results == "a-b+c+");

  cluster.crash(leader % 3 + 1);
  cluster.crash((leader + 1) % 3 + 1);
  read(leader, 'd');
  cluster.world.run_for(1'000);
  read(leader, 'e');
  cluster.world.run_for(cluster.at(leader).replica->timeout());
  CHECK(results == "a-b+c+d-e-");
}

TEST_CASE("if a node crashes while reading a request's records, the request can be retried") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  cluster.at(1).disk->clear_cache();
  cluster.at(1).disk->hang_reads();
  std::optional<ticket::Answer> answer;
  cluster.at(1).tickets->ask(take("a", 2, "key"), ticket::IfFollower::kRefuse,
                             [&](ticket::Answer a) { answer = std::move(a); });
  cluster.world.run_for(100'000);
  CHECK_FALSE(answer.has_value());
  cluster.crash(1);
  REQUIRE(answer.has_value());
  CHECK(std::holds_alternative<services::Unknown>(*answer));
  cluster.restart(1);
  cluster.await_leader();
  const Done again = std::get<Done>(cluster.change(1, take("a", 2, "key")));
  CHECK(again.first == 0);
  CHECK(again.replayed);
}

TEST_CASE("requests that a callback makes during close() are also answered") {
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  Replica& replica = *cluster.at(1).replica;
  ticket::Api& tickets = *cluster.at(1).tickets;
  int answers = 0;
  tickets.ask(ticket::Read{Lookup{{"a"}}}, ticket::IfFollower::kRefuse,
              [&](const ticket::QueryAnswer&) {
                ++answers;
                tickets.ask(ticket::Read{Lookup{{"a"}}}, ticket::IfFollower::kRefuse,
                            [&](const ticket::QueryAnswer&) { ++answers; });
                replica.find_leader([&](const services::Leader&) { ++answers; });
                tickets.ask(take("a"), ticket::IfFollower::kRefuse,
                            [&](const ticket::Answer&) { ++answers; });
              });
  replica.close();
  CHECK(answers == 4);
}

TEST_CASE("a lookup first reads uncached records from disk") {
  Sequences cluster;
  cluster.done(take("a", 7));
  cluster.settle();
  for (auto& [id, node] : cluster.nodes) node.disk->clear_cache();
  const auto& disk = cluster.at(cluster.await_leader()).disk;
  const auto before = disk->prefetched;
  CHECK(cluster.last("a") == 6);
  CHECK(disk->prefetched == before + 1);
}

}  // namespace
}  // namespace ticketd::replica::testing
