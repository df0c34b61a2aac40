// The time of day on which the voters agree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "net/wire/status.h"
#include "replica/context.h"

namespace ticketd::replica {

/// Compares this machine's clock with the times that the voters report. These are carried forward
/// by the monotonic clock, so a jump of this machine's clock is outvoted before any request sees
/// it. Owned by Health. Use only on the event loop's thread.
class Clocks {
 public:
  /// Clocks that are this close agree. Leaves room for the time that a report is on its way.
  static constexpr std::uint64_t kToleranceUs = 5'000'000;

  explicit Clocks(const Context& context) : context_(context) {}

  void reported(raft::MemberId member, const net::MemberStatus& status);
  /// Updates error_s(), and logs its changes. Call this at each report.
  void compare();

  /// Returns the Unix time by this machine's clock or, if that is outvoted, by the median clock.
  std::uint64_t now_us() const;
  std::uint64_t now_ms() const { return now_us() / 1'000; }
  /// Returns false after the start, until a majority agrees on the time, or has had a leader for
  /// long enough to report its clocks.
  bool is_settled() const;
  /// Returns true once compare() has seen that too, so that no clock can change it any more.
  bool stays_settled() const { return confirmed_ || comparisons_with_leader_ >= kReportsToWait; }
  /// See net::MemberStatus::clock_error_s.
  std::uint64_t error_s() const { return error_s_; }
  void check_invariants(raft::Time now) const;

 private:
  /// Reports that were held up look like wrong clocks, so a verdict waits for this many new ones.
  static constexpr unsigned kReportsToWait = 4;

  struct Reading {
    std::uint64_t clock_us = 0;
    raft::Time at;

    std::uint64_t shown_at(raft::Time now) const { return clock_us + (now - at); }
  };

  const std::vector<std::uint64_t>& sorted_clocks(std::uint64_t own_us) const;
  bool is_confirmed(std::uint64_t time_us) const;

  const Context& context_;
  std::map<raft::MemberId, Reading> readings_;
  /// The last time that a majority has confirmed. It decides between two middle clocks.
  std::optional<Reading> confirmed_;
  /// The result of sorted_clocks(), kept to reuse its memory.
  mutable std::vector<std::uint64_t> sorted_;
  std::uint64_t comparisons_with_leader_ = 0, disagreements_ = 0;
  std::uint64_t error_s_ = 0;
};

}  // namespace ticketd::replica
