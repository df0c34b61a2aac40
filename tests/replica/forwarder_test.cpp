// Changes that a follower sends to the leader together.
#include <doctest/doctest.h>

#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

using services::Reason;
using services::Refusal;
using ticket::Done;
using ticket::Kind;

/// Sends changes to a follower, and collects the answers in the order of the requests.
struct ForwardedChanges : Three {
  ForwardedChanges() : asked(follower()) {
    world.run_for(1'000'000);
    network.service_calls = 0;
  }
  void add(ticket::Request request) {
    ++pending;
    at(asked).tickets->ask(std::move(request), ticket::IfFollower::kForward,
                           [this, &answer = answers.emplace_back()](ticket::Answer given) {
                             answer = std::move(given);
                             --pending;
                           });
  }
  void add_group(std::vector<ticket::Request> requests) {
    ++pending;
    at(asked).tickets->ask(std::move(requests), ticket::IfFollower::kForward,
                           [this](ticket::GroupAnswer given) {
                             group = std::move(given);
                             --pending;
                           });
  }
  void wait() {
    REQUIRE(world.run_until([this] { return pending == 0; }));
  }
  const Done& done(std::size_t index) const { return std::get<Done>(answers.at(index)); }
  Reason why(std::size_t index) const { return std::get<Refusal>(answers.at(index)).why; }

  std::uint64_t asked;
  std::size_t pending = 0;
  std::deque<ticket::Answer> answers;
  ticket::GroupAnswer group;
};

TEST_CASE("waiting changes share a call unless only some have keys, and each gets its answer") {
  ForwardedChanges cluster;
  cluster.add({.sequence = "a"});
  cluster.add({.sequence = "a", .times = 3});
  cluster.add({.sequence = "a"});
  cluster.add({.sequence = "a", .value = 10});
  cluster.add({.sequence = "a", .value = 10});
  cluster.add({.sequence = "b", .value = 10});
  cluster.add({.sequence = "b", .key = "k"});
  cluster.add({.sequence = "b", .key = "k"});
  cluster.add({.kind = Kind::kAdvance, .sequence = "a", .value = 2});
  cluster.wait();
  CHECK(cluster.network.service_calls == 3);
  std::vector<std::uint64_t> firsts(8);
  for (std::size_t i = 0; i < firsts.size(); ++i) firsts[i] = cluster.done(i).first;
  CHECK(firsts == std::vector<std::uint64_t>{0, 1, 4, 5, 15, 0, 10, 10});
  CHECK(cluster.done(0).times == 1);
  CHECK(cluster.done(1).times == 3);
  CHECK_FALSE(cluster.done(6).replayed);
  CHECK(cluster.done(7).replayed);
  CHECK(cluster.why(8) == Reason::kBehind);
}

TEST_CASE("if a sequence runs out during a forwarded batch, only the later requests are refused") {
  constexpr std::uint64_t kLast = std::numeric_limits<std::uint64_t>::max();
  ForwardedChanges cluster;
  cluster.add({.kind = Kind::kAdvance, .sequence = "a", .value = kLast - 3});
  cluster.add({.sequence = "a"});
  cluster.add({.sequence = "a", .times = 3});
  cluster.add({.sequence = "a"});
  cluster.wait();
  CHECK(cluster.done(1).first == kLast - 2);
  CHECK(cluster.done(2).first == kLast - 1);
  CHECK(cluster.done(2).times == 2);
  CHECK(cluster.why(3) == Reason::kOverflow);
}

/// Returns the answer in a form that can be compared.
std::string text_of(const ticket::Answer& answer) {
  const auto* done = std::get_if<Done>(&answer);
  if (done == nullptr) return std::to_string(static_cast<int>(std::get<Refusal>(answer).why));
  return std::to_string(done->first) + " x " + std::to_string(done->times) + " x " +
         std::to_string(done->count) + (done->replayed ? " again" : "");
}

TEST_CASE("changes that arrive together get the same answers as one by one at the leader") {
  ForwardedChanges together;
  Three alone;
  Random random(1);
  for (int burst = 0; burst < 200; ++burst) {
    const std::string name = std::to_string(burst);
    const std::uint64_t near_end = std::numeric_limits<std::uint64_t>::max() - random.below(12);
    std::vector<ticket::Request> requests{{Kind::kAdvance, name, burst % 2 == 0 ? near_end : 0}};
    while (requests.size() < 12) {
      const auto times = static_cast<std::uint32_t>(random.between(1, 3));
      const std::vector<ticket::Request> choices{
          {Kind::kTake, name, random.between(1, 2), "", times},
          {Kind::kIncrement, name, 1, "", times},
          {Kind::kTake, name, 1, name + "-" + std::to_string(times)},
          {Kind::kTake, "other", 1}};
      requests.insert(requests.end(), random.between(1, 4), choices[random.below(choices.size())]);
    }
    together.answers.clear();
    together.asked = random.between(1, 3);
    for (const ticket::Request& request : requests) together.add(request);
    together.wait();
    for (std::size_t i = 0; i < requests.size(); ++i) {
      REQUIRE(text_of(together.answers[i]) ==
              text_of(alone.change(alone.await_leader(), requests[i])));
    }
  }
}

TEST_CASE("changes that exceed one log entry are forwarded in several calls, in order") {
  ForwardedChanges cluster;
  for (std::uint32_t i = 0; i < ticket::kMaxGroup - 1; ++i) cluster.add({.sequence = "a"});
  cluster.add_group({{.sequence = "a"}, {.sequence = "b"}});
  cluster.add({.sequence = "a"});
  cluster.wait();
  CHECK(cluster.network.service_calls == 2);
  CHECK(cluster.done(ticket::kMaxGroup - 2).first == ticket::kMaxGroup - 2);
  const auto& both = std::get<std::vector<ticket::Answer>>(cluster.group);
  CHECK(std::get<Done>(both.at(0)).first == ticket::kMaxGroup - 1);
  CHECK(std::get<Done>(both.at(1)).first == 0);
  CHECK(cluster.done(ticket::kMaxGroup - 1).first == ticket::kMaxGroup);
}

TEST_CASE("a forbidden deletion does not fail the changes that are forwarded with it") {
  ForwardedChanges cluster;
  cluster.add({.sequence = "a"});
  cluster.add({.kind = Kind::kRemove, .sequence = "a", .value = 0});
  cluster.add({.sequence = "a"});
  cluster.wait();
  CHECK(cluster.done(0).first == 0);
  CHECK(cluster.why(1) == Reason::kForbidden);
  CHECK(cluster.done(2).first == 1);
}

TEST_CASE("a new leader gets a retry only for requests that all have an idempotency key") {
  ForwardedChanges cluster;
  cluster.network.lost_replies = 1'000;
  cluster.add({.sequence = "a"});
  cluster.add({.sequence = "a", .key = "single"});
  cluster.add_group({{.sequence = "a", .key = "grouped"}, {.sequence = "a"}});
  REQUIRE(cluster.world.run_until([&] { return cluster.network.lost_replies < 970; }));
  cluster.at(cluster.await_leader()).replica->on_request(net::TransferCall{}, [](const auto&) {});
  REQUIRE(cluster.world.run_until([&] { return cluster.pending <= 1; }));
  cluster.network.lost_replies = 0;
  cluster.wait();
  CHECK(std::holds_alternative<services::Unknown>(cluster.answers.at(0)));
  CHECK(cluster.done(1).first == 1);
  CHECK(cluster.done(1).replayed);
  CHECK(std::holds_alternative<services::Unknown>(cluster.group));
}

TEST_CASE("a refusal of a repeated request with a key does not deny its first attempt") {
  ForwardedChanges cluster;
  const std::uint64_t former = cluster.await_leader();
  cluster.network.lost_replies = 1'000;
  cluster.add({.sequence = "a", .key = "k", .highest = 7});
  REQUIRE(cluster.world.run_until([&] { return cluster.network.lost_replies < 1'000; }));
  cluster.at(former).replica->on_request(net::TransferCall{}, [](const auto&) {});
  REQUIRE(cluster.world.run_until([&] { return !cluster.at(former).replica->leads(); }));
  cluster.network.lost_replies = 0;
  cluster.wait();
  CHECK(std::get<services::Unknown>(cluster.answers.at(0)).message.contains("highest"));
}

TEST_CASE("a request with a key whose reply was lost gets that reply from the same leader") {
  ForwardedChanges cluster;
  cluster.network.lost_replies = 1;
  cluster.add({.sequence = "a", .key = "k"});
  cluster.wait();
  CHECK(cluster.network.service_calls == 2);
  CHECK_FALSE(cluster.done(0).replayed);
}

TEST_CASE("changes that were not forwarded yet are refused when the member closes") {
  ForwardedChanges cluster;
  cluster.add({});
  CHECK(cluster.pending == 1);
  cluster.at(cluster.asked).replica->close();
  CHECK(cluster.pending == 0);
  CHECK(cluster.why(0) == Reason::kNoLeader);
  CHECK(cluster.network.service_calls == 0);
}

}  // namespace
}  // namespace ticketd::replica::testing
