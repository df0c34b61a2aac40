#include "replica/health/clocks.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/times.h"

namespace ticketd::replica {
namespace {

std::uint64_t distance(std::uint64_t one, std::uint64_t other) {
  return std::max(one, other) - std::min(one, other);
}

}  // namespace

void Clocks::reported(raft::MemberId member, const net::MemberStatus& status) {
  if (status.clock_ms != 0) readings_[member] = {status.clock_ms * 1'000, context_.now()};
}

/// Returns what the known clocks of the voters show now.
const std::vector<std::uint64_t>& Clocks::sorted_clocks(std::uint64_t own_us) const {
  const raft::Time now = context_.now();
  sorted_.assign(context_.members().is_voter(context_.self()) ? 1 : 0, own_us);
  for (const auto& [member, reading] : readings_) {
    if (!context_.members().is_voter(member)) continue;
    sorted_.push_back(reading.shown_at(now));
  }
  std::ranges::sort(sorted_);
  return sorted_;
}

std::uint64_t Clocks::now_us() const {
  const std::uint64_t own = context_.options.wall_clock_us();
  const std::vector<std::uint64_t>& all = sorted_clocks(own);
  if (all.empty()) return own;
  const std::uint64_t expected = confirmed_ ? confirmed_->shown_at(context_.now()) : own;
  const std::uint64_t median = std::clamp(expected, all[(all.size() - 1) / 2], all[all.size() / 2]);
  return distance(own, median) > kToleranceUs ? median : own;
}

bool Clocks::is_settled() const {
  return stays_settled() || context_.options.wall_clock_us() == 0 || is_confirmed(now_us());
}

bool Clocks::is_confirmed(std::uint64_t time_us) const {
  const auto agreeing = std::ranges::count_if(
      sorted_clocks(context_.options.wall_clock_us()),
      [time_us](std::uint64_t each) { return distance(each, time_us) <= kToleranceUs; });
  return std::cmp_greater_equal(agreeing, context_.members().quorum_size());
}

void Clocks::compare() {
  std::erase_if(readings_, [this](const auto& each) {
    return context_.members().find(each.first) == nullptr;
  });
  if (const std::uint64_t time_us = now_us(); is_confirmed(time_us)) {
    confirmed_ = {time_us, context_.now()};
  }
  if (context_.node.leader()) ++comparisons_with_leader_;
  // The distance within which most clocks are. If there are two and they differ, both are wrong.
  const std::uint64_t own = context_.options.wall_clock_us();
  std::vector<std::uint64_t> distances = sorted_clocks(own);
  for (std::uint64_t& each : distances) each = distance(each, own);
  std::ranges::sort(distances);
  const std::uint64_t error_us = distances.empty() ? 0 : distances[distances.size() / 2];
  disagreements_ = error_us > kToleranceUs ? disagreements_ + 1 : 0;
  const bool was_wrong = error_s_ != 0;
  error_s_ = disagreements_ >= kReportsToWait ? (error_us + 500'000) / 1'000'000 : 0;
  if (error_s_ != 0 && !was_wrong) {
    const LogEvent event("clock_wrong", {{"seconds", error_s_}});
    logger::warn(
        "this machine's clock differs by {} from the other voters' clocks: set it, "
        "for example with `timedatectl set-ntp true`",
        span(error_s_));
  } else if (error_s_ == 0 && was_wrong) {
    logger::info("this machine's clock agrees with the others again");
  }
}

void Clocks::check_invariants(raft::Time now) const {
  // A reading from the future would wrap around in shown_at().
  for (const auto& [member, reading] : readings_) ENSURE_LE(reading.at, now);
  ENSURE(!confirmed_ || confirmed_->at <= now);
  ENSURE(error_s_ == 0 || disagreements_ >= kReportsToWait);
}

}  // namespace ticketd::replica
