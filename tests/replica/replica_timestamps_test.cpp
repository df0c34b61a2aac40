// Timestamps in a cluster. The simulator tests them under faults.
#include <doctest/doctest.h>

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "services/verdict.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

/// Three voters whose clocks agree, long after their election.
struct ThreeWithTimestamps : Three {
  static constexpr std::uint64_t kOriginMs = 1'800'000'000'000;

  ThreeWithTimestamps() {
    for (auto& [id, node] : nodes) node.clock_origin_ms = kOriginMs;
    world.run_for(3 * kSecond);
  }
  std::uint64_t true_time_us() const { return kOriginMs * 1'000 + world.now().value; }
  std::uint64_t take_timestamp(std::uint64_t id) {
    std::optional<timestamp::Answer> answer;
    at(id).services->timestamps.take({}, [&answer](const auto& given) { answer = given; });
    REQUIRE(world.run_until([&answer] { return answer.has_value(); }));
    REQUIRE(std::holds_alternative<timestamp::Taken>(*answer));
    return std::get<timestamp::Taken>(*answer).first;
  }
  /// Returns true if a timestamp comes within 2 ms, and shows the true time as exactly.
  bool is_prompt_and_exact(std::uint64_t id) {
    const std::uint64_t sent_us = true_time_us();
    const std::uint64_t taken = take_timestamp(id);
    return true_time_us() <= sent_us + 2'000 && taken + 2'000 >= sent_us && taken <= true_time_us();
  }
  raft::Index log_end() { return at(await_leader()).replica->node().last_index(); }
};

TEST_CASE_FIXTURE(ThreeWithTimestamps, "a follower's requests for timestamps share one call") {
  timestamp::Api& timestamps = at(follower()).services->timestamps;
  const std::size_t calls = network.service_calls;
  const raft::Index before = log_end();
  std::vector<std::uint64_t> firsts;
  for (int i = 0; i < 100; ++i) {
    timestamps.take({.count = 10}, [&firsts](const timestamp::Answer& answer) {
      firsts.push_back(std::get<timestamp::Taken>(answer).first);
    });
  }
  REQUIRE(world.run_until([&firsts] { return firsts.size() == 100; }));
  for (std::size_t i = 0; i < firsts.size(); ++i) CHECK(firsts[i] == firsts[0] + 10 * i);
  CHECK(network.service_calls == calls + 1);
  CHECK(log_end() == before + 1);
}

TEST_CASE_FIXTURE(ThreeWithTimestamps, "a request that the leader does not know needs an upgrade") {
  std::optional<services::LeaderReply> reply;
  at(follower())
      .replica->ask_leader(timestamp::StateMachine(), "a later kind", kSecond, true,
                           [&reply](const auto& given) { reply = given; });
  REQUIRE(world.run_until([&reply] { return reply.has_value(); }));
  CHECK(verdict_of(std::get<services::Refusal>(*reply)) == services::Verdict::kOldLogFormat);
}

TEST_CASE_FIXTURE(ThreeWithTimestamps, "a follower asks again if a timestamp is lost on its way") {
  network.lost_replies = 1;
  const std::size_t calls = network.service_calls;
  take_timestamp(follower());
  CHECK(network.service_calls == calls + 2);
}

TEST_CASE_FIXTURE(ThreeWithTimestamps, "a leader whose clock is days ahead moves no timestamp") {
  const std::uint64_t leader = await_leader();
  at(leader).clock_origin_ms += std::uint64_t{4} * 24 * 3'600'000;
  for (int i = 0; i < 50; ++i, world.run_for(kSecond / 10)) REQUIRE(is_prompt_and_exact(leader));
  crash(leader);
  const std::uint64_t at_successor = take_timestamp(await_leader());
  CHECK(at_successor <= true_time_us() + timestamp::kLeadUs + timestamp::kStepUs);
}

TEST_CASE_FIXTURE(ThreeWithTimestamps, "timestamps go on in order if all clocks go back an hour") {
  std::uint64_t last = take_timestamp(follower());
  for (auto& [id, node] : nodes) node.clock_origin_ms -= 3'600'000;
  for (int i = 0; i < 40; ++i, world.run_for(kSecond / 10)) {
    if (i == 20) crash(await_leader());
    const std::uint64_t next = take_timestamp(await_leader());
    REQUIRE(next > last);
    last = next;
  }
}

TEST_CASE_FIXTURE(ThreeWithTimestamps, "timestamps do not wait while each flush takes 0.4 s") {
  const std::uint64_t leader = await_leader(), other = follower();
  take_timestamp(leader);
  const raft::Index before = log_end();
  for (auto& [id, node] : nodes) node.disk->flush = 400'000;
  for (int i = 0; i < 250; ++i, world.run_for(kSecond / 100)) {
    REQUIRE(is_prompt_and_exact(i % 2 == 0 ? leader : other));
  }
  CHECK(log_end() == before + 2);
}

TEST_CASE_FIXTURE(ThreeWithTimestamps, "a cluster writes nothing while it issues no timestamps") {
  const raft::Index before = log_end();
  world.run_for(10 * kSecond);
  CHECK(log_end() == before);
  CHECK(timestamp::bound_in(at(1).replica->state()) == 0);
  take_timestamp(1);
  world.run_for(10 * kSecond);
  CHECK(log_end() == before + 1);
}

}  // namespace
}  // namespace ticketd::replica::testing
