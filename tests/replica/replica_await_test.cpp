// Clients that wait until a sequence has reached a number.
#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;
using services::Refusal;
using ticket::Done;
using ticket::QueryAnswer;
using ticket::QueryResult;

struct WaitingReads : Three {
  struct Wait {
    std::optional<QueryAnswer> answer;
    bool over() const { return answer.has_value(); }
    std::optional<std::uint64_t> last() const {
      REQUIRE(std::holds_alternative<QueryResult>(*answer));
      return std::get<QueryResult>(*answer).found.at(0).last;
    }
    Reason refused() const {
      REQUIRE(std::holds_alternative<Refusal>(*answer));
      return std::get<Refusal>(*answer).why;
    }
  };
  std::shared_ptr<Wait> await(std::uint64_t id, std::uint64_t at_least, bool stale = false) {
    auto wait = std::make_shared<Wait>();
    at(id).tickets->ask(ticket::Read{ticket::Lookup{{"a"}}, stale, at_least},
                        ticket::IfFollower::kForward, [wait](QueryAnswer answer) {
                          REQUIRE_FALSE(wait->over());
                          wait->answer = std::move(answer);
                        });
    return wait;
  }
  void take(std::uint64_t count) {
    const auto answer = change(await_leader(), {.sequence = "a", .value = count});
    REQUIRE(std::holds_alternative<Done>(answer));
  }
  void run_until_over(const std::shared_ptr<Wait>& wait) {
    REQUIRE(world.run_until([&] { return wait->over(); }));
  }
};

TEST_CASE("on any node, a read that waits for a number returns as soon as the number is issued") {
  WaitingReads cluster;
  for (const std::uint64_t id : {cluster.await_leader(), cluster.follower()}) {
    CAPTURE(id);
    const std::uint64_t next = id == cluster.await_leader() ? 0 : 10;
    const auto first = cluster.await(id, next + 4);
    const auto second = cluster.await(id, next + 9);
    cluster.take(4);
    cluster.world.run_for(100'000);
    CHECK_FALSE(first->over());
    cluster.take(2);
    cluster.run_until_over(first);
    CHECK(first->last() == next + 5);
    CHECK_FALSE(second->over());
    cluster.take(4);
    cluster.run_until_over(second);
    CHECK(second->last() == next + 9);
    const auto issued = cluster.await(id, next + 9);
    cluster.run_until_over(issued);
    CHECK(issued->last() == next + 9);
    cluster.at(id).replica->check_invariants();
  }
}

TEST_CASE("a read with at_least=0 returns when the first number is issued") {
  WaitingReads cluster;
  const auto first = cluster.await(cluster.await_leader(), 0);
  cluster.world.run_for(100'000);
  CHECK_FALSE(first->over());
  cluster.take(1);
  cluster.run_until_over(first);
  CHECK(first->last() == 0);
}

TEST_CASE("if a read times out waiting for a number, it is refused as busy so the client retries") {
  WaitingReads cluster;
  const std::uint64_t id = cluster.follower();
  const auto wait = cluster.await(id, 5);
  cluster.world.run_for(4'900'000);
  CHECK_FALSE(wait->over());
  cluster.world.run_for(200'000);
  REQUIRE(wait->over());
  CHECK(wait->refused() == Reason::kBusy);
  cluster.take(9);  // nobody is waiting for this number any more
  cluster.settle();
  cluster.at(id).replica->check_invariants();
}

TEST_CASE("a read that waits for a ticket number returns if a snapshot includes that number") {
  WaitingReads cluster;
  const std::uint64_t leader = cluster.await_leader();
  const std::uint64_t away = cluster.follower();
  cluster.network.cut(raft::NodeId(away));
  cluster.take(10);
  cluster.world.run_for(1'000'000);
  cluster.at(leader).disk->checkpoint(0);
  cluster.world.run_for(1'000);
  const auto wait = cluster.await(away, 9, true);
  cluster.network.heal();
  cluster.run_until_over(wait);
  CHECK(wait->last() == 9);
}

TEST_CASE("without a leader, only a stale read can wait for a ticket number") {
  WaitingReads cluster;
  cluster.take(1);
  cluster.settle();
  const std::uint64_t leader = cluster.await_leader();
  for (const std::uint64_t id : {1u, 2u, 3u}) {
    if (id != leader) cluster.crash(id);
  }
  cluster.world.run_for(2'000'000);
  const auto strict = cluster.await(leader, 0);
  const auto stale = cluster.await(leader, 0, true);
  CHECK(stale->last() == 0);
  cluster.run_until_over(strict);
  CHECK(strict->refused() == Reason::kNoLeader);
}

TEST_CASE("a node that shuts down answers all reads that are waiting for a number") {
  WaitingReads cluster;
  const std::uint64_t id = cluster.follower();
  const auto wait = cluster.await(id, 5, true);
  cluster.at(id).replica->shut_down([] {});
  REQUIRE(wait->over());
  CHECK(wait->refused() == Reason::kNoLeader);
  const auto late = cluster.await(id, 5, true);
  CHECK(late->over());
}

}  // namespace
}  // namespace ticketd::replica::testing
