// The limits that `recover` and `restore` cross, the plans that they refuse, and what they and
// `keep` advise about lock holders.
#include "cli/commands/recovery_preview.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "cli/commands/keep_preview.h"
#include "services/timestamp/state_machine.h"

namespace ticketd::cli {
namespace {

bool mentions(const std::string& text, const std::string& words) { return text.contains(words); }

/// Returns an empty string if the plan is possible.
std::string obstacle_of(const replica::RecoveryPlan& plan) {
  const Status possible = check_forward(plan);
  return possible ? "" : possible.error().message;
}

replica::RecoveryPlan plan_to_clock(std::uint64_t clock_ms) {
  replica::RecoveryPlan plan;
  plan.forward.reset();
  plan.clock_ms = clock_ms;
  plan.sequences = {{"", 0}};
  return plan;
}

TEST_CASE("each sequence above the clock needs a floor") {
  replica::RecoveryPlan plan = plan_to_clock(5);
  plan.sequences = {{"", 5'001}, {"level", 5'000}, {"high", 5'001}};
  CHECK(mentions(obstacle_of(plan), "    (unnamed)  5001\n    high  5001\nGive each"));
  plan.set_floors({{"", 5'001}, {"high", 6'000}, {"lost", 7'000}});
  CHECK(obstacle_of(plan) == "");
}

TEST_CASE("a floor excuses only its own sequence from the clock") {
  const std::vector<ticket::Found> all = {
      {"", 5'001}, {"high", 6'000}, {"level", 5'000}, {"low", 7}, {"lost", std::nullopt}};
  for (unsigned subset = 0; subset < 1U << all.size(); ++subset) {
    CAPTURE(subset);
    replica::RecoveryPlan plan = plan_to_clock(5);
    plan.sequences.assign(all.begin(), all.end() - 1);
    std::map<std::string, std::uint64_t> floors;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if ((subset >> i & 1U) != 0) floors[all[i].sequence] = 9'000;
    }
    plan.set_floors(floors);
    std::string lacking;
    if (!floors.contains("")) lacking += "    (unnamed)  5001\n";
    if (!floors.contains("high")) lacking += "    high  6000\n";
    const std::string obstacle = obstacle_of(plan);
    CHECK(obstacle.empty() == lacking.empty());
    if (!lacking.empty()) CHECK(mentions(obstacle, ":\n" + lacking + "Give each"));
  }
}

TEST_CASE("the clock is refused if new sequences begin above it") {
  replica::RecoveryPlan plan = plan_to_clock(5);
  plan.old_beginning = 5'000;
  CHECK(obstacle_of(plan) == "");
  plan.old_beginning = 5'001;
  CHECK(mentions(obstacle_of(plan), "already start at 5001"));
}

TEST_CASE("a clock behind the last write is refused, and gets a warning with a number") {
  replica::RecoveryPlan plan = plan_to_clock(60'000);
  plan.last_write_s = 60;
  CHECK(obstacle_of(plan) == "");
  CHECK_FALSE(mentions(services_preview(plan), "Warning"));
  plan.last_write_s = 61;
  CHECK(mentions(obstacle_of(plan), "written at 1970-01-01T00:01:01Z. Correct the clock"));
  plan.forward = 5;
  CHECK(obstacle_of(plan) == "");
  CHECK(mentions(services_preview(plan), "fencing numbers of locks may repeat"));
}

TEST_CASE("a recovery says to stop or outwait the holders of locks and of ZooKeeper sessions") {
  using Plan = replica::RecoveryPlan;
  CHECK_FALSE(mentions(services_preview(plan_to_clock(5)), "holders"));
  for (bool Plan::*const uses : {&Plan::uses_locks, &Plan::uses_tree}) {
    Plan plan = plan_to_clock(5);
    plan.*uses = true;
    CHECK(mentions(services_preview(plan), "stop those programs before you start this node"));
    CHECK(mentions(services_preview(plan), "time to live or session timeout"));
  }
}

TEST_CASE("previews mention timestamps only if they were used") {
  replica::RecoveryPlan plan = plan_to_clock(5);
  replica::KeepPlan kept;
  const fence::OtherCluster other{
      .id = 7, .address = "a:1", .seen = fence::Mark{raft::Term(1), raft::Index(9)}};
  kept.others.emplace_back(other).numbers = plan;
  CHECK_FALSE(mentions(services_preview(plan) + keep_preview(kept, {}), "imestamps"));
  plan.add_record({std::string(timestamp::kBoundKey), timestamp::encode_number(9)});
  kept.others.front().numbers = plan;
  CHECK(mentions(services_preview(plan), "Timestamps continue from the clock"));
  CHECK(mentions(keep_preview(kept, {}), "Timestamps continue above the other cluster's"));
}

TEST_CASE("keep offers to outwait lock holders only if their cluster renews no locks") {
  const fence::OtherCluster ahead{
      .id = 7, .address = "a:1", .seen = fence::Mark{raft::Term(1), raft::Index(9)}};
  replica::KeepPlan plan;
  plan.report.others = {ahead};
  replica::OtherSide& other = plan.others.emplace_back(ahead);
  const auto advice = [&plan] {
    const std::string text = keep_preview(plan, {});
    return std::string(mentions(text, "stop those programs before you continue") ? "stop" : "") +
           (mentions(text, "time to live or session timeout") ? " or wait" : "");
  };
  CHECK(advice() == "stop");  // it does not answer
  other.numbers.emplace();
  net::FenceReport& report =
      other.status.emplace().members.emplace_back().status.emplace().fence.emplace();
  CHECK(advice() == "stop");  // it serves
  report.others = {ahead};
  CHECK(advice() == "");
  other.numbers->uses_tree = true;
  CHECK(advice() == "stop or wait");
  other.numbers->uses_locks = std::exchange(other.numbers->uses_tree, false);
  CHECK(advice() == "stop or wait");
  plan.report.others[0].accepted = fence::Acceptance{.cluster_id = 7, .has_jumped = true};
  CHECK(advice() == "");  // the locks of this cluster have never stopped
}

TEST_CASE("a number is refused if new sequences would begin beyond the maximum") {
  replica::RecoveryPlan plan;
  plan.old_beginning = replica::kLastNumber - 9;
  plan.forward = 9;
  CHECK(obstacle_of(plan) == "");
  plan.forward = 10;
  CHECK(mentions(obstacle_of(plan), "--forward is too large"));
}

TEST_CASE("the clock crosses 2^31, and fits a JavaScript number until the year 2255") {
  constexpr std::uint64_t kYear2255Ms = 8'993'721'600'000, kYear2256Ms = 9'025'257'600'000;
  CHECK(mentions(crossed_limits(plan_to_clock(kYear2255Ms)), "cross 2^31"));
  CHECK_FALSE(mentions(crossed_limits(plan_to_clock(kYear2255Ms)), "2^53"));
  CHECK(mentions(crossed_limits(plan_to_clock(kYear2256Ms)), "cross 2^53"));
}

TEST_CASE("a sequence crosses a limit if its next number fits only before the recovery") {
  for (const unsigned bits : {31U, 53U, 63U}) {
    const std::uint64_t limit = std::uint64_t{1} << bits;
    const std::string power = "2^" + std::to_string(bits);
    replica::RecoveryPlan plan;
    plan.forward = 10;
    plan.old_beginning = limit - 11;
    plan.sequences = {{"under", limit - 12}, {"beyond", limit - 1}, {"floored", limit - 11}};
    plan.set_floors({{"floored", limit - 2}, {"unknown", limit}});
    CHECK_FALSE(mentions(crossed_limits(plan), power));
    plan.old_beginning = limit - 10;
    CHECK(mentions(crossed_limits(plan), "New sequences will be past " + power));
    for (const std::uint64_t last : {limit - 11, limit - 2}) {
      plan.sequences = {{"near", last}};
      CHECK(mentions(crossed_limits(plan), "cross " + power));
    }
  }
}

TEST_CASE("only the first sequences that cross each limit are named") {
  replica::RecoveryPlan plan;
  plan.forward = replica::kLastNumber;
  plan.sequences.assign(10'000, {"many", 5});
  const std::string text = crossed_limits(plan);
  CHECK(mentions(text, "and 9980 more"));
  CHECK(std::ranges::count(text, '\n') < 70);
}

}  // namespace
}  // namespace ticketd::cli
