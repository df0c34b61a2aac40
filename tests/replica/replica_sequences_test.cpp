// Named sequences, idempotency keys and reads, on replicas in virtual time.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/replica/sequences.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;
using services::Refusal;
using ticket::Done;
using ticket::Kind;
using ticket::Listing;
using ticket::Lookup;
using ticket::QueryResult;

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
  CHECK(*cluster.at(1).ended == End::kOutdated);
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

}  // namespace
}  // namespace ticketd::replica::testing
