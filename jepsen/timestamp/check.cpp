// Timestamps are a sequence that may have gaps, so the checker of sequences decides whether they
// are unique and in order. No fault excuses that. Only the distance from the time depends on
// faults.
#include "jepsen/timestamp/check.h"

#include <algorithm>
#include <map>

#include "base/text/format.h"
#include "jepsen/history/fault_times.h"
#include "jepsen/history/fault_window.h"
#include "jepsen/run_result.h"
#include "jepsen/ticket/fast_checker.h"

namespace ticketd::jepsen::timestamp {

namespace {

/// The 2 s of a new leader, and some room, because each quick election may add 50 ms.
constexpr std::int64_t kAheadMaxUs = 3'000'000;
/// Covers the rounding of clocks, which nodes report to each other in milliseconds.
constexpr std::int64_t kEarlyMaxUs = 1'000;
/// Nodes learn within this time that the clocks of the others are right again.
constexpr std::int64_t kClocksSettleNs = 5'000'000'000;

bool is_taken(const Step& step) { return step.type == EventType::kOk; }
std::int64_t last_of(const Step& step) { return step.number + step.count - 1; }

bool is_well_formed(const Step& step) {
  constexpr std::int64_t kValueMax = std::int64_t{1} << 60;  // so that no sum overflows
  const auto fits = [](std::int64_t value) { return value >= 1 && value <= kValueMax; };
  return step.function == StepFunction::kTake && fits(step.count) &&
         (!is_taken(step) || (fits(step.number) && fits(step.clock_us)));
}

void check_unique_and_in_order(const StepHistory& history, Verdict& verdict) {
  SequenceRequests all;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (!is_taken(step)) continue;
    all.requests.push_back({.invoked_ns = step.invoked_ns,
                            .returned_ns = step.time_ns,
                            .begin = static_cast<std::uint64_t>(step.number),
                            .end = static_cast<std::uint64_t>(last_of(step) + 1),
                            .count = static_cast<std::uint32_t>(step.count),
                            .operation = at});
  }
  check_order(all, verdict.findings);
}

/// Checks that `highest` is obeyed, and that it refuses no timestamp that a client has received.
void check_highest(const StepHistory& history, Verdict& verdict) {
  // Maps a timestamp to the first step that has received it or a larger one.
  std::map<std::int64_t, std::uint32_t> reached;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (is_taken(step)) {
      if (step.number <= step.highest) {
        verdict.findings.push_back({"a timestamp is not above its request's highest", {at}});
      }
      if (reached.lower_bound(last_of(step)) == reached.end()) reached[last_of(step)] = at;
    } else if (step.error == kBehind) {
      const auto known = reached.lower_bound(step.highest);
      if (known != reached.end() && history.steps[known->second].time_ns < step.invoked_ns) {
        verdict.findings.push_back(
            {"a highest is refused, although timestamps have reached it", {known->second, at}});
      }
    }
  }
}

/// Returns the beginning of the first fault that can put timestamps ahead for the rest of the run.
std::int64_t first_wrong_time_ns(const StepHistory& history) {
  for (const FaultEvent& event : history.faults) {
    const bool moves_clocks = event.fault.starts_with(formatted("{}clock-", kBeginFault));
    // The other voters outvote the leader's clock.
    if (moves_clocks && !event.fault.ends_with("clock-leader")) return event.time_ns;
  }
  return kNever;
}

void check_times(const StepHistory& history, Verdict& verdict) {
  const std::int64_t wrong_from_ns = first_wrong_time_ns(history);
  // A slow link delays the reports of clocks, which then seem to be behind.
  const FaultTimes clocks(history, FaultTimes::Filter::kClocks, kClocksSettleNs),
      links(history, FaultTimes::Filter::kTiming, kClocksSettleNs);
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (!is_taken(step)) continue;
    const bool may_be_ahead = step.time_ns >= wrong_from_ns;
    const bool may_be_early = clocks.overlaps(step.invoked_ns, step.time_ns) ||
                              links.overlaps(step.invoked_ns, step.time_ns);
    const std::int64_t sent_us = step.clock_us - (step.time_ns - step.invoked_ns) / 1'000;
    const std::int64_t early_us = sent_us - step.number, ahead_us = last_of(step) - step.clock_us;
    if (!may_be_early && early_us > kEarlyMaxUs) {
      verdict.findings.push_back(
          {formatted("a timestamp is {} ms before its request", early_us / 1'000), {at}});
    }
    if (!may_be_ahead && ahead_us > kAheadMaxUs) {
      verdict.findings.push_back(
          {formatted("a timestamp is {} ms ahead of the time", ahead_us / 1'000), {at}});
    }
    if (!may_be_early && !may_be_ahead) ++verdict.timed;
  }
}

/// During an upgrade, a node may lack timestamps, but only until it has issued one.
void check_upgrades(const StepHistory& history, Verdict& verdict) {
  std::map<std::int64_t, std::uint32_t> first_at_node;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (is_taken(step)) first_at_node.try_emplace(step.node, at);
    const auto first = first_at_node.find(step.node);
    if (step.error == kTooOld && first != first_at_node.end() &&
        history.steps[first->second].time_ns < step.invoked_ns) {
      verdict.findings.push_back(
          {"a node that has issued timestamps asks for an upgrade", {first->second, at}});
    }
  }
}

void check_service(const StepHistory& history, Verdict& verdict) {
  const std::int64_t last_fault_ns = history.faults.empty() ? 0 : history.faults.back().time_ns;
  const auto is_taken_at_the_end = [&](const Step& step) {
    return is_taken(step) && step.invoked_ns >= last_fault_ns;
  };
  if (verdict.timestamps == 0) {
    verdict.findings.push_back(proves_nothing("no timestamp was issued"));
  } else if (std::ranges::none_of(history.steps, is_taken_at_the_end)) {
    verdict.findings.push_back({"nobody gets a timestamp after the last fault", {}});
  }
}

}  // namespace

Result<Verdict> check(const StepHistory& history) {
  Verdict verdict;
  for (const Step& step : history.steps) {
    if (!is_well_formed(step)) return Error{formatted("{}: not a take of timestamps", step.line)};
    ++verdict.requests;
    if (is_taken(step)) verdict.timestamps += static_cast<std::uint64_t>(step.count);
    if (step.type == EventType::kFail) ++(step.error == kBehind ? verdict.behind : verdict.failed);
    if (step.type == EventType::kInfo) ++verdict.unknown;
  }
  check_unique_and_in_order(history, verdict);
  check_highest(history, verdict);
  check_times(history, verdict);
  check_upgrades(history, verdict);
  check_service(history, verdict);
  return verdict;
}

std::string describe(const StepHistory& history, const Verdict& verdict) {
  return formatted(
      "{} requests for {} timestamps: {} failed, {} unanswered, {} refused for their highest; {} "
      "were compared with the time\n"
      "the timestamps: {}\n"
      "{}",
      verdict.requests, verdict.timestamps, verdict.failed, verdict.unknown, verdict.behind,
      verdict.timed, name_of(rating_of(verdict.findings)), describe(history, verdict.findings));
}

}  // namespace ticketd::jepsen::timestamp
