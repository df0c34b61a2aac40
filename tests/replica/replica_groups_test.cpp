// Groups of requests that are carried out atomically.
#include <doctest/doctest.h>

#include <optional>
#include <utility>
#include <vector>

#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;
using services::Refusal;

struct GroupRequests : Three {
  using Answered = std::optional<ticket::GroupAnswer>;

  void ask(std::uint64_t id, std::vector<ticket::Request> requests, Answered& answer) {
    at(id).tickets->ask(std::move(requests), ticket::IfFollower::kRefuse,
                        [&answer](ticket::GroupAnswer a) { answer = std::move(a); });
  }
  ticket::GroupAnswer change(std::uint64_t id, std::vector<ticket::Request> requests) {
    Answered answer;
    ask(id, std::move(requests), answer);
    REQUIRE(world.run_until([&] { return answer.has_value(); }));
    return *answer;
  }
  raft::Index last_index(std::uint64_t id) { return at(id).replica->node().last_index(); }
};

std::uint64_t first(const ticket::GroupAnswer& answer, std::size_t place) {
  return std::get<ticket::Done>(std::get<std::vector<ticket::Answer>>(answer).at(place)).first;
}

TEST_CASE("a group of requests shares one log entry, and each request gets its own answer") {
  GroupRequests cluster;
  const std::uint64_t leader = cluster.await_leader();
  const raft::Index before = cluster.last_index(leader);
  const auto answer = cluster.change(leader, {{.sequence = "a"},
                                              {.sequence = "b", .value = 3},
                                              {.sequence = "a", .times = 4},
                                              {.sequence = "b", .key = "once"},
                                              {.sequence = "a", .key = "once"},
                                              {.sequence = "a"}});
  CHECK(cluster.last_index(leader) == before + 1);
  CHECK(first(answer, 0) == 0);
  CHECK(first(answer, 1) == 0);
  CHECK(first(answer, 2) == 1);
  CHECK(first(answer, 3) == 3);
  const auto& answers = std::get<std::vector<ticket::Answer>>(answer);
  CHECK(std::get<Refusal>(answers.at(4)).why == Reason::kKeyReused);
  CHECK(first(answer, 5) == 5);
}

TEST_CASE(
    "a group of requests is refused as a whole by a follower, or if one request is forbidden") {
  GroupRequests cluster;
  const std::uint64_t follower = cluster.follower();
  const auto answer = cluster.change(follower, {{}, {.sequence = "a"}});
  CHECK(std::get<Refusal>(answer).why == Reason::kNoLeader);
  const std::uint64_t leader = cluster.await_leader();
  const auto forbidden =
      cluster.change(leader, {{}, {.kind = ticket::Kind::kRemove, .sequence = "a", .value = 0}});
  CHECK(std::get<Refusal>(forbidden).why == Reason::kForbidden);
  CHECK(std::get<ticket::Done>(cluster.take(leader)).first == 1);
}

TEST_CASE("a group of requests has an unknown outcome if the leader loses its followers") {
  GroupRequests cluster;
  const std::uint64_t leader = cluster.await_leader();
  GroupRequests::Answered answer;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    if (id != leader) cluster.crash(id);
  }
  cluster.ask(leader, {{}, {.sequence = "a"}, {}}, answer);
  REQUIRE(cluster.world.run_until([&] { return answer.has_value(); }));
  CHECK(std::holds_alternative<services::Unknown>(*answer));
}

}  // namespace
}  // namespace ticketd::replica::testing
