#include "jepsen/history/fault_times.h"

#include <algorithm>
#include <utility>

#include "jepsen/history/fault_window.h"

namespace ticketd::jepsen {

namespace {

bool disturbs_timing(std::string_view fault) {
  constexpr std::string_view kTimingFaults[] = {"clock-jump", "clock-strobe", "clock-drift",
                                                "slow-links", "lossy-links",  "narrow-links",
                                                "bit-flips"};
  return std::ranges::contains(kTimingFaults, fault);
}

/// Returns true for operations that need a majority.
bool needs_majority(StepFunction function) {
  return function == StepFunction::kCreate || function == StepFunction::kDelete ||
         function == StepFunction::kSet || function == StepFunction::kSync;
}

}  // namespace

FaultTimes::FaultTimes(const StepHistory& history, Filter filter, std::int64_t after_ns) {
  History faults;
  faults.faults = history.faults;
  for (const FaultWindow& window : fault_windows(faults)) {
    if (filter == Filter::kTiming && !disturbs_timing(window.fault)) continue;
    if (filter == Filter::kClocks && !window.fault.starts_with("clock-")) continue;
    intervals_.push_back(
        {window.begin_ns, window.end_ns == kNever ? kNever : window.end_ns + after_ns});
  }
  if (filter == Filter::kAll) add_outages(history, after_ns);
  std::ranges::sort(intervals_, {}, &Interval::from_ns);
  std::vector<Interval> merged;
  for (const Interval& each : intervals_) {
    if (merged.empty() || merged.back().to_ns < each.from_ns) {
      merged.push_back(each);
    } else {
      merged.back().to_ns = std::max(merged.back().to_ns, each.to_ns);
    }
  }
  intervals_ = std::move(merged);
}

void FaultTimes::add_outages(const StepHistory& history, std::int64_t after_ns) {
  constexpr std::int64_t kOutageNs = 1'000'000'000;
  std::int64_t served_ns = kMissing;
  for (const Step& step : history.steps) {
    if (step.type != EventType::kOk || !needs_majority(step.function)) continue;
    if (served_ns != kMissing && step.time_ns - served_ns > kOutageNs) {
      intervals_.push_back({served_ns, step.time_ns + after_ns});
    }
    served_ns = step.time_ns;
  }
}

bool FaultTimes::overlaps(std::int64_t from_ns, std::int64_t to_ns) const {
  const auto after = std::ranges::lower_bound(intervals_, from_ns, {}, &Interval::to_ns);
  return after != intervals_.end() && after->from_ns <= to_ns;
}

std::int64_t FaultTimes::end_of_fault_free(std::int64_t from_ns, std::int64_t length_ns) const {
  for (auto next = std::ranges::lower_bound(intervals_, from_ns, {}, &Interval::to_ns);
       next != intervals_.end() && next->from_ns < from_ns + length_ns; ++next) {
    if (next->to_ns == kNever) return kNever;
    from_ns = next->to_ns;
  }
  return from_ns + length_ns;
}

}  // namespace ticketd::jepsen
