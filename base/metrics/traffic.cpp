#include "base/metrics/traffic.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"

namespace ticketd::metrics {

namespace {

/// Estimates the 99th percentile like Prometheus, which assumes that the answers in a bucket are
/// distributed evenly. The last bucket has no upper bound, so a percentile that falls into it is
/// reported as the bucket's lower bound.
std::optional<std::uint64_t> p99_us(const Answers& answers) {
  double all = 0;
  for (const std::uint64_t count : answers.durations) all += static_cast<double>(count);
  if (all == 0) return std::nullopt;
  double left = 0.99 * all;
  double from = 0;
  for (std::size_t i = 0; i < kRequestBuckets.size(); ++i) {
    const auto count = static_cast<double>(answers.durations[i]);
    const double to = kRequestBuckets[i];
    if (count > 0 && left <= count) {
      return static_cast<std::uint64_t>(std::llround(from + (to - from) * left / count));
    }
    left -= count;
    from = to;
  }
  return kRequestBuckets.back();
}

}  // namespace

Answers Answers::since(const Answers& other) const {
  Answers difference = *this;
  difference.failed -= other.failed;
  for (std::size_t i = 0; i < durations.size(); ++i) difference.durations[i] -= other.durations[i];
  return difference;
}

void Answers::add(const Answers& other) {
  failed += other.failed;
  for (std::size_t i = 0; i < durations.size(); ++i) durations[i] += other.durations[i];
}

void TrafficHistory::add(std::uint64_t at, const Second& second) {
  const std::uint64_t place = at + kSeconds;
  ENSURE_GE(place, end_);
  const std::uint64_t left_out = std::min(place - end_, kSeconds);
  for (std::uint64_t i = place - left_out; i < place; ++i) seconds_[i % kSeconds] = {};
  seconds_[place % kSeconds] = second;
  end_ = place + 1;
}

Traffic TrafficHistory::last_minute() const { return over(end_ - 60, end_); }

std::vector<Traffic> TrafficHistory::steps() const {
  std::vector<Traffic> steps;
  const std::uint64_t end = end_ - end_ % kStepSeconds;
  for (std::size_t i = kSteps; i > 0; --i) {
    const std::uint64_t begin = end - i * kStepSeconds;
    steps.push_back(over(std::max(begin, end_ - kSeconds), begin + kStepSeconds));
  }
  return steps;
}

Traffic TrafficHistory::over(std::uint64_t begin, std::uint64_t end) const {
  Traffic traffic;
  Answers answers;
  for (std::uint64_t i = begin; i < end; ++i) {
    const Second& second = seconds_[i % kSeconds];
    if (!second.known) continue;
    ++traffic.seconds;
    traffic.outage += second.outage ? 1U : 0U;
    traffic.tickets += second.tickets;
    answers.add(second.answers);
  }
  traffic.failed = answers.failed;
  traffic.p99_us = p99_us(answers);
  return traffic;
}

}  // namespace ticketd::metrics
