// The distance that `recover` and `restore` estimate, and the limits that it crosses.
#include "cli/commands/recovery_distance.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "cli/commands/recovery_preview.h"

namespace ticketd::cli {
namespace {

constexpr std::uint64_t kLossS = 1'700'000'000, kFullDayS = 86'400;

bool mentions(const std::string& text, const std::string& words) {
  return text.find(words) != std::string::npos;
}

void take_each_second(LogTraffic& log, std::uint64_t first_s, std::uint64_t last_s,
                      std::uint64_t numbers) {
  for (std::uint64_t at_s = first_s; at_s <= last_s; ++at_s) log.add(at_s * 1'000'000, numbers);
}

store::BackupPreface preface_with(std::uint64_t busiest_minute, std::uint64_t counted_s) {
  store::BackupPreface preface;
  preface.time_s = kLossS;
  preface.busiest_minute = busiest_minute;
  preface.counted_s = counted_s;
  return preface;
}

TEST_CASE("a steady rate gives the same busiest minute, however little of it the log has") {
  for (const std::uint64_t first_s : {0U, 59U, 1'000'000U}) {
    for (const std::uint64_t length_s : {1U, 2U, 59U, 60U, 61U, 500U}) {
      LogTraffic log;
      take_each_second(log, first_s, first_s + length_s, 100);
      CHECK(log.busiest_minute() == 6'000);
      CHECK(log.counted_s() == length_s);
    }
  }
}

TEST_CASE("a burst counts as a whole minute only until the log shows its end") {
  LogTraffic log;
  CHECK(log.busiest_minute() == 0);
  take_each_second(log, 0, 0, 200);
  CHECK(log.busiest_minute() == 200);
  take_each_second(log, 600, 602, 100);
  CHECK(log.busiest_minute() == 6'000);
  take_each_second(log, 700, 700, 0);
  CHECK(log.busiest_minute() == 300);
}

TEST_CASE("'recover' estimates like 'restore', and never less than a million") {
  for (const std::uint64_t busiest : {0U, 10U, 5'000'000U}) {
    for (const std::uint64_t time_s : {kLossS, kLossS + 3'600}) {
      const std::uint64_t distance = distance_to_recover({busiest, 0, kLossS}, time_s)->numbers;
      CHECK(distance >= 1'000'000);
      CHECK(distance ==
            distance_to_restore(preface_with(busiest, kFullDayS), true, time_s)->numbers);
    }
  }
}

TEST_CASE("'recover' says what its node cannot know") {
  CHECK(mentions(distance_to_recover({0, 0, kLossS}, kLossS)->reason, "sequences is unknown"));
  CHECK(mentions(distance_to_recover({9, 2, kLossS}, kLossS)->reason, "covers only 2 s"));
  CHECK(mentions(distance_to_recover({9, 2, kLossS}, kLossS - 61)->reason, "clock says"));
  const std::string usual = distance_to_recover({9, kFullDayS, kLossS}, kLossS)->reason;
  CHECK_FALSE(mentions(usual, "Warning"));
  CHECK_FALSE(mentions(usual, "covers only"));
}

TEST_CASE("no estimate uses up the sequences") {
  const std::uint64_t busiest = replica::kLastNumber / 3;
  CHECK_FALSE(distance_to_recover({busiest, 0, kLossS}, kLossS).ok());
  CHECK(mentions(distance_to_restore(preface_with(busiest, 1), true, kLossS).error().message,
                 "would use up"));
}

TEST_CASE("'restore' advises a correct clock only if auto then works") {
  for (const std::uint64_t counted_s : {kFullDayS - 1, kFullDayS}) {
    const store::BackupPreface preface = preface_with(1, counted_s);
    CHECK(mentions(distance_to_restore(preface, true, kLossS - 61).error().message,
                   "correct the clock") == distance_to_restore(preface, true, kLossS).ok());
  }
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
