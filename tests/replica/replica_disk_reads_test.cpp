// Requests whose records are not cached, also while the disk is slow or hangs.
#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <vector>

#include "tests/replica/sequences.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;
using services::Refusal;
using ticket::Done;
using ticket::Listing;
using ticket::Lookup;
using ticket::QueryResult;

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

TEST_CASE("no request of a series makes the event loop of a member wait for the disk") {
  Sequences cluster;
  cluster.settle();
  const series::Document imported{.reference = "old", .number = 1, .text = "25-1"};
  // Only the labels of the periods show that the new format cannot print an issued number.
  for (const series::Request& request : std::vector<series::Request>{
           series::Declare{"a", {"{period}-{number}"}}, series::Take{"a", "first", "26"},
           series::Insert{"a", "25", series::Source::kImport, {imported}},
           series::Reformat{"a", "R{period}-{number}"}, series::FindNumber{"a", "26-1"},
           series::VoidNumber{"a", "26-1", "why"}, series::Void{"a", "old", "why"},
           series::Close{"a", "25", 1}, series::SetOperatorPause{"a"},
           series::Declare{"d", {"{year}-{number}"}},
           series::Take{"d", "first", "", "", series::Date::of(1970, 1, 1)},
           series::Continue{"d", "1969", 5},
           series::Take{"d", "second", "", "", series::Date::of(1970, 1, 1), "", "1969-5"},
           series::Correct{"d", "1969", 0, 5}, series::Continue{"d", "1968", 5},
           series::CloseUntil{"d", series::Date::of(1969, 12, 31)}}) {
    CAPTURE(request.index());
    for (auto& [id, node] : cluster.nodes) node.disk->clear_cache();
    std::optional<series::Answer> answer;
    cluster.at(cluster.follower()).services->series.ask(request, [&answer](series::Answer given) {
      answer = std::move(given);
    });
    REQUIRE(cluster.world.run_until([&answer] { return answer.has_value(); }));
    CHECK(std::get<series::Outcome>(answer.value()).message == "");
    cluster.settle();
    for (auto& [id, node] : cluster.nodes) REQUIRE(node.disk->blocking_reads() == 0);
  }
}

TEST_CASE("every member loads the periods of all series that one entry goes through") {
  Sequences cluster;
  cluster.settle();
  auto& leader = cluster.at(cluster.await_leader());
  const std::vector<std::string> names{"a", "b", "c", "d"};
  const auto ask_each = [&](auto request) {
    std::size_t answers = 0;
    for (const std::string& name : names) {
      request.series = name;
      leader.services->series.ask(request, [&answers](const series::Answer& answer) {
        CHECK(std::get<series::Outcome>(answer).verdict == series::Verdict::kDone);
        ++answers;
      });
    }
    REQUIRE(cluster.world.run_until([&] { return answers == names.size(); }));
    cluster.settle();
  };
  ask_each(series::Declare{"", {"{year}-{number}"}});
  ask_each(series::Continue{"", "1969", 5});
  for (auto& [id, node] : cluster.nodes) node.disk->clear_cache();
  const raft::Index before = leader.replica->position().index;
  ask_each(series::CloseUntil{"", series::Date::of(1969, 12, 31)});
  REQUIRE(leader.replica->position().index <= before + 2);
  for (auto& [id, node] : cluster.nodes) CHECK(node.disk->blocking_reads() == 0);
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

TEST_CASE("a member applies no entry while its disk is behind, and goes on afterward") {
  Sequences cluster;
  cluster.done(take("a"));
  cluster.settle();
  auto& follower = cluster.at(cluster.await_leader() % 3 + 1);
  const raft::Index applied = follower.replica->position().index;
  follower.disk->behind = true;
  cluster.done(take("a"));
  cluster.world.run_for(200'000);
  CHECK(follower.replica->position().index == applied);
  follower.disk->behind = false;
  cluster.settle();
  CHECK(follower.replica->position().index > applied);
}

TEST_CASE("a follower has caught up only when it has applied what was acknowledged before") {
  Sequences cluster;
  cluster.settle();
  auto& follower = cluster.at(cluster.await_leader() % 3 + 1);
  const auto catches_up = [&](raft::Micros behind_for) {
    follower.disk->behind = true;
    cluster.done(take("a"));
    cluster.world.after(behind_for, [&] { follower.disk->behind = false; });
    std::optional<bool> is_current;
    follower.replica->catch_up(500'000, [&](bool answer) { is_current = answer; });
    REQUIRE(cluster.world.run_until([&] { return is_current.has_value(); }));
    CHECK(follower.disk->behind != is_current);
    return is_current.value();
  };
  CHECK(catches_up(200'000));
  CHECK_FALSE(catches_up(900'000));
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

TEST_CASE("a leader hands over leadership if disk reads hang, even if its clients only read") {
  for (const ticket::Read& read :
       {ticket::Read{Lookup{{"b"}}}, ticket::Read{Listing{"", "", 10}}}) {
    Sequences cluster;
    cluster.settle();
    Cluster::Node& leader = cluster.at(cluster.await_leader());
    leader.disk->clear_cache();
    leader.disk->hang_reads();
    leader.tickets->ask(read, ticket::IfFollower::kRefuse, [](const ticket::QueryAnswer&) {});
    CHECK(cluster.world.run_until([&] { return !leader.replica->leads(); }));
  }
}

TEST_CASE("a leader keeps leading while all disks read slowly but in time, whatever it applies") {
  for (const raft::Micros read_time : {2 * kSecond, 9 * kSecond / 2}) {
    Sequences cluster;
    Cluster::Node& leader = cluster.at(cluster.await_leader());
    const raft::Term term = leader.replica->node().current_term();
    for (auto& [id, node] : cluster.nodes) node.disk->prefetch_time = read_time;
    // The requests themselves may time out.
    const auto ignore = [](const auto&) {};
    const auto tickets = [&] {
      leader.tickets->ask(take("a", 1, "key"), ticket::IfFollower::kRefuse, ignore);
    };
    const auto locks = [&] { leader.services->locks.ask(lock::Take{"a", "ann", 1}, ignore); };
    std::vector<std::function<void()>> changes{tickets, tickets, locks, locks};
    for (const series::Request& request : std::vector<series::Request>{
             series::Declare{"a"}, series::Continue{"a", "", 5}, series::Take{"a", "first"},
             series::Take{"a", "first"}, series::Void{"a", "first", "why"}}) {
      changes.emplace_back([&, request] { leader.services->series.ask(request, ignore); });
    }
    for (const auto& change : changes) {
      const raft::Index before = leader.replica->position().index;
      for (auto& [id, node] : cluster.nodes) node.disk->clear_cache();
      change();
      cluster.world.run_for(5 * read_time);
      REQUIRE(leader.replica->node().current_term() == term);
      REQUIRE(leader.replica->position().index > before);
    }
  }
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
    const bool full = std::get<Refusal>(answer).message.contains("too many");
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

TEST_CASE("the bytes of waiting queries are limited, for each kind of query") {
  const std::string name(ticket::kMaxNameBytes, 'n');
  const Lookup large{std::vector(256, name)}, small{{name}};
  const std::size_t fitting =
      (64 << 20) / (sizeof(ticket::Query) + 256 * (sizeof(std::string) + name.size()));
  std::size_t answered = 0;
  Cluster cluster;
  cluster.bootstrap(1);
  cluster.await_leader();
  cluster.at(1).disk->clear_cache();
  cluster.at(1).disk->hang_reads();
  const auto refusals = [&](const ticket::Read& read, std::size_t times) {
    for (answered = 0; times > 0; --times) {
      cluster.at(1).tickets->ask(read, ticket::IfFollower::kRefuse,
                                 [&answered](const ticket::QueryAnswer&) { ++answered; });
    }
    return answered;
  };
  for (const bool stale : {false, true}) {
    CHECK(refusals({large, stale}, fitting + 2) == 2);
    CHECK(refusals({small, true, 1}, 256) > 0);
    cluster.world.run_for(6'000'000);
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
    cluster.at(id).replica->confirm_read([&results, name](bool confirmed) {
      results += {name, confirmed ? '+' : '-'};
    });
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
