// The peak rate decides how far a restore moves sequences forward. These tests compare it with a
// count of the numbers that clients have received.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/random.h"
#include "services/ticket/peak_rate.h"
#include "tests/replica/cluster.h"
#include "tests/seed.h"

namespace ticketd::replica::testing {
namespace {

constexpr std::uint64_t kMinuteUs = 60 * kSecond;
constexpr std::uint64_t kMinutesPerDay = 1'440;

class MinuteCounts {
 public:
  void add(std::uint64_t time_us, std::uint64_t numbers) {
    counts_[time_us / kMinuteUs] += numbers;
  }
  /// Returns the largest count of the last entry's day and the day before.
  std::uint64_t peak() const {
    std::uint64_t most = 0;
    for (const auto& [minute, count] : counts_) {
      const bool is_recent =
          minute / kMinutesPerDay + 1 >= counts_.rbegin()->first / kMinutesPerDay;
      if (is_recent) most = std::max(most, count);
    }
    return most;
  }

 private:
  std::map<std::uint64_t, std::uint64_t> counts_;
};

ticket::Request any_change(Random& random, std::uint64_t scale) {
  using enum ticket::Kind;
  const std::string name = "s" + std::to_string(random.below(3));
  const std::uint64_t count = random.between(1, scale);
  const auto times = static_cast<std::uint32_t>(random.between(1, 3));
  const std::string key = std::to_string(random.below(2 * scale));
  const std::vector<ticket::Request> changes{{kTake, "", count},
                                             {kTake, name, count, "", times},
                                             {kTake, name, 7, key},
                                             {kIncrement, name, count, "", times},
                                             {kAdvance, name, scale * 9},
                                             {kExceed, name, scale * 9},
                                             {kRemove, name, 0},
                                             {kInitialize, name, count},
                                             {kRead, name, 0}};
  return changes[random.below(changes.size())];
}

/// Sends requests that share log entries, some of them as groups.
void send_burst(Cluster& cluster, Random& random, std::uint64_t scale, MinuteCounts& model) {
  Cluster::Node& leader = cluster.at(cluster.await_leader());
  const auto note = [&](const ticket::Request& request, const ticket::Answer& answer) {
    const auto* done = std::get_if<ticket::Done>(&answer);
    if (done == nullptr || done->replayed || !takes_numbers(request.kind)) return;
    model.add(leader.replica->position().time_us, done->count * done->times);
  };
  std::uint64_t open = random.between(1, 12);
  for (std::uint64_t i = open; i > 0; --i) {
    const std::vector group{any_change(random, scale), any_change(random, scale)};
    const auto on_answer = [&, group](const ticket::Answer& answer) {
      note(group[0], answer);
      --open;
    };
    const auto on_answers = [&, group](const ticket::GroupAnswer& answers) {
      for (const std::size_t place : {0U, 1U}) note(group[place], std::get<0>(answers)[place]);
      --open;
    };
    if (random.chance(1, 4)) {
      leader.tickets->ask(group, ticket::IfFollower::kRefuse, on_answers);
    } else {
      leader.tickets->ask(ticket::Request(group[0]), ticket::IfFollower::kRefuse, on_answer);
    }
  }
  REQUIRE(cluster.world.run_until([&] { return open == 0; }));
}

TEST_CASE("every member reports the busiest minute, however its numbers were requested") {
  Cluster cluster;
  cluster.allow_delete = true;
  cluster.bootstrap(1);
  REQUIRE(cluster.join(2));
  REQUIRE(cluster.join(3));
  Random random(test_seed());
  MinuteCounts model;
  for (std::uint64_t step = 1; step <= 60; ++step) {
    CAPTURE(step);
    // The rate grows, so that most bursts set a new peak.
    send_burst(cluster, random, 2 * step, model);
    const std::uint64_t id = random.between(1, 3);
    // At least one member must have counted the whole minute, so restart them rarely.
    if (step % 12 == 0) {
      if (random.chance(1, 2)) cluster.at(id).disk->checkpoint(0);
      cluster.crash(id);
      cluster.restart(id);
    } else if (random.chance(1, 4)) {
      cluster.ask(cluster.await_leader(), net::TransferCall{raft::NodeId(id)});
    }
    cluster.world.run_for(random.between(2, 6) * kSecond);
    for (const auto& [member, node] : cluster.nodes) {
      REQUIRE(node.replica->report().own_status().peak_rate.most() == model.peak());
    }
  }
}

TEST_CASE("over many days, members that were down get the peak rate by combining their rates") {
  Random random(test_seed());
  MinuteCounts model;
  std::vector<ticket::PeakRateMeter> meters(3);
  std::uint64_t time_us = 0;
  std::size_t up = 0;
  for (int step = 0; step < 600; ++step) {
    const std::uint64_t minute = time_us / kMinuteUs;
    const std::vector<std::uint64_t> gaps{1, 1, 2, kMinutesPerDay / 2, 3 * kMinutesPerDay};
    time_us += random.below(gaps[random.below(gaps.size())] * kMinuteUs);
    if (time_us / kMinuteUs != minute) up = random.below(meters.size());
    const std::uint64_t numbers = random.below(1'000);
    meters[up].given(time_us, numbers);
    model.add(time_us, numbers);
    ticket::PeakRate combined;
    for (const ticket::PeakRateMeter& meter : meters) combined.add(meter.peak_rate());
    REQUIRE(combined.most() == model.peak());
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
